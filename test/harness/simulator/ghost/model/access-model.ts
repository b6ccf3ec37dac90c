/**
 * The intended behaviour of access control, in a simple map: written from the API's description,
 * without any code of the product. It knows the rules that simulated tokens have: keys, locks,
 * leases and the cluster.
 */
import type { AccessAnswer } from '../../../../../src/kv/answer.ts';
import type { AccessOperation } from '../../../../../src/kv/access/access-operations.ts';
import type { Rules } from '../../../../../src/kv/access/rules.ts';
import type { ClientCommand, Operation } from '../../../../../src/kv/operation.ts';
import type { Action, Transaction } from '../../../../../src/kv/transactions/transaction.ts';
import { unreachable } from '../../../../../src/runtime/assert.ts';
import type { UsersChange, UsersRefusal } from '../../../../../src/kv/access/users.ts';
import { type ModelUsers, usersAfter } from './users-model.ts';

interface ModelToken {
  /** Stands for this token from its creation to its removal. */
  readonly identity: symbol;
  readonly hash: string;
  /** `Infinity` if the token never expires. */
  readonly created: number;
  readonly ttlMs: number;
  /** When each text stops working, by the revision in which it was issued. Oldest first. */
  readonly ends: ReadonlyMap<number | undefined, number>;
  readonly rules: Rules;
  readonly ratePerSecond: number | undefined;
  readonly bytesPerSecond: number | undefined;
  readonly isDeclared: boolean;
}

/** Never changes: each operation makes a new one. */
export interface ModelAccess extends ModelUsers {
  readonly isOn: boolean | undefined;
  readonly tokens: ReadonlyMap<string, ModelToken>;
}

interface AccessOutcome {
  readonly answer:
    | { readonly type: AccessAnswer['type'] }
    | { readonly type: 'usersRefused'; readonly reason: UsersRefusal };
  readonly hasChanged: boolean;
}

function grantOf({
  bytesPerSecond,
  ratePerSecond,
  rules,
}: Extract<AccessOperation, { rules: Rules }>) {
  return { rules, ratePerSecond, bytesPerSecond };
}

function textOf({ bytesPerSecond, ends, hash, ratePerSecond, rules, ttlMs }: ModelToken): string {
  return JSON.stringify([hash, rules, ratePerSecond, bytesPerSecond, ttlMs, [...ends]]);
}

/** The revision that created the token or user who has this sender's name, if any has. */
export function creationOf({ tokens, users }: ModelAccess, name = ''): number | undefined {
  return (name.startsWith('user:') ? users.get(name.slice('user:'.length)) : tokens.get(name))
    ?.created;
}

export class AccessModel {
  state: ModelAccess = { isOn: undefined, tokens: new Map(), users: new Map(), roles: new Map() };

  apply(operation: AccessOperation, next: number, timeMs: number): AccessOutcome {
    const before = this.state;
    const answer =
      operation.type === 'usersChange'
        ? this.#changeUsers(operation.change, next)
        : { type: this.#do(operation, next, timeMs) };
    return { answer, hasChanged: before !== this.state };
  }

  #changeUsers(change: UsersChange, next: number): AccessOutcome['answer'] {
    const isOn = this.state.isOn === true;
    const after = usersAfter(this.state, change, { isOn, next });
    if (typeof after === 'string') return { type: 'usersRefused', reason: after };
    if (after !== this.state) this.state = { ...this.state, ...after };
    else if (change.type === 'enable' && !isOn) this.state = { ...this.state, isOn: true };
    return { type: 'accessChanged' };
  }

