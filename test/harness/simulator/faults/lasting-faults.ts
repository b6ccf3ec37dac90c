/**
 * What stays broken for good while a core of the replicas heals: one fault for each replica outside
 * of the core. If its process keeps running, it is healthy otherwise and finishes what it had
 * begun.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Partitions } from './partitions.ts';
import type { ProbeName, Probes } from '../probes/probes.ts';
import type { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';

const FOR_EVER = Number.POSITIVE_INFINITY;

const LASTING = [
  'crashed',
  'paused',
  'hungDisk',
  'fullDisk',
  'noRoom',
  'isolated',
  'sendOnly',
  'receiveOnly',
] as const;

export type LastingFault = (typeof LASTING)[number];

const PROBE_OF: { readonly [Fault in LastingFault]: ProbeName } = {
  crashed: 'lastingCrash',
  paused: 'lastingPause',
  hungDisk: 'lastingHungDisk',
  fullDisk: 'lastingFullDisk',
  noRoom: 'lastingNoRoom',
  isolated: 'lastingIsolated',
  sendOnly: 'lastingSendOnly',
  receiveOnly: 'lastingReceiveOnly',
};

export function drawLastingFault(random: Random): LastingFault {
  return random.pick(LASTING);
}

/** Returns whether the process keeps running, healthy except for this fault. */
export function breakForEver(
  replica: SimulatedReplica,
  fault: LastingFault,
  world: {
    readonly ids: readonly ReplicaId[];
    readonly partitions: Partitions;
    readonly probes: Probes;
  },
): boolean {
  world.probes.reached(PROBE_OF[fault]);
  switch (fault) {
    case 'crashed':
      replica.staysDown = true;
      replica.crash();
      return false;
    case 'paused':
      // A replica that is down would restart later, and not be paused.
      replica.start();
      replica.pause(FOR_EVER);
      return false;
    case 'hungDisk':
      // One that resumed later would only then handle old messages, and might campaign.
      replica.wake();
      replica.hangDisk(FOR_EVER);
      return false;
    case 'fullDisk':
      replica.wake();
      replica.failDisk(FOR_EVER, 'ENOSPC');
      return false;
    case 'noRoom':
      replica.heal();
      replica.diskSpace.fill(FOR_EVER);
      return true;
    default: {
      replica.heal();
      const others = world.ids.filter((id) => id !== replica.id);
      world.partitions.add(fault, [replica.id, ...others]);
      return true;
    }
  }
}
