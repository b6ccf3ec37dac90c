/** Maps the outcome of a read or a write to an HTTP response or a `Problem`. */
import { Problem, type ProblemCode, tooLarge } from '../problem.ts';
import type { NotDoneReason, UnknownReason, WriteOutcome } from '../../replica/outcomes.ts';
import type {
  AccessAnswer,
  CommandAnswer,
  Deleted,
  Incremented,
  LeaseAnswer,
  WrongType,
  PutDone,
  TransactionDone,
} from '../../kv/answer.ts';
import { typeRefusal } from '../../api/type-refusal.ts';
import { MAX_DELETED_KEYS } from '../../kv/apply-context.ts';
import { MAX_READ_BYTES } from '../../kv/transactions/read-budget.ts';
import { MEMORY_REFUSAL, RESPONSE_REFUSAL } from '../../replica/capacity/memory-pressure.ts';
import { hasCode, type Notice } from '../../notices/notice.ts';
import { unreachable } from '../../runtime/assert.ts';
import { destinationRefusal } from '../backups/refusals.ts';
import { noQuota, quotaExceeded, tooManyQuotas } from '../quotas/refusals.ts';

/** Error code and message for each reason why a request was definitely not applied. */
const NOT_DONE: Readonly<Record<NotDoneReason, readonly [ProblemCode, string]>> = {
  noLeader: [
    'no_leader',
    'this replica knows of no leader: too few replicas may be up or able to reach each other',
  ],
  overloaded: ['overloaded', 'too many requests are waiting at this replica: try again later'],
  deadline: ['deadline', 'the request timed out before it was started: try again'],
  removed: ['removed', 'this replica is no longer a member of its cluster: use another replica'],
  levelTooLow: [
    'level_too_low',
    'this needs a higher level of the cluster: upgrade every replica, then raise the level with ' +
      '"synod upgrade finish" or POST /v1/cluster/level',
  ],
  notReady: [
    'not_ready',
    'this replica is starting, catching up or waiting for its disk: use another replica, or see /readyz?verbose',
  ],
  closing: ['closing', 'this replica is shutting down: use another replica'],
  diskFull: [
    'disk_full',
    'too many replicas have a nearly full disk: delete keys to make room (deletes still work; ' +
      '`synod del` deletes a range in batches if it is too large for the space left)',
  ],
  memoryFull: ['memory_full', MEMORY_REFUSAL],
  responsesFull: ['idempotency_full', RESPONSE_REFUSAL],
};

/** Only a change of the members can be lost with its leader: writes are submitted again. */
type Unknown = UnknownReason | 'leaderLost' | 'steppedDown';

/** Error code and message for each reason why an outcome is unknown (status 504). */
const UNKNOWN: Readonly<Record<Unknown, readonly [ProblemCode, string]>> = {
  deadline: [
    'timed_out',
    'the write was proposed, but no quorum responded in time: it may still be applied',
  ],
  interrupted: [
    'interrupted',
    'this replica stopped, or replaced its state, before it had learned the result: the write may ' +
      'have been applied',
  ],
  leaderLost: [
    'leader_lost',
    'the request was sent to the leader, but no response came back: it may have been applied',
  ],
  steppedDown: [
    'stepped_down',
    'the leader proposed the change and then stepped down: the next leader may still apply it',
  ],
};

export function notDone(reason: NotDoneReason): Problem {
  const [code, detail] = NOT_DONE[reason];
  return new Problem(code, detail);
}

/** Says so if waiting may not help. Names no cluster or path, since the caller may have no token. */
export function withMissingData(
  problem: Problem,
  replica: { status(): { readonly reasonCodes: readonly Notice[] } },
): Problem {
  if (problem.code !== 'not_ready') return problem;
  const { reasonCodes } = replica.status();
  if (!reasonCodes.some((one) => hasCode(one, 'data_missing', 'awaiting_admission')))
    return problem;
  return problem.withDetail(
    'this replica has no data, and waits for its cluster: use another replica. If most have lost ' +
      'their data, mount their disks or restore a backup. /readyz?verbose says more',
  );
}

