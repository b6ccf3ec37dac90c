/** The number and size of the keys, in a simulated cluster. */
import { expect, test } from 'vitest';
import { DEFAULT_REPLICA_LIMITS } from '../../../src/replica/limits.ts';
import { CalmWorld, put } from '../../replica/calm-world.ts';

const logMargins = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
/** One record in each tick, so that writes and flushes continue during a count. */
const scrub = { ...DEFAULT_REPLICA_LIMITS.scrub, waitMs: 0, pieceBytes: 1 };

const remove = (key: string) => ({ type: 'delete', key, prev: false }) as const;

test.each([
  ['the engine knows them at once after a restart', 0],
  ['the engine knows them at once after a snapshot', 20],
])('follow each write, and %s', (_, missed) => {
  const limits = { trimMs: 10, flushMs: 10, logMargins, scrub };
  const world = new CalmWorld(3, limits).start();
  const keys = new Set<string>();
  let writes = 0;
  const write = (): void => {
    writes += 1;
    const key = `k${(writes * 7) % 31}`;
    const isDelete = writes % 4 === 0;
    const value = 'v'.repeat(writes % 5 === 0 ? 2000 + writes : writes);
    world.answered(world.write(world.leader, isDelete ? remove(key) : put(key, value)));
    if (isDelete) keys.delete(key);
    else keys.add(key);
  };
  const storeOf = (id: number) => world.replica(id).host?.replica?.store;
  for (let count = 0; count < 40; count += 1) write();
  expect(storeOf(world.leader)?.size?.keys).toBe(keys.size);

  const [away = 0] = world.followers;
  world.runMs(100);
  world.replica(away).crash('kill');
  for (let count = 0; count < missed; count += 1) write();
  world.runMs(100);
  world.replica(away).start();
  const isBack = () => storeOf(away)?.appliedUpTo === storeOf(world.leader)?.appliedUpTo;
  world.until(isBack, 'a common state', 20_000);
  const size = storeOf(world.leader)?.size;
  expect([storeOf(away)?.size, storeOf(away)?.base !== 0]).toEqual([size, missed > 0]);
  for (let count = 0; count < 10; count += 1) write();
  world.until(() => isBack() && storeOf(away)?.size !== undefined, 'the count', 20_000);
  expect(storeOf(away)?.size).toEqual({ ...storeOf(world.leader)?.size, keys: keys.size });

  for (const key of keys) world.answered(world.write(world.leader, remove(key)));
  world.until(isBack, 'a common state');
  expect(storeOf(away)?.size).toEqual({ keys: 0, bytes: 0 });
});
