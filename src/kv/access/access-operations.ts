/**
 * Operations on access control. They are ordered in the log like every other operation, so that all
 * replicas know the same tokens.
 *
 * Access control has three states: unset, on, and off.
 *
 * - `accessBegin`: a leader configured with an admin token turns it on, but only if it is unset.
 * - `accessSwitch`: an admin turns it on or off. The choice survives restarts and leader changes.
 *   If a new leader turned it back on automatically, clients without tokens would start failing
 *   after an election.
 *
 * Tokens are retained while access control is off.
 */
import type { Keeping } from './kept-fields.ts';
import type { Rates } from './rates.ts';
import type { Rules } from './rules.ts';
import type { TokenExtras } from './token-extras.ts';
import type { UsersChange } from './users.ts';

/** The sender of a command, as authenticated by the replica that received it. */
export interface Sender {
  /** The token's name, or `user:NAME` for a user. */
  readonly name: string;
  /**
   * The revision at which the token's secret was issued, so that a replaced secret can no longer
   * write. Absent for the admin.
   */
  readonly issuedRevision?: number;
  /** The subject of the sender's JWT in UTF-8, as a byte string. */
  readonly subject?: string;
}

interface AccessBegin {
  readonly type: 'accessBegin';
}

interface AccessSwitch {
  readonly type: 'accessSwitch';
  readonly isOn: boolean;
}

/** A named token's rules and rate limits, which can change without a new secret. */
interface Grant extends Rates {
  readonly name: string;
  readonly rules: Rules;
}

/** A declared token replaces a declared one of its name, and keeps that one's leases. */
export interface TokenCreate extends Grant, TokenExtras {
  readonly type: 'tokenCreate';
  readonly hash: string;
  /** Absent if the token never expires. */
  readonly ttlMs?: number | undefined;
}

interface TokenChange extends Grant, Keeping {
  readonly type: 'tokenChange';
}

/** Replaces the token's secret. */
export interface TokenRenew {
  readonly type: 'tokenRenew';
  readonly name: string;
  readonly hash: string;
  /** The TTL of the new secret. If absent, it is that of the old one. */
  readonly ttlMs?: number | undefined;
  /** How long older secrets stay valid at most. If absent, they are revoked. */
  readonly overlapMs?: number | undefined;
}

interface TokenDelete {
  readonly type: 'tokenDelete';
  readonly name: string;
}

/** Changes etcd users or roles. */
interface ChangeUsers {
  readonly type: 'usersChange';
  readonly change: UsersChange;
}

export type AccessOperation =
  | AccessBegin
  | AccessSwitch
  | TokenCreate
  | TokenChange
  | TokenRenew
  | TokenDelete
  | ChangeUsers;

/** Whether the operation names a token's TTL or an overlap. */
export function setsExpiry(operation: AccessOperation): boolean {
  if (operation.type === 'tokenCreate') return operation.ttlMs !== undefined;
  return operation.type === 'tokenRenew' && (operation.ttlMs ?? operation.overlapMs) !== undefined;
}

/** The fields that the operation leaves as they are, if it names any. */
export function keptBy(operation: AccessOperation): Keeping['keeps'] {
  const change = operation.type === 'usersChange' ? operation.change : operation;
  return 'keeps' in change ? change.keeps : undefined;
}

/** Token limits are not configurable: replicas with different limits would diverge. */
export const MAX_TOKENS = 4_096;
export const MAX_RULES = 100;