export function unknownOutcome(reason: Unknown): Problem {
  const [code, detail] = UNKNOWN[reason];
  return new Problem(code, detail);
}

type LeaseDone = Extract<
  LeaseAnswer,
  {
    readonly type:
      | 'leaseGranted'
      | 'leaseRenewed'
      | 'leaseRevoked'
      | 'lockHeld'
      | 'lockQueued'
      | 'lockLeft'
      | 'expired';
  }
>;

type AccessDone = AccessAnswer & { readonly type: 'accessChanged' };

interface RevisionDone {
  readonly type: 'compacted' | 'hasRevision' | 'quotaChanged';
  readonly revision: number;
}

export type Done =
  | PutDone
  | Deleted
  | Incremented
  | TransactionDone
  | LeaseDone
  | AccessDone
  | RevisionDone;

/** A write's result or error, with the store revision that it refers to. */
type WriteReply = Reply & { readonly replay?: Replay };

type Reply =
  | { readonly type: 'done'; readonly answer: Done }
  | { readonly type: 'refused'; readonly problem: Problem; readonly revision?: number };

/** Marks a replay of an earlier attempt's response. `revision` is the store's current one. */
export interface Replay {
  readonly revision: number;
  /** Whether the response was too large to store in full, so its replay lacks the read results. */
  readonly isCut: boolean;
}

/** Maps a write's outcome to a reply. */
export function replyOf(outcome: WriteOutcome): WriteReply {
  switch (outcome.type) {
    case 'applied':
      return replyOfAnswer(outcome.answer);
    case 'notApplied':
      return { type: 'refused', problem: notDone(outcome.reason) };
    case 'unknown':
      return { type: 'refused', problem: unknownOutcome(outcome.reason) };
    default:
      return unreachable(outcome);
  }
}

