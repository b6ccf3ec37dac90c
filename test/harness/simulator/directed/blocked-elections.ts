/** Directed worlds in which something outdated could keep a majority from electing a leader. */
import { check } from '../ghost/invariant.ts';
import { LivenessBounds } from '../liveness/bounds.ts';
import { idsOf, isLeading } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { type DirectedWorld, type Director, without } from './director.ts';

/** Each echo repeats one message for each replica. This many cover most types and ballots. */
const ECHOES = 12;
const ECHO_MS = 200;

/**
 * The leader receives nothing new, and all replicas receive old messages again and again. The
 * leader must step down, and the others must then notice its silence.
 */
export const ONLY_ECHOES: DirectedWorld = {
  plan: {},
  run(director) {
    const { random, world } = director;
    const { network, partitions, replicas } = world;
    const leader = director.settle(replicas);
    const others = without(replicas, leader);
    director.handOver(replicas, random.pick(others));
    director.handOver(replicas, leader);
    director.wait(ECHO_MS);
    for (let echo = 0; echo < ECHOES; echo += 1) {
      network.echoes.begin(idsOf(replicas), { random, everyMs: ECHO_MS, isWanted: () => true });
    }
    partitions.cut('sendOnly', idsOf([leader, ...others]));
    checkElection(director, others);
    network.echoes.end();
  },
};

/**
 * A candidate is cut off while the others move on to higher ballots. Then their leader dies, and
 * the survivor cannot campaign. So the candidate must give up its ballot for a higher one.
 */
export const OUTDATED_CANDIDATE: DirectedWorld = {
  plan: {},
  run(director) {
    const { network, partitions, replicas } = director.world;
    const leader = director.settle(replicas);
    const candidate = director.random.pick(without(replicas, leader));
    const survivor = director.random.pick(without(replicas, leader, candidate));
    leader.host?.transferLeadership(candidate.id, () => undefined);
    director.until('it campaigns', () => candidate.host?.status().role === 'candidate');
    director.isolate(candidate);
    director.write(leader);
    for (const next of [survivor, leader]) director.handOver([leader, survivor], next);
    const link = network.link(survivor.id, candidate.id);
    link.mutedType = 'checkCampaign';
    leader.crash('kill');
    partitions.mend();
    checkElection(director, [candidate]);
    link.mutedType = undefined;
  },
};

function checkElection({ world }: Director, replicas: readonly SimulatedReplica[]): void {
  const { ghost, plan, runWhile, time } = world;
  const untilMs = time.nowMs() + new LivenessBounds(plan).recoveryMs(ghost.chosen.size);
  runWhile(() => !replicas.some(isLeading) && time.nowMs() < untilMs);
  check(replicas.some(isLeading), 'L1: a majority elects a leader', idsOf(replicas).join(' '));
}
