/** The limits of the etcd port. */
import type { ApiLimits } from '../api/limits.ts';
import { ETCD_TXN_OPERATIONS } from '../config/etcd-defaults.ts';

export interface EtcdLimits extends ApiLimits {
  /** Maximum size of one request, encoded as protobuf. */
  readonly requestBytes: number;
  /** Maximum request size for calls that need no token, and for tokens with no right to any key. */
  readonly smallRequestBytes: number;
  /** Maximum total size of the keys and values in one response. */
  readonly rangeBytes: number;
  /** Maximum comparisons in a transaction, and maximum operations in each of its branches. */
  readonly transactionOperations: number;
  /** Maximum open streams, including calls that wait for a lock or an election. */
  readonly streams: number;
  /** How long a stream with `hasleader` stays open without a leader. */
  readonly leaderlessMs: number;
  /** Idle time after which a watch with `progress_notify` gets a progress notification. */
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

/** Election timeouts to wait without a leader before etcd clients are told to fail over. */
export const LEADERLESS_TIMEOUTS = 3;

/** Transactions with more conditions and operations than this are processed in time slices. */
export const PARTS_AT_ONCE = 1_000;
