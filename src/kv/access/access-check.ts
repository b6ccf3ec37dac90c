/**
 * Authorizes a command when it is applied. The receiving replica has already checked the sender,
 * but the token may have been revoked since, or that replica may not have known of the revocation.
 * Checking again in log order guarantees that a write ordered after its token's revocation or
 * expiry has no effect.
 */
import type { KeyRange } from '../key-range.ts';
import type { Key } from '../key.ts';
import type { ClientCommand, Delete, Increment, Operation, Put } from '../operation.ts';
import type { Action, Guard, Transaction } from '../transactions/transaction.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { AccessState, IssuedToken } from './access-records.ts';
import { leasesIn, type LeaseUser } from './foreign-leases.ts';
import {
  ADMIN,
  hasLeaseRule,
  mayReadKey,
  mayReadLock,
  mayReadRange,
  mayUseLeases,
  mayUseLock,
  mayWriteAccess,
  mayWriteCluster,
  mayWriteKey,
  mayWritePrefix,
  mayWriteRange,
  type Rule,
  type Rules,
} from './rules.ts';
import { hasExpired } from './token-secrets.ts';
import { rulesOfUser, USER_MARK } from './users.ts';

type Command = Pick<ClientCommand, 'operation' | 'fence' | 'by'>;

/** Checks each command against its sender's rights. With access control off, there is no sender. */
export function isForbidden(access: AccessState, command: Command, timeMs: number): boolean {
  const { by } = command;
  if (by === undefined) return access.isOn === true && !isOfReplica(command.operation);
  if (by.name === ADMIN) return false;
  const token = holderOf(access, by.name);
  if (token === undefined) return true;
  const secret =
    token.issuedRevision === by.issuedRevision
      ? token
      : token.replaced?.find((old) => old.issuedRevision === by.issuedRevision);
  return secret === undefined || hasExpired(secret, timeMs) || !mayDo(token.rules, command);
}

/** The sender, if the command names a lease that may be foreign to it (foreign-leases.ts). */
export function limitedLeaseUser(
  access: AccessState,
  { by, operation }: Command,
): LeaseUser | undefined {
  const holder = by && holderOf(access, by.name);
  if (holder === undefined || leasesIn(operation).length === 0) return undefined;
  const isUser = holder.rules.some((rule) => 'ownKeysOnly' in rule);
  return isUser || !hasLeaseRule(holder.rules, 'write', 'leases') ? holder : undefined;
}

function holderOf(
  { roles, tokens, users }: AccessState,
  name: string,
): (LeaseUser & Pick<IssuedToken, 'expiry' | 'issuedRevision' | 'replaced'>) | undefined {
  if (!name.startsWith(USER_MARK)) return tokens.get(name);
  const user = users.get(name.slice(USER_MARK.length));
  return user && { issuedRevision: user.issuedRevision, rules: rulesOfUser(user, roles) };
}

/** Whether replicas propose this operation on their own, without a sender. */
function isOfReplica({ type }: Operation): boolean {
  return type === 'expire' || type === 'accessBegin' || type === 'firstRevision';
}

/** Whether the rules cover everything that the command reads and writes. */
export function mayDo(rules: Rules, command: Omit<Command, 'by'>): boolean {
  const { type } = command.operation;
  return type !== 'expire' && type !== 'accessBegin' && missingRule(rules, command) === undefined;
}

/** The first rule that a client's command needs beyond `rules`, if any. */
export function missingRule(
  rules: Rules,
  { fence, operation }: Omit<Command, 'by'>,
): Rule | undefined {
  if (fence !== undefined && !mayReadLock(rules, fence.name))
    return { allow: 'read', locks: fence.name };
  switch (operation.type) {
    case 'put':
    case 'delete':
    case 'increment':
      return missingForChange(rules, operation);
    case 'deleteRange':
      return missingForPrefix(rules, operation.prefix);
    case 'transaction':
      return missingForTransaction(rules, operation);
    case 'compact':
    case 'recordBackup':
      return mayWriteCluster(rules) ? undefined : { allow: 'write', cluster: true };
    case 'firstRevision':
    case 'expire':
    case 'accessBegin':
      return undefined;
    case 'leaseGrant':
    case 'leaseRenew':
    case 'leaseRevoke':
      return missingForLeases(rules);
    case 'lockAcquire':
    case 'lockLeave':
    case 'lockRenew':
    case 'lockRelease':
      return mayUseLock(rules, operation.name)
        ? undefined
        : { allow: 'write', locks: operation.name };
    case 'accessSwitch':
    case 'tokenCreate':
    case 'tokenChange':
    case 'tokenRenew':
    case 'tokenDelete':
    case 'usersChange':
    case 'quotaSet':
    case 'quotaDelete':
      return mayWriteAccess(rules) ? undefined : { allow: 'write', access: true };
    default:
      return unreachable(operation);
  }
}

function missingForChange(
  rules: Rules,
  change: Put | Delete | Increment | Extract<Action, { type: 'put' | 'delete' | 'increment' }>,
): Rule | undefined {
  const reads =
    change.type === 'increment' ||
    change.prev === true ||
    ('condition' in change && change.condition !== undefined);
  if (!mayWriteKey(rules, change.key)) return { allow: 'write', keys: change.key };
  if (reads && !mayReadKey(rules, change.key)) return { allow: 'read', keys: change.key };
  const attaches = change.type === 'put' && change.lifetime?.type === 'lease';
  return attaches ? missingForLeases(rules) : undefined;
}

function missingForTransaction(
  rules: Rules,
  { guards, otherwise = [], whenMet }: Transaction,
): Rule | undefined {
  let missing: Rule | undefined;
  for (const guard of guards) missing ??= missingForRead(rules, guard);
  for (const action of whenMet) missing ??= missingForAction(rules, action);
  for (const action of otherwise) missing ??= missingForAction(rules, action);
  return missing;
}

function missingForAction(rules: Rules, action: Action): Rule | undefined {
  switch (action.type) {
    case 'put':
    case 'delete':
    case 'increment':
      return missingForChange(rules, action);
    case 'deletePrefix':
      return missingForPrefix(rules, action.prefix);
    case 'deleteKeys': {
      const range = { start: action.start, end: action.end };
      if (!mayWriteRange(rules, range)) return { allow: 'write', range };
      return action.prev === true ? missingForList(rules, range) : undefined;
    }
    case 'transaction':
      return missingForTransaction(rules, action);
    case 'get':
      return missingForRead(rules, action);
    case 'list':
      return missingForList(rules, { start: action.start, end: action.end });
    default:
      return unreachable(action);
  }
}

function missingForRead(rules: Rules, { end, key }: Pick<Guard, 'end' | 'key'>): Rule | undefined {
  if (end !== undefined) return missingForList(rules, { start: key, end });
  return mayReadKey(rules, key) ? undefined : { allow: 'read', keys: key };
}

function missingForList(rules: Rules, range: KeyRange): Rule | undefined {
  return mayReadRange(rules, range) === 'all' ? undefined : { allow: 'read', range };
}

function missingForPrefix(rules: Rules, prefix: Key): Rule | undefined {
  return mayWritePrefix(rules, prefix) ? undefined : { allow: 'write', keys: prefix };
}

function missingForLeases(rules: Rules): Rule | undefined {
  return mayUseLeases(rules) ? undefined : { allow: 'write', ownLeases: true };
}