  #do(
    operation: Exclude<AccessOperation, { type: 'usersChange' }>,
    next: number,
    timeMs: number,
  ): AccessAnswer['type'] {
    const { isOn, tokens } = this.state;
    if (operation.type === 'accessBegin') {
      if (isOn === undefined) this.state = { ...this.state, isOn: true };
      return 'accessChanged';
    }
    if (operation.type === 'accessSwitch') {
      const isEarly = isOn === undefined && !operation.isOn;
      if (isOn !== operation.isOn && !isEarly) this.state = { ...this.state, isOn: operation.isOn };
      return 'accessChanged';
    }
    const { name } = operation;
    const token = tokens.get(name);
    if (operation.type === 'tokenCreate') {
      const { hash, isDeclared = false, ttlMs = Infinity } = operation;
      if (token !== undefined && !(isDeclared && token.isDeclared)) return 'tokenExists';
      const issued = token?.hash === hash ? [...token.ends.keys()].at(-1) : next;
      const created = {
        identity: token?.identity ?? Symbol(name),
        created: token?.created ?? next,
        hash,
        isDeclared,
        ...grantOf(operation),
        ttlMs,
        ends: new Map([[issued, timeMs + ttlMs]]),
      };
      if (token === undefined || textOf(token) !== textOf(created)) this.#put(name, created);
      return 'accessChanged';
    }
    if (token === undefined) return 'tokenAbsent';
    if (operation.type === 'tokenChange') {
      const kept = Object.fromEntries(
        (operation.keeps ?? []).map((field) => [field, token[field]]),
      );
      this.#put(name, { ...token, ...grantOf(operation), ...kept });
    } else if (operation.type === 'tokenRenew') {
      const { hash, overlapMs = 0, ttlMs = token.ttlMs } = operation;
      const working = [...token.ends].filter(([, endMs]) => endMs > timeMs).slice(-4);
      const ends = new Map(
        working.map(([issued, endMs]) => [issued, Math.min(endMs, timeMs + overlapMs)]),
      );
      this.#put(name, { ...token, hash, ttlMs, ends: ends.set(next, timeMs + ttlMs) });
    } else this.#put(name, undefined);
    return 'accessChanged';
  }

  #put(name: string, token: ModelToken | undefined): void {
    const tokens = new Map(this.state.tokens);
    if (token === undefined) tokens.delete(name);
    else tokens.set(name, token);
    this.state = { ...this.state, tokens };
  }

  /** I28: whether the command must have no effect. */
  forbids(
    { by, fence, operation }: ClientCommand,
    timeMs: number,
    holdingOf: (lease: number) => Holding,
  ): boolean {
    const isOfReplica = ['expire', 'accessBegin', 'firstRevision'].includes(operation.type);
    if (by === undefined) return this.state.isOn === true && !isOfReplica;
    if (by.name === 'admin') return false;
    const needs = [
      ...needsOf(operation),
      ...(fence === undefined ? [] : [reads('locks', fence.name)]),
    ];
    if (by.name.startsWith('user:')) {
      const user = this.state.users.get(by.name.slice('user:'.length));
      if (user?.issued !== by.issuedRevision || user === undefined) return true;
      if (user.roles.has('root')) return needs.some(({ what }) => what === 'nobody');
      const permissions = [...user.roles].flatMap((role) => [
        ...(this.state.roles.get(role) ?? []),
      ]);
      return !needs.every((need) => permits(permissions, need, holdingOf));
    }
    const token = this.state.tokens.get(by.name);
    if (token === undefined || timeMs >= (token.ends.get(by.issuedRevision) ?? 0)) return true;
    return !needs.every((need) => has(token, need) || isOwnLease(token, need, holdingOf));
  }
}

/** What a living lease holds, and the token that it belongs to. `undefined` for any other lease. */
export type Holding =
  | {
      readonly lock: string | undefined;
      readonly keys: readonly string[];
      readonly token: symbol | undefined;
    }
  | undefined;

function has({ rules }: ModelToken, need: Need): boolean {
  return rules.some((rule) => gives(rule, need));
}

function isOwnLease(
  token: ModelToken,
  { name, what }: Need,
  holdingOf: (lease: number) => Holding,
): boolean {
  if (what !== 'leases' || !has(token, writes('ownLeases'))) return false;
  const held = holdingOf(Number(name));
  if (held === undefined) return true;
  return (
    held.token === token.identity &&
    (held.lock === undefined || has(token, writes('locks', held.lock)))
  );
}

function permits(
  permissions: readonly (readonly [string, string])[],
  { allow, name, what }: Need,
  holdingOf: (lease: number) => Holding,
): boolean {
  if (what === 'keys') {
    return permissions.some(([prefix, given]) => name.startsWith(prefix) && given.includes(allow));
  }
  if (what !== 'leases' || permissions.length === 0) return false;
  const { keys = [], lock } = holdingOf(Number(name)) ?? {};
  return (
    lock === undefined && keys.every((key) => permits(permissions, writes('keys', key), holdingOf))
  );
}

