/**
 * An `HttpExchange` for authenticated or audited requests. It records the outcome in the audit log,
 * and refuses a read whose caller has lost access in the meantime. A write's response is sent
 * regardless, because its permissions were checked again when it was applied.
 */
import type { Caller, Subject } from '../../api/caller.ts';
import type { Caching } from '../context.ts';
import { type Admitted, HttpExchange } from '../exchange.ts';
import { textOf } from '../keys/authors.ts';
import type { Problem } from '../problem.ts';
import type { Route } from '../route-spec.ts';
import { denied, isRefusedAccess } from './refusals.ts';
import { isAllowed, isPublic, namesInTarget } from './route-rule.ts';

/** The history keeps the notes of these routes. */
const KEY_TAGS: ReadonlySet<string> = new Set(['Keys', 'Lists', 'Transactions']);

/**
 * Whether to audit the request. Changes to access control are audited even while it is off, because
 * they determine who has access once it is turned on. So is a note that no history keeps.
 */
export function isAudited(caller: Caller, { spec }: Route, hasNote: boolean): boolean {
  if (caller.isAudited || spec.access === 'writeAccess') return true;
  return hasNote && !KEY_TAGS.has(spec.tag);
}

export class GuardedExchange extends HttpExchange {
  override readonly requestId: string;
  #subject: Subject | undefined;
  #note: string | undefined;
  #process: string | undefined;

  constructor(admitted: Admitted) {
    super(admitted);
    this.requestId = this.caller.requestId;
    // Audit backups too: they change nothing, but they expose the whole store.
    if (this.isRead && this.route.spec.access === 'writeCluster') this.#subject = [];
  }

  override willChange(subject: Subject, note = this.#note, process?: string): void {
    this.#subject = subject;
    this.#note = note;
    this.#process = process;
  }

  override respond(...parts: Parameters<HttpExchange['respond']>): void {
    const [status, revision] = parts;
    super.respond(...parts);
    if (!this.isRead) this.#record(status, revision);
  }

  override beginStream(revision: number, headers: readonly string[]): void {
    super.beginStream(revision, headers);
    if (!this.response.destroyed) this.#record(200);
  }

  override refuse(problem: Problem, revision?: number): void {
    const told = this.lostRight() ?? problem;
    super.refuse(this.caller.isStranger ? told.privately(this.requestId) : told, revision);
    if (!isRefusedAccess(told)) return this.#record(told.status);
    const subject = this.#subject ?? namesInTarget(this.route.spec.access, this.target);
    this.caller.recordRefusal(subject, told.status);
  }

  protected override headOf(revision: number, caching: Caching): string[] {
    if (!this.caller.isStranger) return super.headOf(revision, caching);
    return this.context.privateHeadOf(this.requestId, caching);
  }

  protected override lostRight(): Problem | undefined {
    const { caller, target } = this;
    const { access } = this.route.spec;
    if (!caller.hasLostAccess() || !this.isRead || isPublic(access)) return undefined;
    const rules = caller.currentToken?.rules;
    return rules !== undefined && isAllowed(access, rules, target)
      ? undefined
      : denied(caller.denial);
  }

  #record(status: number, revision?: number): void {
    const note = this.#note && textOf(this.#note);
    if (this.#subject === undefined || !isAudited(this.caller, this.route, Boolean(note))) return;
    this.caller.recordChange(this.#subject, {
      status,
      revision,
      isReplayed: this.isReplayed,
      note,
      process: this.#process && textOf(this.#process),
    });
  }
}
