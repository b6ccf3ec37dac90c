/**
 * A request while access control is on, one with a token, or one whose change is recorded. Its response
 * tells the audit how it ended. A read whose caller has lost the right to it is refused after all. A
 * write was judged again when it was applied, so its response stays.
 */
import type { Caller, Subject } from '../../api/caller.ts';
import type { Caching } from '../context.ts';
import { type Admitted, HttpExchange } from '../exchange.ts';
import type { Problem } from '../problem.ts';
import type { Route } from '../route-spec.ts';
import { denied, isRefusedAccess } from './refusals.ts';
import { isAllowed, isPublic, namesInTarget } from './route-rule.ts';

/** Changes of access are recorded also while it is off, because they decide who gets in later. */
export function isAudited(caller: Caller, { spec }: Route): boolean {
  return caller.isAudited || spec.access === 'writeAccess';
}

export class GuardedExchange extends HttpExchange {
  override readonly requestId: string;
  #subject: Subject | undefined;

  constructor(admitted: Admitted) {
    super(admitted);
    this.requestId = this.caller.requestId;
    // A backup changes nothing, but it hands out the whole store.
    if (this.isRead && this.route.spec.access === 'writeCluster') this.#subject = [];
  }

  override willChange(subject: Subject): void {
    this.#subject = subject;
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
    if (this.#subject === undefined || !isAudited(this.caller, this.route)) return;
    this.caller.recordChange(this.#subject, { status, revision, isReplayed: this.isReplayed });
  }
}
