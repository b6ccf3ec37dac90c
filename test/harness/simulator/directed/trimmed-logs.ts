/** Directed worlds in which a replica restarts on a log with an unusual beginning. */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { DEFAULT_LOG_MARGINS } from '../../../../src/storage/log/trim-floor-keeper.ts';
import { check } from '../ghost/invariant.ts';
import { appliedBy, idsOf } from '../replica/replica-status.ts';
import { type DirectedWorld, without } from './director.ts';

/** A start checks this much of a log, so all of a short one. */
const CHAIN_BYTES = 2_000;
const logMargins = { ...DEFAULT_LOG_MARGINS, slots: 0, chainBytes: CHAIN_BYTES };
const limits = { ...DEFAULT_REPLICA_LIMITS, logMargins, trimMs: 50 };
const CATCH_UP_MS = 15_000;

/** A follower stores a slot after later ones, and trims it while a chain record still lists it. */
export const LATE_SLOT: DirectedWorld = {
  plan: { limits },
  run(director) {
    const { partitions, replicas } = director.world;
    const leader = director.settle(replicas);
    const follower = director.random.pick(without(replicas, leader));
    director.isolate(follower);
    director.write(leader);
    const late = appliedBy(leader);
    partitions.cut('receiveOnly', idsOf([follower, ...without(replicas, follower)]));
    director.write(leader);
    director.write(leader, 2 * CHAIN_BYTES);
    partitions.mend();
    director.settle(replicas);
    director.trim([follower], late);
    follower.crash('kill');
    follower.start();
  },
};

/**
 * The power fails while a replica installs a snapshot. After the second attempt, it is the only
 * source of another replica that is as far behind.
 */
export const INTERRUPTED_INSTALL: DirectedWorld = {
  plan: { replicas: 5, tornCrashes: true, limits },
  run(director) {
    const { network, replicas, runWhile, time } = director.world;
    const leader = director.settle(replicas);
    const first = director.random.pick(without(replicas, leader));
    const second = director.random.pick(without(replicas, leader, first));
    const others = without(replicas, first, second);
    const shared = appliedBy(leader);
    first.crash('kill');
    second.crash('kill');
    director.write(leader);
    director.write(leader, 2 * CHAIN_BYTES);
    director.trim(others, shared);

    first.onInstalled = () => time.after(first.disk.calmMs / 2, () => first.crash());
    first.start();
    director.until('the power has failed', () => !first.isUp);
    first.onInstalled = undefined;
    first.start();
    director.settle([first, ...others]);

    network.cut(others.map(({ id }) => [id, second.id]));
    second.start();
    const untilMs = time.nowMs() + CATCH_UP_MS;
    runWhile(() => appliedBy(second) <= shared && time.nowMs() < untilMs);
    check(appliedBy(second) > shared, 'L5: every replica catches up', `replica ${second.id}`);
  },
};
