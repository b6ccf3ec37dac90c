/**
 * Limits common to the HTTP and etcd ports. They apply per port unless stated otherwise. A limit
 * named like a setting (`limits.valueBytes`) takes its value from that setting.
 */
export interface ApiLimits {
  readonly valueBytes: number;
  /** Maximum open watches. They do not count as requests in flight. */
  readonly watches: number;
  readonly requestMs: number;
  readonly headersMs: number;
  /** How long a request may take to arrive, from its first byte to its last. */
  readonly receiveMs: number;
  readonly keepAliveMs: number;
  /** How long a client may take to read a response. */
  readonly sendMs: number;
  /** How long `close` waits for requests in flight. */
  readonly drainMs: number;
  readonly headerBytes: number;
  readonly connections: number;
  readonly inFlightRequests: number;
  /** Total size of the request bodies in memory. */
  readonly heldBodyBytes: number;
  /** Memory budget for responses being built or not yet read by clients, across both ports. */
  readonly unsentBytes: number;
  /** Maximum requests queued on one connection behind earlier ones. */
  readonly pipelinedRequests: number;
  /** Maximum concurrent backups, on both ports together. */
  readonly backups: number;
}

export const DEFAULT_API_LIMITS: ApiLimits = {
  valueBytes: 1_048_576,
  watches: 131_072,
  requestMs: 5000,
  headersMs: 10_000,
  receiveMs: 30_000,
  keepAliveMs: 60_000,
  sendMs: 60_000,
  drainMs: 10_000,
  headerBytes: 16_384,
  connections: 10_000,
  inFlightRequests: 4096,
  heldBodyBytes: 134_217_728,
  unsentBytes: 268_435_456,
  pipelinedRequests: 2048,
  backups: 2,
};
