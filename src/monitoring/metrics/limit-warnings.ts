/**
 * Warns the operator when a load limit rejects requests. A limit is logged at its first rejection,
 * then once a minute with a count. Its warning clears after a minute without rejections.
 *
 * Size limits are not covered: an oversized request is invalid at any load, and its response says
 * so. Running out of disk space or memory has separate warnings.
 */
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { PERIOD_MS, type WriteLine } from './bounded-log.ts';

const SPREAD = 'Spread the clients over more replicas';
const SLOW = 'Look for slow requests in the log, or send fewer at once';
const SLOW_READERS = 'Look for clients that hang or have a slow link';
const FLOOD = 'Look for a program that floods this port';

/** For each limit, the warning's description of the problem and its advice. */
const ADVICE = {
  clientConnections:
    'too many connections are open. Look for clients that leak them, or raise ' +
    'limits.clientConnections and the limit on open files',
  probeConnections: `too many connections are open. ${FLOOD}`,
  tlsHandshakes: `too many TLS handshakes are unfinished. ${FLOOD}`,
  peerConnections: `too many connections are open, or have not shown that they are from a member. ${FLOOD}`,
  inFlightRequests: `too many requests are in flight. ${SLOW}`,
  pipelinedRequests: 'too many requests are pipelined. Clients must wait for their responses',
  heldBodyBytes: 'request bodies fill the memory for them. Send fewer large requests at once',
  unsentBytes: `unread responses fill the memory for them. ${SLOW_READERS}, or read smaller ranges`,
  sendMs: `a response was not read in time. ${SLOW_READERS}`,
  watchHeartbeatMs: `a stream was not read for two heartbeats. ${SLOW_READERS}`,
  untakenEvents: `a reader of /v1/events has fallen too far behind. ${SLOW_READERS}`,
  watches: `too many watches are open. ${SPREAD}, watch prefixes in place of single keys, or raise limits.watches`,
  streams: `too many streams and waiting calls are open. ${SPREAD}`,
  http2Streams: 'a connection has too many calls in flight. Its client needs more connections',
  http2Frames: `a connection has sent too many frames, or too large ones, without a request. ${FLOOD}`,
  waitingReads: `too many requests are waiting for a change or a lock. ${SPREAD}`,
  listStreams: `too many lists are being streamed. ${SPREAD}, or read in pages`,
  eventReaders: 'too many clients are reading /v1/events. Close some, such as tabs of the web UI',
  backups: 'too many backups are being read. Take them one after the other',
  passwordChecks:
    'one address has too many logins waiting. Look for a client with a wrong password',
  ratePerSecond:
    'a token exceeds its rate. The audit log names it: slow its client down, or raise the rate',
  bytesPerSecond:
    'a token or user exceeds its rate in written bytes. The audit log names it: slow its client down, or raise the rate',
  pendingRequests: `too many writes are waiting. ${SLOW}`,
  pendingBytes: `waiting writes fill the memory for them. ${SLOW}, or raise limits.pendingBytes`,
  pendingReads: `too many reads are waiting. ${SLOW}`,
  leases: 'the cluster has too many leases. Revoke unused ones, or let keys share them',
  lockWaiters: 'too many clients are waiting for one lock. Check whether its holder hangs',
} as const;

export type LimitName = keyof typeof ADVICE;
export type PortName = 'client' | 'etcd' | 'peer' | 'probe';
/** Called when a limit rejects a client. `port` is absent if both ports share the limit. */
export type OnLimit = (limit: LimitName, port?: PortName) => void;

interface Reached {
  readonly fields: { readonly limit: LimitName; readonly port: PortName | undefined };
  readonly text: string;
  refusedAtMs: number;
  loggedAtMs: number;
  /** Requests that this limit has rejected since it was last logged. */
  unlogged: number;
}

export class LimitWarnings {
  /** Refusals by each limit since startup. */
  readonly totals = new Map<LimitName, number>();
  readonly #self: ReplicaId;
  readonly #logger: { readonly info: WriteLine; readonly warn: WriteLine };
  readonly #reached = new Map<string, Reached>();

  constructor(self: ReplicaId, logger: { readonly info: WriteLine; readonly warn: WriteLine }) {
    this.#self = self;
    this.#logger = logger;
  }

  get warnings(): readonly Notice[] {
    return Array.from(this.#reached.values(), ({ fields: { limit, port }, text }) => {
      const ports = port === undefined ? ['client', 'etcd'] : [port];
      const values = { replica: this.#self, limit, ports, detail: ADVICE[limit] };
      return notice('limit_reached', values, text);
    });
  }

  add(limit: LimitName, port: PortName | undefined, nowMs: number): void {
    this.totals.set(limit, (this.totals.get(limit) ?? 0) + 1);
    const name = `the limit ${limit}${port === undefined ? '' : ` of the ${port} port`}`;
    const known = this.#reached.get(name);
    if (known !== undefined) {
      known.refusedAtMs = nowMs;
      known.unlogged += 1;
      return;
    }
    const fields = { limit, port };
    const text = `replica ${this.#self} turns clients away at ${name}: ${ADVICE[limit]}`;
    this.#reached.set(name, { fields, text, refusedAtMs: nowMs, loggedAtMs: nowMs, unlogged: 0 });
    this.#logger.warn(fields, text);
  }

  /** Logs refusal counts and clears resolved warnings. Call it about once a second. */
  tick(nowMs: number): void {
    for (const [name, reached] of this.#reached) {
      const { fields, loggedAtMs, refusedAtMs, text, unlogged } = reached;
      if (unlogged > 0 && nowMs - loggedAtMs >= PERIOD_MS) {
        this.#logger.warn(
          { refused: unlogged, ...fields },
          `${text} (${unlogged} more since the last line)`,
        );
        reached.loggedAtMs = nowMs;
        reached.unlogged = 0;
      }
      if (nowMs - refusedAtMs < PERIOD_MS) continue;
      this.#reached.delete(name);
      this.#logger.info(fields, `resolved: ${name} has turned no client away for a minute`);
    }
  }
}