/** A right that a command needs. For a range of keys, `name` is a prefix that all of them have; for a lease, its id. */
interface Need {
  readonly allow: 'read' | 'write';
  readonly what: 'keys' | 'locks' | 'leases' | 'ownLeases' | 'cluster' | 'access' | 'nobody';
  readonly name: string;
}

function gives(rule: Rules[number], { allow, name, what }: Need): boolean {
  if (allow === 'write' && rule.allow !== 'write') return false;
  if ('keys' in rule) return what === 'keys' && name.startsWith(rule.keys);
  if ('locks' in rule) return what === 'locks' && name.startsWith(rule.locks);
  return what in rule;
}

function reads(what: Need['what'], name = ''): Need {
  return { allow: 'read', what, name };
}

function writes(what: Need['what'], name = ''): Need {
  return { allow: 'write', what, name };
}

function needsOf(operation: Operation): readonly Need[] {
  switch (operation.type) {
    case 'put':
    case 'delete':
    case 'increment':
      return needsOfKey(operation);
    case 'deleteRange':
      return [writes('keys', operation.prefix)];
    case 'transaction':
      return needsOfTransaction(operation);
    case 'compact':
    case 'recordBackup':
      return [writes('cluster')];
    case 'firstRevision':
      return [];
    case 'leaseGrant':
      return [writes('leases')];
    case 'leaseRenew':
    case 'leaseRevoke':
      return [writes('leases', `${operation.lease}`)];
    case 'lockAcquire':
    case 'lockLeave':
    case 'lockRenew':
    case 'lockRelease':
      return [writes('locks', operation.name)];
    case 'expire':
    case 'accessBegin':
      return [writes('nobody')];
    case 'accessSwitch':
    case 'tokenCreate':
    case 'tokenChange':
    case 'tokenRenew':
    case 'tokenDelete':
    case 'usersChange':
    case 'quotaSet':
    case 'quotaDelete':
      return [writes('access')];
    default:
      return unreachable(operation);
  }
}

function needsOfKey(
  operation: Extract<Operation | Action, { type: 'put' | 'delete' | 'increment' }>,
): readonly Need[] {
  const lifetime = operation.type === 'put' ? operation.lifetime : undefined;
  const isReading =
    operation.type === 'increment' ||
    operation.prev === true ||
    Reflect.get(operation, 'condition') !== undefined;
  return [
    writes('keys', operation.key),
    ...(isReading ? [reads('keys', operation.key)] : []),
    ...(lifetime?.type === 'lease' ? [writes('leases', `${lifetime.lease}`)] : []),
  ];
}

function needsOfTransaction({ guards, otherwise = [], whenMet }: Transaction): readonly Need[] {
  const guarded = guards.map(({ end, key }) => (end === undefined ? key : prefixOfRange(key, end)));
  const actions = [...whenMet, ...otherwise];
  return [...guarded.map((name) => reads('keys', name)), ...actions.flatMap(needsOfAction)];
}

/**
 * The longest prefix that all keys of a range have. No simulated token has rules that cover a range
 * only together, and no simulated client names an empty range.
 */
function prefixOfRange(start: string, end: string | undefined): string {
  if (end === undefined) return '';
  for (let length = start.length; length > 0; length -= 1) {
    const after =
      start.slice(0, length - 1) + String.fromCharCode(start.charCodeAt(length - 1) + 1);
    if (end <= after) return start.slice(0, length);
  }
  return '';
}

function needsOfAction(action: Action): readonly Need[] {
  switch (action.type) {
    case 'put':
    case 'delete':
    case 'increment':
      return needsOfKey(action);
    case 'deletePrefix':
      return [writes('keys', action.prefix)];
    case 'get':
      return [reads('keys', action.key)];
    case 'list':
      return [reads('keys', prefixOfRange(action.start, action.end))];
    case 'deleteKeys': {
      const prefix = prefixOfRange(action.start, action.end);
      return [writes('keys', prefix), ...(action.prev === true ? [reads('keys', prefix)] : [])];
    }
    case 'transaction':
      return needsOfTransaction(action);
    default:
      return unreachable(action);
  }
}
