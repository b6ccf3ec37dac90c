/** Three voters are reset to copies from before replica 4 was added, and replica 4 still runs. */
import { assert, expect, test, vi } from 'vitest';
import { lineageFor } from '../../src/storage/state/lineage.ts';
import { NO_KNOWN_WRITES } from '../../src/transport/network.ts';
import { FIRST, ForkGhost, SECOND } from '../harness/simulator/forks/fork-ghost.ts';
import { RELEASED_VERSION } from '../harness/simulator/replica/released-shapes.ts';
import { CalmWorld, put } from '../replica/calm-world.ts';

const VOTERS = [1, 2, 3];

function write(world: CalmWorld, key: string, times: number): void {
  for (let left = times; left > 0; left -= 1) {
    expect(world.answered(world.write(1, put(key)))).toMatchObject([{ type: 'applied' }]);
  }
  world.runMs(500);
}

/** `change` runs in the first history. Afterwards only replica 4 is up. */
function forked(secondWrites: number, version?: string, change?: (world: CalmWorld) => void) {
  const world = new CalmWorld(3, {}, 1, version, { features: ['forks'] }).start();
  const { ghost } = world;
  assert(ghost instanceof ForkGhost);
  write(world, 'common', 2);
  const resets = world.replicas.slice(0, 3).map((replica) => replica.snapshotVolume());
  world.add(4, 'nonVoting');
  world.untilReady([4]);
  change?.(world);
  write(world, FIRST, 20);
  world.replica(4).crash();
  for (const reset of resets) reset();
  if (secondWrites > 0) {
    for (const id of VOTERS) world.replica(id).start();
    world.untilReady(VOTERS);
    write(world, SECOND, secondWrites);
    for (const id of VOTERS) world.replica(id).crash('kill');
  }
  world.replica(4).start();
  return { world, ghost };
}

function expectHistory(world: CalmWorld, ids: readonly number[], key: string): void {
  world.untilReady(ids, 20_000);
  write(world, 'after', 1);
  for (const id of ids) expect(world.store(id).item(key)).toBeDefined();
}

test.each([
  [3, undefined],
  [50, undefined],
  [3, RELEASED_VERSION],
])(
  'no voter with %i writes stops for a member without a majority (version %s)',
  (writes, version) => {
    const { world } = forked(writes, version);
    for (const id of VOTERS) {
      world.replica(id).start();
      world.runMs(1_000);
      const { replica } = world.host(id);
      world.runMs(8_000);
      expect(replica?.isStopped).toBe(false);
    }
    expectHistory(world, VOTERS, SECOND);
  },
);

test('nor does one give way if only the snapshot of that member shows its history', () => {
  const { world } = forked(3);
  vi.spyOn(world.host(4).peers, 'knownWritesFor').mockReturnValue(NO_KNOWN_WRITES);
  for (const id of VOTERS) {
    world.replica(id).start();
    world.runMs(15_000);
  }
  expectHistory(world, VOTERS, SECOND);
});

test('without a contradiction, voters catch up from a member without a vote', () => {
  const { world } = forked(0);
  world.replica(1).start();
  world.until(() => world.host(1).store?.item(FIRST) !== undefined, 'catching up', 20_000);
  expect(world.host(1).status().epoch).toBe(2);
});

test('a voter gives way to an unknown member that has a majority of its own voters', () => {
  const { ghost, world } = forked(3, undefined, (first) => {
    const alone = { phase1: 1, phase2: 1 };
    first.changeMembers((id) => ({ role: id === 4 ? 'voter' : 'nonVoting' }), alone);
  });
  ghost.mayLose = [1];
  world.replica(1).start();
  world.until(
    () => world.replica(1).host?.replica?.store.item(FIRST) !== undefined,
    'other state',
    20_000,
  );
  expect([...ghost.losers]).toEqual([1]);
});

test('a peer that has sent no lineage is told enough to see the fork', () => {
  const { world } = forked(1);
  world.replica(1).start();
  world.runMs(500);
  const [voter, reader] = [
    world.host(1).replica?.repair.forks,
    world.host(4).replica?.repair.forks,
  ];
  reader?.admits(1, undefined, { type: 'epochEnded', epoch: 1, slot: 1 });
  expect(voter?.contradicts(reader?.reportFor(1)?.lineage)).toBe(true);
});

test('a message is ignored if its lineage was cut for a slot that the receiver no longer has', () => {
  const { world } = forked(1);
  world.replica(1).start();
  world.runMs(500);
  const whole = world.host(4).replica?.repair.forks.lineage;
  assert(whole);
  const report = { lineage: lineageFor(whole, whole.slot), hasMajority: false };
  const message = { type: 'epochEnded', epoch: 1, slot: 1 } as const;
  expect(world.host(1).replica?.repair.forks.admits(2, report, message)).toBe(false);
});
