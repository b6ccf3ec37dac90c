/** A directed world in which a replica has lost a vote, and rejoins under difficulties. */
import { memberOf } from '../../../../src/paxos/membership.ts';
import { check } from '../ghost/invariant.ts';
import { type DirectedWorld, without } from './director.ts';

/** Long enough to campaign, and to ask for readmission. */
const CUT_OFF_MS = 2_000;
const REJOINED_MS = 30_000;

/**
 * Its first requests are lost. Later, a message of its old incarnation is waiting at the leader at
 * every moment, so also when the membership changes. That message says nothing about its new log.
 */
export const INTERRUPTED_REJOINING: DirectedWorld = {
  plan: {},
  run(director) {
    const { partitions, replicas, runWhile, time } = director.world;
    const leader = director.settle(replicas);
    const suspect = director.random.pick(without(replicas, leader));
    const { id, directory } = suspect;
    const { incarnation } = directory;
    const sequence = director.loseVote(suspect, leader);
    director.isolate(suspect);
    suspect.start();
    director.wait(CUT_OFF_MS);
    partitions.mend();
    let sentAtMs = time.nowMs();
    const untilMs = sentAtMs + REJOINED_MS;
    runWhile(() => {
      const replica = leader.host?.replica;
      const member = replica && memberOf(replica.core.membership, id);
      if (member?.incarnation === incarnation && time.nowMs() > sentAtMs) {
        sentAtMs = time.nowMs();
        replica?.onMessage(id, { type: 'introduce', incarnation }, { sequence, witnessed: 0 });
      }
      return directory.incarnation === incarnation && time.nowMs() < untilMs;
    });
    check(directory.incarnation !== incarnation, 'L4: a suspect rejoins', `replica ${id}`);
    director.settle(replicas);
  },
};