export function replyOfAnswer(answer: CommandAnswer): WriteReply {
  const { revision } = answer;
  switch (answer.type) {
    case 'replayed': {
      const { isCut } = answer;
      return { ...replyOfAnswer(answer.answer), replay: { revision, isCut } };
    }
    case 'onceMismatch': {
      const detail =
        'this `Idempotency-Key` was already used for a different request: use a new key for ' +
        'each write';
      return { type: 'refused', revision, problem: new Problem('idempotency_mismatch', detail) };
    }
    case 'onceFull': {
      const detail =
        'the cluster cannot store more responses for retries: try again later, or without ' +
        '`Idempotency-Key`';
      return { type: 'refused', revision, problem: new Problem('idempotency_full', detail) };
    }
    case 'put':
    case 'deleted':
    case 'incremented':
    case 'transaction':
    case 'leaseGranted':
    case 'leaseRenewed':
    case 'leaseRevoked':
    case 'lockHeld':
    case 'lockQueued':
    case 'lockLeft':
    case 'expired':
      return { type: 'done', answer };
    case 'accessChanged':
      return { type: 'done', answer: { ...answer, type: 'accessChanged' } };
    case 'compacted':
    case 'hasRevision':
    case 'quotaChanged':
      return { type: 'done', answer: { type: answer.type, revision } };
    case 'alreadyCompacted':
      return { type: 'refused', revision, problem: alreadyCompacted(answer.compacted) };
    case 'futureRevision':
      return { type: 'refused', revision, problem: futureRevision(revision) };
    case 'keyAbsent':
      return { type: 'refused', revision, problem: keyAbsent(answer.action) };
    case 'leaseExists': {
      const detail = 'there is a lease with this id: choose another `id`, or leave it out';
      return { type: 'refused', revision, problem: new Problem('lease_exists', detail) };
    }
    case 'tooManyScanned':
      return { type: 'refused', revision, problem: tooManyScanned(answer.max, answer.actual) };
    case 'forbidden': {
      const detail = 'the token lost the right to this write before it was applied';
      return { type: 'refused', revision, problem: new Problem('forbidden', detail) };
    }
    case 'tokenExists':
    case 'tokenAbsent':
    case 'tooManyTokens': {
      const [code, detail] = TOKEN_PROBLEMS[answer.type];
      return { type: 'refused', revision, problem: new Problem(code, detail) };
    }
    case 'quotaExceeded':
      return { type: 'refused', revision, problem: quotaExceeded(answer) };
    case 'quotaAbsent':
      return { type: 'refused', revision, problem: noQuota() };
    case 'tooManyQuotas':
      return { type: 'refused', revision, problem: tooManyQuotas() };
    case 'destinationAbsent':
    case 'tooManyDestinations':
      return { type: 'refused', revision, problem: destinationRefusal(answer.type) };
    case 'usersRefused':
      // This port only sets the rates of a user, which can fail for no other reason.
      return { type: 'refused', revision, problem: new Problem(...USER_NOT_FOUND) };
    case 'leaseGone':
      return { type: 'refused', revision, problem: leaseGone(answer.action) };
    case 'lockBusy':
      return { type: 'refused', revision, problem: lockBusy(answer.freeInMs) };
    case 'staleFence':
      return { type: 'refused', revision, problem: staleFence(answer.current) };
    case 'tooManyWaiters': {
      const detail = 'too many clients are waiting for this lock: try again later';
      return { type: 'refused', revision, problem: new Problem('lock_queue_full', detail) };
    }
    case 'tooManyLeases': {
      const detail = 'there are too many leases: try again after some have ended';
      return { type: 'refused', revision, problem: new Problem('too_many_leases', detail) };
    }
    case 'absent':
      return { type: 'refused', revision, problem: keyNotFound() };
    case 'conditionFailed':
      return { type: 'refused', revision, problem: conditionFailed(answer.current) };
    case 'guardsFailed':
      return { type: 'refused', revision, problem: guardsFailed(answer.failed) };
    case 'notANumber':
      return { type: 'refused', revision, problem: notANumber(answer.action) };
    case 'wrongType':
      return { type: 'refused', revision, problem: wrongType(answer) };
    case 'resultTooLarge': {
      const { actual, max } = answer;
      const problem = tooLarge('result_too_large', 'resultBytes', max, actual);
      return { type: 'refused', revision, problem };
    }
    case 'tooManyKeys': {
      const { actual, max } = answer;
      const limit = max === MAX_DELETED_KEYS ? 'deletedKeys' : 'changedKeys';
      const detail =
        `this would change ${actual} keys at once; at most ${max} are allowed (\`${limit}\`). ` +
        '`synod del` deletes a range of any size';
      const extra = { limit, max, actual };
      return {
        type: 'refused',
        revision,
        problem: new Problem('too_many_keys', detail, { extra }),
      };
    }
    default:
      return unreachable(answer);
  }
}

export const TOKEN_NOT_FOUND = ['token_not_found', 'there is no token with this name'] as const;
export const USER_NOT_FOUND = [
  'user_not_found',
  'there is no user with this name: "etcdctl user add" makes one',
] as const;

const TOKEN_PROBLEMS = {
  tokenExists: [
    'token_exists',
    "there is a token with this name: choose another name, or rotate that token's secret with " +
      'POST /v1/access/tokens/NAME/renew',
  ],
  tokenAbsent: TOKEN_NOT_FOUND,
  tooManyTokens: ['too_many_tokens', 'there are too many tokens: delete one first'],
} as const;

const MS_PER_S = 1000;

/** The error for a missing lease. In a transaction, `action` is the failed action's index. */
export function leaseGone(action?: number, headers: readonly string[] = []): Problem {
  const detail = 'there is no such lease: it has expired, was revoked, or never existed';
  const extra = action === undefined ? {} : { extra: { action } };
  return new Problem('lease_expired', detail, { ...extra, headers });
}

