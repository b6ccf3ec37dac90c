/**
 * The audit log: an entry for each change, and for each request denied for lack of permission.
 * Anybody can cause denials, so their entries are rate-limited, and the last one of each second
 * says how many were omitted. The limit is per token, so one token's flood cannot hide another's.
 */
import type { WriteLine } from '../../monitoring/logger.ts';

/** An audit log entry: who changed what, and when. It never contains values or token secrets. */
export interface AuditEntry {
  /** Distinguishes audit entries from other lines in the same log. */
  readonly audit: true;
  /** When the entry was recorded, as ISO 8601 in UTC. */
  readonly at: string;
  /** The name of the token; `null` if the request had no valid one. */
  readonly token: string | null;
  /** The revision that created the token or user. A later one of the same name has another. */
  readonly tokenCreatedRevision?: number;
  /** The subject of the caller's JWT, if its issuer has signed it. */
  readonly subject?: string;
  /** Why the caller's JWT was not accepted. */
  readonly jwtRefused?: string;
  readonly requestId: string;
  /** The id of the request's distributed trace, if it has one. */
  readonly traceId?: string;
  /** The address that the request came from. */
  readonly client: string | null;
  /** The id of the operation, as in `/openapi.json`, such as `putKey`; `null` for no known path. */
  readonly operation: string | null;
  /**
   * The request's targets: keys, prefixes (`user/*`), ranges (`a..c`), locks, leases, members or
   * tokens. For a compaction, the target is the revision.
   */
  readonly on: readonly string[];
  /** Why the change was made. */
  readonly note?: string;
  /** The process that has asked for a lock. */
  readonly process?: string;
  readonly outcome: 'done' | 'refused' | 'unknown';
  readonly status: number;
  /** The store's revision after the request, if the request changed the store. */
  readonly revision?: number;
  /** Set if the request was a retry that got the stored response of an earlier attempt. */
  readonly replayed?: true;
  /** How many earlier refusals of the same token the audit's rate limit has suppressed. */
  readonly omitted?: number;
}

export interface AuditedRequest {
  readonly requestId: string;
  readonly traceId?: string | undefined;
  readonly client: string | undefined;
  /** The name of the caller's access token. */
  readonly token: string | undefined;
  readonly tokenCreatedRevision?: number | undefined;
  readonly subject?: string | undefined;
  readonly jwtRefused?: string | undefined;
  readonly operation: string | undefined;
  readonly names: readonly string[];
  readonly note?: string | undefined;
  readonly process?: string | undefined;
  /** The HTTP status. Requests on the etcd port are audited with HTTP status codes too. */
  readonly status: number;
  readonly revision?: number | undefined;
  readonly isReplayed?: boolean;
}

export interface AuditLog {
  readonly info: WriteLine;
  /** Creates a child logger, which inherits this one's level until its own is set. */
  child?(fields: object): { level: string; readonly info: WriteLine };
}

export interface AuditOptions {
  /**
   * Receives a JSON-serializable audit entry for each change and each refused request. If absent,
   * changes are recorded in `logger`, and only while access control is on.
   */
  readonly audit?: ((entry: AuditEntry) => void) | undefined;
  readonly logger?: AuditLog;
}

/** Refused requests in the current second, for one token or for all anonymous callers. */
interface Refusals {
  count: number;
  /** The latest refusal that exceeded the audit's rate limit. */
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
    // Audit entries are logged at any log level. Set the level by assignment, because pino ignores
    // a `level` option that equals the parent's.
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

  /** Flushes the pending entries for rate-limited refusals. Call it after the ports close. */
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

/** Makes Node cache a new connection's remote address, which is otherwise lost when it closes. */
export function keepAddress(socket: object): void {
  Reflect.get(socket, 'remoteAddress');
}

function limitFor({ token }: AuditEntry): number {
  return token === null ? REFUSALS_PER_S.stranger : REFUSALS_PER_S.token;
}

/** Drops the entry's timestamp, since log lines already have one. */
function withoutTime(entry: AuditEntry): Omit<AuditEntry, 'at'> {
  const { at: _, ...rest } = entry;
  return rest;
}

function entryOf(audited: AuditedRequest): AuditEntry {
  const { client, isReplayed, names, operation, requestId, revision, status, token } = audited;
  const { tokenCreatedRevision } = audited;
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
    ...(tokenCreatedRevision === undefined ? {} : { tokenCreatedRevision }),
    ...(audited.subject === undefined ? {} : { subject: audited.subject }),
    ...(audited.jwtRefused === undefined ? {} : { jwtRefused: audited.jwtRefused }),
    ...(audited.traceId === undefined ? {} : { traceId: audited.traceId }),
    ...(audited.note === undefined ? {} : { note: audited.note }),
    ...(audited.process === undefined ? {} : { process: audited.process }),
    ...(revision === undefined ? {} : { revision }),
    ...(isReplayed === true ? { replayed: true } : {}),
  };
}

/** Maps a status to an audit outcome. After a 500 or 504, a write may still have been applied. */
function outcomeOf(status: number): AuditEntry['outcome'] {
  if (status < 400) return 'done';
  return status === 500 || status === 504 ? 'unknown' : 'refused';
}

/** The human-readable log message for an audit entry. */
function textOf({ operation, outcome, token }: Omit<AuditEntry, 'at'>): string {
  return `audit: ${operation ?? 'a request'} by ${token ?? 'an anonymous caller'}: ${outcome}`;
}
