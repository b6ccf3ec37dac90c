/**
 * The audit: an entry for each change, and for requests that were refused for want of rights.
 * Anybody can cause refusals, so only some of them a second get an entry, and the last one of that
 * second says how many are missing. Each token is counted by itself, so that none hides another.
 */
import type { WriteLine } from '../logger.ts';

/** One line of the audit: who changed what, and when. It never contains a value or a token. */
export interface AuditEntry {
  /** Tells these lines from others in the same log. */
  readonly audit: true;
  /** ISO 8601, in UTC. */
  readonly at: string;
  /** The name of the token; `null` if the request had no valid one. */
  readonly token: string | null;
  readonly requestId: string;
  /** The address that the request came from. */
  readonly client: string | null;
  /** The id of the operation, as in `/openapi.json`, such as `putKey`; `null` for no known path. */
  readonly operation: string | null;
  /**
   * The keys, prefixes (`user/*`), ranges (`a..c`), locks, leases, members or tokens that it was
   * about. For a compaction it is the revision.
   */
  readonly on: readonly string[];
  readonly outcome: 'done' | 'refused' | 'unknown';
  readonly status: number;
  /** For a change of the store: its revision afterwards. */
  readonly revision?: number;
  /** The response was the stored one of an earlier attempt, which made the change. */
  readonly replayed?: true;
  /** How many refusals of the same token before this one have no line, because there were too many. */
  readonly omitted?: number;
}

export interface AuditedRequest {
  readonly requestId: string;
  readonly client: string | undefined;
  /** The name of the token. */
  readonly token: string | undefined;
  readonly operation: string | undefined;
  readonly names: readonly string[];
  /** The audit has the numbers of the client port's statuses for both ports. */
  readonly status: number;
  readonly revision?: number | undefined;
  readonly isReplayed?: boolean;
}

export interface AuditLog {
  readonly info: WriteLine;
  /** The same log. It follows this one's level until its own is set. */
  child?(fields: object): { level: string; readonly info: WriteLine };
}

export interface AuditOptions {
  /**
   * Takes one entry for each change and each refused request, ready to be written as a line of
   * JSON. If absent, changes are recorded in `logger`, and only while access control is on.
   */
  readonly audit?: ((entry: AuditEntry) => void) | undefined;
  readonly logger?: AuditLog;
}

/** The refusals of one token, or of those without one, in the current second. */
interface Refusals {
  count: number;
  /** The latest one beyond the limit. */
  last: AuditEntry | undefined;
}

const REFUSALS_PER_S = { stranger: 10, token: 100 };
const MS_PER_S = 1000;

export class Audit {
  /** Whether changes are recorded even while access control is off. */
  readonly isConfigured: boolean;
  readonly #write: (entry: AuditEntry) => void;
  readonly #refusals = new Map<string | null, Refusals>();
  #timer: NodeJS.Timeout | undefined;

  constructor({ audit, logger }: AuditOptions) {
    this.isConfigured = audit !== undefined;
    // The level of the log is for other lines. pino's option `level` has no effect if it is the same.
    const own = logger?.child?.({});
    if (own !== undefined) own.level = 'info';
    const log = own ?? logger;
    this.#write = audit ?? ((entry) => log?.info(withoutTime(entry), textOf(entry)));
  }

  record(audited: AuditedRequest): void {
    this.#write(entryOf(audited));
  }

  recordRefusal(audited: AuditedRequest): void {
    const entry = entryOf(audited);
    const refusals = this.#refusals.get(entry.token) ?? { count: 0, last: undefined };
    this.#refusals.set(entry.token, refusals);
    this.#timer ??= setTimeout(() => this.flush(), MS_PER_S).unref();
    refusals.count += 1;
    if (refusals.count <= limitFor(entry)) this.#write(entry);
    else refusals.last = entry;
  }

  /** Ends the current second of refusals. Call it when the ports have closed. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const { count, last } of this.#refusals.values()) {
      if (last === undefined) continue;
      const omitted = count - limitFor(last) - 1;
      this.#write(omitted === 0 ? last : { ...last, omitted });
    }
    this.#refusals.clear();
  }
}

/** Call it for each new connection: Node keeps the address only if it was asked for in time. */
export function keepAddress(socket: object): void {
  Reflect.get(socket, 'remoteAddress');
}

function limitFor({ token }: AuditEntry): number {
  return token === null ? REFUSALS_PER_S.stranger : REFUSALS_PER_S.token;
}

/** The lines of the log have a time already. */
function withoutTime(entry: AuditEntry): Omit<AuditEntry, 'at'> {
  const { at: _, ...rest } = entry;
  return rest;
}

function entryOf(audited: AuditedRequest): AuditEntry {
  const { client, isReplayed, names, operation, requestId, revision, status, token } = audited;
  return {
    audit: true,
    at: new Date().toISOString(),
    token: token ?? null,
    requestId,
    client: client ?? null,
    operation: operation ?? null,
    on: names,
    outcome: outcomeOf(status),
    status,
    ...(revision === undefined ? {} : { revision }),
    ...(isReplayed === true ? { replayed: true } : {}),
  };
}

/** A write may have been applied all the same after a 500 or a 504. */
function outcomeOf(status: number): AuditEntry['outcome'] {
  if (status < 400) return 'done';
  return status === 500 || status === 504 ? 'unknown' : 'refused';
}

/** For a log that people read. */
function textOf({ operation, outcome, token }: Omit<AuditEntry, 'at'>): string {
  return `audit: ${operation ?? 'a request'} by ${token ?? 'somebody without a token'}: ${outcome}`;
}
