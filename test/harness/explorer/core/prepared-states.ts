/**
 * States from which a search can begin, each with a scope that takes seconds. They are not written
 * down but reached: the real core takes the `prepared` steps after a settled start. All messages
 * that no step delivers are still in transit.
 */
import { type CoreScope, DEFAULT_CORE_SCOPE } from './scope.ts';

const SETTLED: CoreScope = { ...DEFAULT_CORE_SCOPE, settled: true };

export const PREPARED_STATES = {
  /**
   * The old leader's vote is on its way to replica 3, and a rival campaigns for the same slot. With
   * a holder, the rival's proposal starts a new tally. The crash gives it a disk that lags.
   */
  'shared-vote': {
    ...SETTLED,
    holders: [3],
    learners: [3],
    prepared: ['replica 1 proposes', 'replica 2 campaigns'],
  },
  /** Replica 5 has two votes of the old ballot, and a rival lacks one promise. */
  'shared-votes-of-five': {
    ...SETTLED,
    replicas: 5,
    crashes: 0,
    holders: [5],
    learners: [5],
    prepared: [
      'replica 1 proposes',
      '1 -> 4  accept 2',
      '1 -> 5  accepted 2',
      '4 -> 5  accepted 2',
      'replica 2 campaigns',
      '2 -> 3  prepare',
      '3 -> 2  promise',
    ],
  },
  /**
   * A quorum has answered a heartbeat, and then elects a rival. The holder, which has no vote, is
   * yet to answer that heartbeat with its request for a lease.
   */
  'lease-request': {
    ...SETTLED,
    replicas: 4,
    nonVoting: [4],
    holders: [4],
    commands: false,
    crashes: 0,
    expiry: true,
    beats: 1,
    prepared: [
      'replica 1 sends heartbeats',
      '1 -> 2  heartbeat',
      '1 -> 3  heartbeat',
      '2 -> 1  heard',
      '3 -> 1  heard',
      'replica 2 campaigns',
      '2 -> 3  prepare',
    ],
  },
} as const satisfies Readonly<Record<string, CoreScope>>;
