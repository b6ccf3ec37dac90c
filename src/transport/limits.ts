/**
 * Every limit of the peer port, with its unit. A message over a limit is refused, never truncated.
 * Its sender hears of that, or sends it again as the core does anyway.
 */
export interface TransportLimits {
  /**
   * One line of a stream or of a catch-up response. Has room for a command of `MAX_COMMAND_BYTES`.
   */
  readonly lineBytes: number;
  /** The first line of a request, whose sender has not proved its identity yet. */
  readonly firstLineBytes: number;
  /** What may wait for one peer before `send` returns false. */
  readonly queueBytes: number;
  readonly queueMessages: number;
  /** How much is passed to the socket at once. A longer frame is sent alone. */
  readonly writeBytes: number;
  /** Both ends of a stream write something at least this often. */
  readonly keepAliveMs: number;
  /** A stream is dead after this many keep-alive periods without any data. */
  readonly silentPeriods: number;
  /** For each step of opening a stream: the connection, TLS, and the response to the hello. */
  readonly handshakeMs: number;
  readonly minBackOffMs: number;
  readonly maxBackOffMs: number;
  /** Both ends give up a request after this much silence. A catch-up may take any time. */
  readonly fetchMs: number;
  /**
   * Asking a replica who it is. It can answer at once, and the membership request that waits for
   * the response has a longer limit.
   */
  readonly probeMs: number;
  /** Asking a member for its report, for which a client waits. */
  readonly reportMs: number;
  /** Requests of one kind in progress with all peers together: sent and served. */
  readonly fetches: number;
  readonly fetchesServed: number;
  /** Commands in one catch-up response, before base64. A longer command is sent alone. */
  readonly chosenBytes: number;
  /** Connections that have not sent a valid frame yet. A new one displaces the oldest. */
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

/** `slotBytes` is 4 MiB. The rest is room for what a batch adds to its commands. */
export const MAX_COMMAND_BYTES = 5 * MIB;
export const MAX_VALUE_BYTES = 5 * MIB;
export const MAX_REPLICA_ID = 65_535;
/** Parts of one promise. */
export const MAX_PARTS = 1_000_000;
/** Proposals in one part of a promise, or in one catch-up response. */
export const MAX_PROPOSALS = 65_536;
export const MAX_REASON_CHARS = 256;
/** In the report about a change of membership. */
export const MAX_WARNINGS = 16;
/** How long an operator may wait for a request: an hour. */
export const MAX_MEMBERSHIP_REQUEST_MS = 3_600_000;
export const MAX_VERSION_CHARS = 64;
/** Records in one chunk of a snapshot. Has room for the longest record. */
export const MAX_SNAPSHOT_BYTES = 6_000_000;
export const MAX_SNAPSHOT_KEY_BYTES = 4_096;
/** How long the client of a forwarded request may still wait: one day. */
export const MAX_REMAINING_MS = 86_400_000;

/** A fetch stream runs ahead of its replica by at most this, plus one frame. */
export const MAX_READ_AHEAD_BYTES = 8 * MIB;
export const MAX_READ_AHEAD_FRAMES = 256;

/** The credit that a frame of a fetch stream uses. The minimum bounds the number of short frames. */
export function creditFor(lineBytes: number): number {
  return Math.max(lineBytes, MAX_READ_AHEAD_BYTES / MAX_READ_AHEAD_FRAMES);
}
