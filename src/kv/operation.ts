/** The operations that clients can request. See command-codec.ts for their encoding in the log. */
import { isAccessOperation } from './access/access-codec.ts';
import type { AccessOperation, Sender } from './access/access-operations.ts';
import type { CommandId } from './command-id.ts';
import type { IdempotencyKey } from './idempotency.ts';
import type { Key } from './key.ts';
import type { RecordBackup } from './last-backup.ts';
import type { Fence, LeaseOperation } from './leases/lease-operations.ts';
import type { RequestedLifetime } from './lifetime.ts';
import { isQuotaOperation, type QuotaOperation } from './quotas/quota.ts';
import type { Compact, FirstRevision } from './revisions.ts';
import { type Action, hasAction, type Transaction } from './transactions/transaction.ts';
import { unreachable } from '../runtime/assert.ts';

/** `'*'` matches any revision, so it means that the key exists. */
export type Revisions = '*' | readonly number[];

/**
 * Conditions on the key's revision (RFC 9110, 13.1.1 and 13.1.2). If both are given, both must
 * hold.
 */
export interface Condition {
  /** Requires that the key exists and has one of these revisions. */
  readonly ifMatch?: Revisions;
  /** Requires that the key is absent or has none of these revisions. */
  readonly ifNoneMatch?: Revisions;
}

export interface Put {
  readonly type: 'put';
  readonly key: Key;
  readonly value: Uint8Array;
  readonly contentType: string;
  /** Stores the content type even over that of a literal (literal-types.ts). */
  readonly exactType?: true;
  /** The key's lease or TTL. Absent if the key lives until it is deleted. */
  readonly lifetime?: RequestedLifetime | undefined;
  readonly condition?: Condition;
  /** Whether the result should include the key's previous item. */
  readonly prev: boolean;
}

export interface Delete {
  readonly type: 'delete';
  readonly key: Key;
  readonly condition?: Condition;
  readonly prev: boolean;
}

/** Deletes all keys with this prefix. The empty prefix matches all keys. */
export interface DeleteRange {
  readonly type: 'deleteRange';
  readonly prefix: Key;
}

/** Adds to the number in the key's value. An absent key counts as 0. */
export interface Increment {
  readonly type: 'increment';
  readonly key: Key;
  readonly by: number;
  readonly condition?: Condition;
}

/**
 * A change of access control or of a quota. Its condition is on the token, user or quota that it
 * names, and lists tags (access/grant-tags.ts) in place of revisions.
 */
export type AdminOperation = (AccessOperation | QuotaOperation) & {
  readonly condition?: Condition;
};

export type Operation =
  | Put
  | Delete
  | DeleteRange
  | Increment
  | Transaction
  | Compact
  | FirstRevision
  | RecordBackup
  | LeaseOperation
  | AdminOperation;

export function isAdminOperation(operation: Operation): operation is AdminOperation {
  return isAccessOperation(operation) || isQuotaOperation(operation);
}

/** Whether the operation may add data. Such operations are refused while disks are full. */
export function grows(operation: Operation): boolean {
  return writesKey(operation, () => true);
}

/** Whether the operation may put or increment a key that matches the predicate `test`. */
export function writesKey(operation: Operation, test: (key: Key) => boolean): boolean {
  switch (operation.type) {
    case 'put':
    case 'increment':
      return test(operation.key);
    case 'delete':
    case 'deleteRange':
    case 'compact':
    case 'firstRevision':
    case 'recordBackup':
    case 'quotaSet':
    case 'quotaDelete':
    case 'leaseGrant':
    case 'leaseRenew':
    case 'leaseRevoke':
    case 'lockAcquire':
    case 'lockLeave':
    case 'lockRenew':
    case 'lockRelease':
    case 'expire':
    case 'accessBegin':
    case 'accessSwitch':
    case 'tokenCreate':
    case 'tokenChange':
    case 'tokenRenew':
    case 'tokenDelete':
    case 'usersChange':
      return false;
    case 'transaction':
      return hasAction(
        operation,
        (action) => (action.type === 'put' || action.type === 'increment') && test(action.key),
      );
    default:
      return unreachable(operation);
  }
}

export interface ClientCommand {
  readonly id: CommandId;
  readonly operation: Operation;
  /** The idempotency key of a request that the client may repeat. */
  readonly idempotency?: IdempotencyKey | undefined;
  /** A fencing token. If set, the command takes effect only while the token is current. */
  readonly fence?: Fence | undefined;
  /** The command's sender. Absent if access control is off, and in a leader's own commands. */
  readonly by?: Sender | undefined;
  /** Text that the history keeps with the command's revision: UTF-8, as a byte string. */
  readonly note?: string | undefined;
}

/**
 * Whether the command creates nothing that expires: no TTL, lease or lock wait, and no idempotency
 * key, whose stored response expires too.
 */
export function isTimeless({
  idempotency,
  operation,
}: Pick<ClientCommand, 'idempotency' | 'operation'>): boolean {
  if (idempotency !== undefined) return false;
  if (operation.type === 'transaction') return !hasAction(operation, hasTtl);
  return KEY_OPERATIONS.has(operation.type) && !hasTtl(operation);
}

const KEY_OPERATIONS: ReadonlySet<Operation['type']> = new Set([
  'put',
  'delete',
  'deleteRange',
  'increment',
]);

function hasTtl(write: Operation | Action): boolean {
  return write.type === 'put' && write.lifetime?.type === 'ttl';
}
