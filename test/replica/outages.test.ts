/** How long clients go without a write after a crash or a restart, in virtual time. */
import { expect, test } from 'vitest';
import { NEW_VERSION } from '../harness/simulator/replica/simulated-replica.ts';
import { RELEASED_VERSION } from '../harness/simulator/replica/released-shapes.ts';
import { CalmWorld, put } from './calm-world.ts';

const WRITE_EVERY_MS = 50;
const CALM_MS = 700;

/** The longest time without an applied write, while clients write at every replica that is up. */
function longestPauseMs(world: CalmWorld, disturb: () => void): number {
  const { time } = world;
  let [lastMs, longestMs] = [time.nowMs(), 0];
  const endPause = (): void => {
    longestMs = Math.max(longestMs, time.nowMs() - lastMs);
    lastMs = time.nowMs();
  };
  const write = (): void => {
    for (const { host } of world.replicas) {
      host?.write(put('key'), { deadlineMs: 5_000 }, ({ type }) => {
        if (type === 'applied') endPause();
      });
    }
    time.after(WRITE_EVERY_MS, write);
  };
  write();
  world.runMs(CALM_MS);
  disturb();
  world.runMs(CALM_MS);
  endPause();
  return longestMs;
}

const FAULTS = {
  'the leader is killed': (world: CalmWorld) => world.replica(world.leader).retire(),
  'the leader is frozen': (world: CalmWorld) => world.replica(world.leader).pause(60_000),
  'the leader is cut off': ({ followers, leader, network }: CalmWorld) =>
    network.cut(followers.flatMap((id) => [[id, leader] as const, [leader, id] as const])),
  'all replicas are killed and started': ({ replicas }: CalmWorld) => {
    for (const replica of replicas) replica.crash('kill');
    for (const replica of replicas) replica.start();
  },
};

test.each(Object.entries(FAULTS))('writes pause for one election if %s', (_, strike) => {
  const world = new CalmWorld().start();
  expect(longestPauseMs(world, () => strike(world))).toBeLessThan(600);
});

test.each([RELEASED_VERSION, NEW_VERSION])(
  'a rolling restart from version %s waits for no election timeout',
  (version) => {
    const world = new CalmWorld(3, {}, 0, version).start();
    const restartAll = (): void => {
      for (const id of [world.leader, ...world.followers]) {
        const replica = world.replica(id);
        replica.close(10_000, () => undefined);
        world.until(() => !replica.isUp, 'shutdown', 200);
        world.runMs(CALM_MS / 2);
        replica.version = NEW_VERSION;
        replica.start();
        world.runMs(CALM_MS);
      }
    };
    expect(longestPauseMs(world, restartAll)).toBeLessThan(150);
  },
);
