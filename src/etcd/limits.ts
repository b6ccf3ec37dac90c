/** The limits of the etcd port. */
import type { ApiLimits } from '../api/limits.ts';
import { ETCD_TXN_OPERATIONS } from '../config/etcd-defaults.ts';

export interface EtcdLimits extends ApiLimits {
  /** One request in the binary format. */
  readonly requestBytes: number;
  /** The same for a call that needs no token, and for a token without a right to any key. */
  readonly smallRequestBytes: number;
  /** The keys and values of one response. */
  readonly rangeBytes: number;
  /** Comparisons of a transaction, and operations in each of its branches. */
  readonly transactionOperations: number;
  /** Open streams, and calls that wait for a lock or an election. */
  readonly streams: number;
  /** How long a stream with `hasleader` stays open without a leader. */
  readonly leaderlessMs: number;
  /** How long a watch with `progress_notify` stays silent. */
  readonly progressMs: number;
}

export const ETCD_LIMITS = {
  requestBytes: 1_572_864,
  smallRequestBytes: 16_384,
  rangeBytes: 268_435_456,
  transactionOperations: ETCD_TXN_OPERATIONS,
  streams: 32_768,
  progressMs: 5000,
} as const satisfies Partial<EtcdLimits>;

/** After so many leader timeouts without a leader, etcd's clients are sent to another member. */
export const LEADERLESS_TIMEOUTS = 3;

/** A larger transaction is checked and sent in several turns of the event loop. */
export const PARTS_AT_ONCE = 1_000;
