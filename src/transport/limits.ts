/**
 * The limits of the peer port. A message that exceeds a limit is rejected, never truncated. The
 * sender is either notified or retransmits it, as the Paxos core does for any lost message.
 */
export interface TransportLimits {
  /** Maximum line length in a stream or catch-up response. Fits `MAX_COMMAND_BYTES`. */
  readonly lineBytes: number;
  /** Maximum length of a request's first line, whose sender is not yet authenticated. */
  readonly firstLineBytes: number;
  /** Backpressure limits on the send queue of one peer. Beyond them, `send` returns false. */
  readonly queueBytes: number;
  readonly queueMessages: number;
  /** Maximum bytes batched into one socket write. A larger frame is sent alone. */
  readonly writeBytes: number;
  /** Both ends of a stream write something at least this often. */
  readonly keepAliveMs: number;
  /** A stream is dead after this many keep-alive periods without any data. */
  readonly silentPeriods: number;
  /** Timeout for each step of opening a stream: TCP, TLS, and the response to the hello. */
  readonly handshakeMs: number;
  readonly minBackOffMs: number;
  readonly maxBackOffMs: number;
  /** Idle timeout of a request, at both ends. A catch-up has no limit on its total duration. */
  readonly fetchMs: number;
  /**
   * Timeout for probing a replica's identity. It is short because a probe needs no work to answer,
   * and should fail before the membership change that is waiting for it times out.
   */
  readonly probeMs: number;
  /** Timeout for fetching another member's statistics and events on behalf of a client. */
  readonly reportMs: number;
  /** Maximum concurrent requests of one kind across all peers: outgoing and incoming. */
  readonly fetches: number;
  readonly fetchesServed: number;
  /**
   * Maximum command bytes in a catch-up response, before base64. A larger command is sent alone.
   */
  readonly chosenBytes: number;
  /** Maximum unauthenticated connections. At the limit, a new connection evicts the oldest. */
  readonly strangers: number;
  readonly connections: number;
  readonly headersMs: number;
  readonly headerBytes: number;
  /** How long `close` waits for queued data to be sent. */
  readonly drainMs: number;
}

const MIB = 1024 * 1024;

export const DEFAULT_LIMITS: TransportLimits = {
  lineBytes: 8 * MIB,
  firstLineBytes: 64 * 1024,
  queueBytes: 32 * MIB,
  queueMessages: 16_384,
  writeBytes: 256 * 1024,
  keepAliveMs: 1_000,
  silentPeriods: 2,
  handshakeMs: 2_000,
  minBackOffMs: 50,
  maxBackOffMs: 1_000,
  fetchMs: 10_000,
  probeMs: 4_000,
  reportMs: 2_000,
  fetches: 4,
  fetchesServed: 8,
  chosenBytes: 4 * MIB,
  strangers: 64,
  connections: 1_024,
  headersMs: 5_000,
  headerBytes: 8 * 1024,
  drainMs: 250,
};

/** A raised election timeout says that links are slow. Shorter timeouts would fail on every try. */
export function limitsFor(leaderTimeoutMs: number): TransportLimits {
  const factor = Math.max(1, leaderTimeoutMs / DEFAULT_LIMITS.handshakeMs);
  const timeouts = (['handshakeMs', 'headersMs', 'fetchMs', 'probeMs', 'reportMs'] as const).map(
    (name) => [name, Math.round(factor * DEFAULT_LIMITS[name])],
  );
  return { ...DEFAULT_LIMITS, ...Object.fromEntries(timeouts) };
}

/** Maximum command size: the 4 MiB ceiling of `slotBytes`, plus room for batch overhead. */
export const MAX_COMMAND_BYTES = 5 * MIB;
export const MAX_VALUE_BYTES = 5 * MIB;
export const MAX_REPLICA_ID = 65_535;
/** Maximum number of parts that one promise is split into. */
export const MAX_PARTS = 1_000_000;
/** Maximum proposals in one part of a promise, or in one catch-up response. */
export const MAX_PROPOSALS = 65_536;
export const MAX_REASON_CHARS = 256;
/** Maximum warnings in the report of a membership change. */
export const MAX_WARNINGS = 16;
/** Maximum timeout of a membership request: one hour. */
export const MAX_MEMBERSHIP_REQUEST_MS = 3_600_000;
export const MAX_VERSION_CHARS = 64;
/** Maximum record bytes in one snapshot chunk. Large enough for the largest record. */
export const MAX_SNAPSHOT_BYTES = 6_000_000;
export const MAX_SNAPSHOT_KEY_BYTES = 4_096;
/** Maximum remaining deadline of a forwarded request: one day. */
export const MAX_REMAINING_MS = 86_400_000;

/** Maximum bytes that a fetch stream reads ahead. The last frame may exceed this limit. */
export const MAX_READ_AHEAD_BYTES = 8 * MIB;
export const MAX_READ_AHEAD_FRAMES = 256;

/** Flow-control credit that a frame consumes. The minimum caps the number of frames read ahead. */
export function creditFor(lineBytes: number): number {
  return Math.max(lineBytes, MAX_READ_AHEAD_BYTES / MAX_READ_AHEAD_FRAMES);
}
