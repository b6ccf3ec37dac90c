/**
 * Every reason why a replica is not ready. The web UI translates them by their text, in
 * src/ui/cluster/reason-texts.ts, and a test fails for one that it does not know.
 */
import { SUSPECT_ADVICE } from '../replica/lost-writes.ts';

/** Prefix of the reason of a lagging replica. */
export const CATCHING_UP = 'catching up';
const FETCHING = 'fetching the state from a peer';
const UNFOUNDED = 'the cluster is not founded yet';
const IF_MAJORITY_LOST =
  'If most replicas have lost their data, nothing is replaced automatically: restore a backup or recover the cluster, as docs/guide/backup.md describes';

export const NOT_READY = {
  // Before the replica belongs to a cluster.
  missingMembers: (ids: string) =>
    `${UNFOUNDED}: waiting for replica ${ids}. If the cluster exists already, add this replica to it with "synod members add"` as const,
  missingVersions: (places: string) =>
    `${UNFOUNDED}: waiting for the version of ${places}; check that this replica can reach that address` as const,
  missingFounder: (id: number) =>
    `waiting for replica ${id} to found the cluster; its /v1/cluster or /readyz says what it is waiting for` as const,
  refused: (id: number, clusterId: string, why: string) =>
    `replica ${id} of cluster ${clusterId} refused this replica: ${why}` as const,
  mayNotFound: `the data directory is empty and mayFound is off, so this replica waits until a running cluster admits it. If it is new, add it with "synod members add". ${IF_MAJORITY_LOST}`,
  rejoining: `this member has lost its data directory. It rejoins as soon as a leader with autoRejoin has a quorum of other voters that are up to date. If the leader refuses it, as for a full disk, the leader's log says why. ${IF_MAJORITY_LOST}`,

  // While it starts, or repairs its data.
  opening: 'opening the log and the state',
  checking: 'checking the state on the disk',
  restarting: 'restarting from a downloaded snapshot',
  diverged: 'it has diverged from the cluster; setting its data aside',
  damaged: 'its state was damaged or wrong; fetching a new copy from a peer',
  joining: (epoch: number) => `joining in epoch ${epoch}; ${FETCHING}` as const,
  missedEpoch: (epoch: number) => `epoch ${epoch} began while it was offline; ${FETCHING}` as const,
  missingBase: (slot: number, base: number) =>
    `its state ends at slot ${slot}, but the state that was installed at slot ${base}, or had diverged there, is missing; ${FETCHING}` as const,
  missingSlots: (slot: number, floor: number) =>
    `its state ends at slot ${slot}, but its log begins above slot ${floor}; ${FETCHING}` as const,
  withStateSetAside: (reason: string) =>
    `${reason}; its own state was damaged and was moved aside; if no peer has a complete one, \`synod recover\` can read what is left of it` as const,
  withUnfetchableState: (reason: string, why: string) =>
    `${reason}; peers cannot fetch its state either: ${why}` as const,

  // While it runs.
  removed: (epoch: number) =>
    `removed: this replica has not been a member of its cluster since epoch ${epoch}; shut it down once the other replicas have a leader in that epoch` as const,
  suspect: (why: string) => `suspect: ${why}; ${SUSPECT_ADVICE}` as const,
  inDoubt: 'its state is in doubt until a majority shares it; start all voters',
  closing: 'shutting down',
  stopped: 'stopped after an error; see the log for details',
  hungDisk: 'the disk has not answered for several seconds',
  noVote: 'joining: it has no vote until the leader has promoted it',
  noLeader: 'no leader is known',
  tooFarBehind: 'too far behind for the logs of its peers; fetching a snapshot from one of them',
  catchingUp: (from: number, to: number) => `${CATCHING_UP} from slot ${from} to ${to}` as const,
  unheard: 'the leader does not hear this replica; check the network from here to its peer port',
} as const;

type TextOf<Entry> = Entry extends (...values: never[]) => infer Text ? Text : Entry;

/** A text of `NOT_READY`. The compiler rejects any other string. */
export type NotReadyReason = TextOf<(typeof NOT_READY)[keyof typeof NOT_READY]>;