export function lockFree(headers: readonly string[]): Problem {
  return new Problem('lock_free', 'no client holds this lock', { headers });
}

/** The error for a held lock. `freeInMs` is the holder's remaining TTL, or 0 if unknown. */
export function lockBusy(freeInMs: number): Problem {
  const seconds = Math.max(1, Math.ceil(freeInMs / MS_PER_S));
  const headers = ['Retry-After', `${seconds}`];
  return new Problem('lock_held', 'another client holds this lock', { headers });
}

/** The error for a stale fencing token. `current` is the lock holder's token, if it is held. */
function staleFence(current: number | undefined): Problem {
  if (current === undefined)
    return new Problem('stale_fence', 'this fence is not current: no client holds the lock');
  return new Problem(
    'stale_fence',
    `this fence is not current: the fence of the lock is now ${current}`,
    {
      extra: { current },
    },
  );
}

function guardsFailed(failed: readonly number[]): Problem {
  const detail = `these guards do not hold: ${failed.map((at) => `\`if[${at}]\``).join(', ')}`;
  return new Problem('guards_failed', detail, { extra: { failed } });
}

function keyAbsent(action: number): Problem {
  const detail = 'a put has `keepValue` or `keepLifetime`, but its key does not exist';
  return new Problem('key_absent', detail, { extra: { action } });
}

function tooManyScanned(max: number, actual: number): Problem {
  const ofKeys = max === MAX_DELETED_KEYS ? 'deletedKeys' : 'scannedKeys';
  const limit = max === MAX_READ_BYTES ? 'readBytes' : ofKeys;
  const detail =
    max === MAX_READ_BYTES
      ? `the guards and ranges of the transaction would read more than ${max} bytes ` +
        '(`readBytes`): use smaller ranges, and guard on `revision` instead of `value`'
      : `the guards and lists of the transaction would scan more than ${max} keys ` +
        `(\`${limit}\`): use smaller ranges`;
  return new Problem('too_many_scanned', detail, { extra: { limit, max, actual } });
}

function alreadyCompacted(compactedRevision: number): Problem {
  const detail = `the history is already compacted up to revision ${compactedRevision}`;
  return new Problem('compacted', detail, { extra: { oldestRevision: compactedRevision } });
}

function notANumber(action: number | undefined): Problem {
  const detail = 'the value is not a whole number, or the sum would exceed 2^53';
  return new Problem('not_a_number', detail, action === undefined ? {} : { extra: { action } });
}

function wrongType({ action, key }: WrongType): Problem {
  const detail = `${typeRefusal(key)}: to make the key a string, send \`Prefer: exact-type\``;
  return new Problem('wrong_type', detail, action === undefined ? {} : { extra: { action } });
}

/** The 404 for a missing key. `headers` are added to the response. */
export function keyNotFound(headers: readonly string[] = []): Problem {
  return new Problem('key_not_found', 'there is no such key', { headers });
}

/** The error for a failed precondition. `current` is the key's revision, if the key exists. */
export function conditionFailed(
  current: number | undefined,
  headers: readonly string[] = [],
): Problem {
  if (current === undefined) {
    return new Problem('condition_failed', 'the condition does not hold: the key does not exist', {
      headers,
    });
  }
  return new Problem(
    'condition_failed',
    `the condition does not hold: the key is at revision ${current}`,
    {
      extra: { current },
      headers: ['ETag', entityTag(current), ...headers],
    },
  );
}

export function futureRevision(revision: number): Problem {
  return new Problem(
    'future_revision',
    `the store has not reached this revision yet: it is at revision ${revision}`,
  );
}

export function compacted(oldestRevision: number): Problem {
  const detail = `this revision is no longer kept: the oldest that can be read is ${oldestRevision}`;
  return new Problem('compacted', detail, { extra: { oldestRevision } });
}

export function entityTag(revision: number): string {
  return `"${revision}"`;
}
