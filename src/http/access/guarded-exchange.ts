/**
 * A request while access control is on, or one whose change is recorded. It belongs to a token, which
 * may lose rights before the answer. A read is refused then after all. A write was judged again when
 * it was applied, so its answer stays.
 */
import { randomUUID } from 'node:crypto';
import { mayPropose } from '../../api/access/rights.ts';
import type { Sender } from '../../kv/access/access-operations.ts';
import type { Operation } from '../../kv/operation.ts';
import type { Caching } from '../context.ts';
import { HttpExchange } from '../exchange.ts';
import type { Replay } from '../response/outcome.ts';
import type { Problem } from '../problem.ts';
import type { Route } from '../routes.ts';
import { type Caller, NOBODY, withoutRules } from '../../api/access/access-control.ts';
import type { AuditedRequest } from '../../api/access/audit.ts';
import { namesIn, namesInRefused } from '../../api/access/audited-names.ts';
import { tokenOf } from './bearer.ts';
import { forbidden, isRefusedAccess, unauthorized } from './refusals.ts';
import { isAllowed, isPublic, namesInTarget } from './route-rule.ts';

export type Admitted = ConstructorParameters<typeof HttpExchange>;

export class GuardedExchange extends HttpExchange {
  /** The usual ids count the requests of all clients, which not everybody may know. */
  override readonly requestId: string = randomUUID();
  readonly #route: Route;
  /** As it was when the request arrived; `undefined` while access control was off. */
  readonly #token: Caller | undefined;
  #operation: Operation | undefined;
  #names: readonly string[] | undefined;
  #isReplayed = false;

  constructor(admitted: Admitted, route: Route, token: Caller | undefined) {
    super(...admitted);
    this.#route = route;
    this.#token = token;
  }

  /** With the rules that the token has now. */
  override get caller(): Caller | undefined {
    const token = this.#token;
    if (token === undefined) return undefined;
    return this.context.access.currentOf(token) ?? withoutRules(token);
  }

  override get sender(): Sender | undefined {
    const token = this.#token;
    if (token === undefined) return undefined;
    const { issuedRevision, name } = token;
    return issuedRevision === undefined ? { name } : { name, issuedRevision };
  }

  override hasLostAccess(): boolean {
    const { access } = this.context;
    return this.#token === undefined ? access.isOn : !access.isUnchanged(this.#token);
  }

  override mayWrite(operation: Operation): boolean {
    const { caller, headers } = this;
    this.#operation = operation;
    if (caller === undefined) return true;
    return mayPropose(caller.rules, { operation, fence: headers.fence });
  }

  override willChange(names: readonly string[]): void {
    this.#names = names;
  }

  override replay(replay: Replay | undefined): void {
    this.#isReplayed = replay !== undefined;
    super.replay(replay);
  }

  override answer(...answer: Parameters<HttpExchange['answer']>): void {
    const [status, revision] = answer;
    super.answer(...answer);
    if (!this.isRead) this.#record(status, revision);
  }

  override beginStream(revision: number, fields: readonly string[]): void {
    super.beginStream(revision, fields);
    if (!this.response.destroyed) this.#record(200);
  }

  override refuse(problem: Problem, revision?: number): void {
    const told = this.lostRight() ?? problem;
    super.refuse(this.#token === NOBODY ? told.privately(this.requestId) : told, revision);
    if (isRefusedAccess(told)) this.#recordRefusal(told.status);
    else this.#record(told.status);
  }

  protected override headOf(revision: number, caching: Caching): string[] {
    if (this.#token !== NOBODY) return super.headOf(revision, caching);
    return this.context.privateHeadOf(this.requestId, caching);
  }

  protected override lostRight(): Problem | undefined {
    const token = this.#token;
    if (token === undefined) return isPublic(this.#route.access) ? undefined : super.lostRight();
    if (token === NOBODY || !this.isRead) return undefined;
    const { access } = this.context;
    const now = access.currentOf(token);
    if (now === token) return undefined;
    if (now === undefined) return isPublic(this.#route.access) ? undefined : unauthorized();
    return isAllowed(this.#route.access, now.rules, this.target) ? undefined : forbidden();
  }

  #record(status: number, revision?: number): void {
    const names = this.#names ?? (this.#operation && namesIn(this.#operation));
    // A backup changes nothing, but it takes everything out of the house.
    const isBackup = this.isRead && this.#route.access === 'writeCluster';
    if (names === undefined && !isBackup) return;
    const audited = this.#audited(status, names);
    this.context.audit.record(revision === undefined ? audited : { ...audited, revision });
  }

  #audited(status: number, names: readonly string[] = []): AuditedRequest {
    const { request, requestId } = this;
    const operation = this.#route.operation.id;
    const isReplayed = this.#isReplayed;
    // Changes of tokens need one also while access control is off.
    const caller = this.#token ?? tokenOf(this.context.access, request);
    return { request, requestId, caller, operation, names, status, isReplayed };
  }

  #recordRefusal(status: number): void {
    const refused = this.#operation && namesInRefused(this.#operation);
    const names = this.#names ?? refused ?? namesInTarget(this.target);
    this.context.audit.recordRefusal(this.#audited(status, names));
  }
}
