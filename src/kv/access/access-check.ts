/**
 * Whether a command may take effect. The port of a replica has checked its sender already, but the
 * token may have been revoked since, and the command may come from a replica that did not know of
 * it. So this is decided again when the command is applied, in the order of the log: a write that
 * comes after the revocation of its token has no effect.
 */
import type { ClientCommand, Operation } from '../operation.ts';
import type { Action, Guard, Transaction } from '../transactions/transaction.ts';
import type { RequestedLifetime } from '../lifetime.ts';
import { unreachable } from '../unreachable.ts';
import type { AccessState } from './access-records.ts';
import {
  ADMIN,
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
  type Rules,
} from './rules.ts';

type Command = Pick<ClientCommand, 'operation' | 'fence' | 'by'>;

/** Called for every command. Without access control, commands have no sender. */
export function isForbidden(access: AccessState, command: Command): boolean {
  const { by } = command;
  if (by === undefined) return access.isOn === true && !isOfReplica(command.operation);
  if (by.name === ADMIN) return false;
  const token = access.tokens.get(by.name);
  const isCurrent = token !== undefined && token.issuedRevision === by.issuedRevision;
  return !isCurrent || !mayDo(token.rules, command);
}

/** Replicas order these by themselves. */
function isOfReplica({ type }: Operation): boolean {
  return type === 'expire' || type === 'accessBegin' || type === 'firstRevision';
}

/** Whether the rules cover everything that the command reads and writes. */
export function mayDo(
  rules: Rules,
  { fence, operation }: Pick<Command, 'operation' | 'fence'>,
): boolean {
  if (fence !== undefined && !mayReadLock(rules, fence.name)) return false;
  switch (operation.type) {
    case 'put':
      return mayPut(rules, operation);
    case 'delete':
    case 'increment':
      return mayWriteKey(rules, operation.key);
    case 'deleteRange':
      return mayWritePrefix(rules, operation.prefix);
    case 'transaction':
      return mayTransact(rules, operation);
    case 'compact':
      return mayWriteCluster(rules);
    case 'firstRevision':
      return true;
    case 'leaseGrant':
    case 'leaseRenew':
    case 'leaseRevoke':
      return mayUseLeases(rules);
    case 'lockAcquire':
    case 'lockLeave':
    case 'lockRenew':
    case 'lockRelease':
      return mayUseLock(rules, operation.name);
    case 'expire':
    case 'accessBegin':
      return false;
    case 'accessSwitch':
    case 'tokenCreate':
    case 'tokenChange':
    case 'tokenRenew':
    case 'tokenDelete':
      return mayWriteAccess(rules);
    default:
      return unreachable(operation);
  }
}

/** A key that belongs to a lease is deleted with it. */
function mayPut(
  rules: Rules,
  { key, lifetime }: { readonly key: string; readonly lifetime?: RequestedLifetime | undefined },
): boolean {
  return mayWriteKey(rules, key) && (lifetime?.type !== 'lease' || mayUseLeases(rules));
}

function mayTransact(rules: Rules, { guards, otherwise = [], whenMet }: Transaction): boolean {
  return (
    guards.every((guard) => mayGuard(rules, guard)) &&
    whenMet.every((action) => mayAct(rules, action)) &&
    otherwise.every((action) => mayAct(rules, action))
  );
}

function mayGuard(rules: Rules, { end, key }: Guard): boolean {
  if (end === undefined) return mayReadKey(rules, key);
  return mayReadRange(rules, { start: key, end }) === 'all';
}

function mayAct(rules: Rules, action: Action): boolean {
  switch (action.type) {
    case 'put':
      return mayPut(rules, action);
    case 'delete':
    case 'increment':
      return mayWriteKey(rules, action.key);
    case 'deletePrefix':
      return mayWritePrefix(rules, action.prefix);
    case 'deleteKeys':
      return mayWriteRange(rules, { start: action.start, end: action.end });
    case 'transaction':
      return mayTransact(rules, action);
    case 'get':
      return mayReadKey(rules, action.key);
    case 'list':
      return mayReadRange(rules, { start: action.start, end: action.end }) === 'all';
    default:
      return unreachable(action);
  }
}
