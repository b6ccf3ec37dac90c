/**
 * The audit: an entry for each change, and for requests that were refused for want of rights.
 * Anybody can cause refusals, so only a few of them a second get an entry, and the next one says
 * how many are missing.
 */
import type { Token } from '../../kv/access/rules.ts';
import type { WriteLine } from '../logger.ts';
import type { AuditEntry } from './audit-entry.ts';

export interface AuditedRequest {
  readonly request: { readonly socket: { readonly remoteAddress?: string | undefined } };
  readonly requestId: string;
  readonly caller: Token | undefined;
  readonly operation: string | undefined;
  readonly names: readonly string[];
  readonly status: number;
  readonly revision?: number;
  readonly isReplayed?: boolean;
}

export interface AuditLog {
  readonly info: WriteLine;
  /** The same log with a level of its own. */
  child?(fields: object, options: { readonly level: string }): Pick<AuditLog, 'info'>;
}

interface AuditOptions {
  /** Takes the entries. If it is absent, they go to `logger`. */
  readonly audit?: ((entry: AuditEntry) => void) | undefined;
  readonly logger?: AuditLog;
  readonly clock: { nowMs(): number };
}

const REFUSALS_PER_S = 10;
const MS_PER_S = 1000;

export class Audit {
  /** Whether changes are recorded even while access control is off. */
  readonly isConfigured: boolean;
  readonly #write: (entry: AuditEntry) => void;
  readonly #clock: AuditOptions['clock'];
  #refusals = 0;
  #refusalsSinceMs = 0;
  #omitted = 0;

  constructor({ audit, clock, logger }: AuditOptions) {
    this.isConfigured = audit !== undefined;
    this.#clock = clock;
    // The level of the log is for other lines.
    const log = logger?.child?.({}, { level: 'info' }) ?? logger;
    this.#write = audit ?? ((entry) => log?.info(withoutTime(entry), textOf(entry)));
  }

  record(audited: AuditedRequest): void {
    this.#write(entryOf(audited));
  }

  recordRefusal(audited: AuditedRequest): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#refusalsSinceMs >= MS_PER_S) {
      this.#refusals = 0;
      this.#refusalsSinceMs = nowMs;
    }
    this.#refusals += 1;
    if (this.#refusals > REFUSALS_PER_S) {
      this.#omitted += 1;
      return;
    }
    const omitted = this.#omitted;
    this.#omitted = 0;
    const entry = entryOf(audited);
    this.#write(omitted === 0 ? entry : { ...entry, omitted });
  }
}

/** The lines of the log have a time already. */
function withoutTime(entry: AuditEntry): Omit<AuditEntry, 'at'> {
  const { at: _, ...rest } = entry;
  return rest;
}

function entryOf(audited: AuditedRequest): AuditEntry {
  const { caller, isReplayed = false, names, operation, request, requestId } = audited;
  const { revision, status } = audited;
  return {
    audit: true,
    at: new Date().toISOString(),
    token: caller === undefined || caller.name === '' ? null : caller.name,
    requestId,
    client: request.socket.remoteAddress ?? null,
    operation: operation ?? null,
    on: names,
    outcome: outcomeOf(status),
    status,
    ...(revision === undefined ? {} : { revision }),
    ...(isReplayed ? { replayed: true } : {}),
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
