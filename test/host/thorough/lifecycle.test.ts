/** A replica that crashes while it replaces its state by that of a peer. */
import { expect, test, vi } from 'vitest';
import { DEFAULT_LOG_MARGINS } from '../../../src/storage/log/trim-floor-keeper.ts';
import { CalmWorld, put } from '../../replica/calm-world.ts';

const TRIMMING = { logMargins: { ...DEFAULT_LOG_MARGINS, slots: 0, chainBytes: 0 }, trimMs: 50 };

/** Runs until a follower has fetched a whole snapshot. Its peers then go down for good. */
function installing() {
  const world = new CalmWorld(3, TRIMMING, 0, undefined, { flippedStaging: 0 }).start();
  const [id = 0] = world.followers;
  const replica = world.replica(id);
  const peers = world.replicas.filter((one) => one !== replica);
  replica.crash('kill');
  for (let count = 0; count < 4; count += 1) {
    world.answered(world.write(world.leader, put(`k${count}`)));
    world.runMs(3_000);
  }
  let isInstalling = false;
  replica.onInstalled = () => (isInstalling = true);
  replica.start();
  world.until(() => isInstalling, 'snapshot');
  for (const peer of peers) peer.crash('kill');
  return { world, replica, isRunning: () => replica.host?.replica !== undefined };
}

/**
 * One world for each event between the complete snapshot and the run on it. `survives`: whether a
 * write of the log that is in progress reaches the disk.
 */
function* crashes(survives: boolean) {
  for (let [events, wasRunning] = [0, false]; !wasRunning; events += 1) {
    const { isRunning, replica, world } = installing();
    for (let left = events; left > 0; left -= 1) world.time.step();
    wasRunning = isRunning();
    const { log } = replica.disk;
    const crash = log.crash.bind(log);
    vi.spyOn(log, 'crash').mockImplementationOnce(() => crash({ survives: () => survives }));
    replica.crash();
    replica.start();
    world.until(isRunning, `start after a crash at event ${events}`);
    yield { replica, world };
  }
}

test.each([true, false])('starts without a peer (the last write survives: %s)', (survives) => {
  const states = [...crashes(survives)].map(({ replica }) => replica.host?.revision);
  expect(states.length).toBeGreaterThan(2);
  expect(states.at(-1)).toBe(4);
  // The old state or the new one.
  expect(states.filter((revision) => revision !== 0 && revision !== 4)).toEqual([]);
});

test('after a snapshot is installed, the log alone is not treated as complete', () => {
  const installed = [...crashes(false)].filter(({ replica }) => replica.host?.revision === 4);
  expect(installed.length).toBeGreaterThan(0);
  for (const { replica, world } of installed) {
    replica.loseState();
    replica.start();
    world.runMs(1_000);
    expect(replica.host?.replica).toBeUndefined();
    expect(JSON.stringify(replica.host?.status())).toContain('the state that was installed');
  }
});
