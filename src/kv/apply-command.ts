/**
 * Applies a client's command to the store. Handles what surrounds the operation itself: idempotency
 * keys, fencing tokens, quotas, and the TTLs and leases of keys.
 */
import type { CommandAnswer } from './answer.ts';
import {
  type Applied,
  type ApplyContext,
  type Applying,
  type LifetimeChange,
  type Moment,
  type View,
  type Write,
} from './apply-context.ts';
import { applySteps, isOnOneKey, type KeyOperation } from './apply.ts';
import {
  expireResponses,
  isDecided,
  findKeptAnswer,
  keepAnswer,
  type IdempotencyLimits,
} from './idempotency.ts';
import { keepingElectedKey } from './leases/elected-key.ts';
import { isOpen } from './leases/lock-and-lease-grants.ts';
import { LeaseDraft, lockOf } from './leases/lease-draft.ts';
import type { EndLimits } from './leases/lease-end.ts';
import type { Fence } from './leases/lease-operations.ts';
import { leaseKey, lockKey } from './leases/lease-records.ts';
import type { ClientCommand } from './operation.ts';
import { runToEnd } from './pausable.ts';
import { charged } from './quotas/apply-quotas.ts';
import { loaded, readBefore, usedByLifetimeChange } from './used-values.ts';

export interface CommandLimits extends EndLimits {
  readonly idempotency: IdempotencyLimits;
}

interface CommandApplied extends Pick<Applied, 'timers'> {
  readonly writes: readonly Write[];
  /** Writes held back until the next revision (deferred-writes.ts). If set, `writes` is empty. */
  readonly deferred?: readonly Write[];
  readonly answer: CommandAnswer;
}

type Command = Pick<ClientCommand, 'operation' | 'idempotency' | 'fence'>;

export function applyCommand(
  view: View,
  command: Command,
  context: ApplyContext,
  limits: CommandLimits,
): CommandApplied {
  return runToEnd(commandSteps(view, command, context, limits));
}

/**
 * Fast path: returns the operation if it is on one key and has no idempotency key, fencing token,
 * TTL or lease. If the stored key has no TTL or lease either, `applyToKey` can replace
 * `applyCommand`, whose generators cost several times as much. Most commands qualify.
 */
export function plainOperation({
  fence,
  idempotency,
  operation,
}: Command): KeyOperation | undefined {
  if (idempotency !== undefined || fence !== undefined || !isOnOneKey(operation)) return undefined;
  return operation.type === 'put' && operation.lifetime !== undefined ? undefined : operation;
}

/** Like `applyCommand`, but can be paused. The view must not change until it has finished. */
export function* commandSteps(
  view: View,
  command: Command,
  context: ApplyContext,
  limits: CommandLimits,
): Applying<CommandApplied> {
  const { idempotency, operation } = command;
  if (operation.type === 'expire' && operation.responses)
    return yield* expireResponses(view, context);
  if (idempotency === undefined) return yield* fencedSteps(view, command, context, limits);
  const known = yield* knownAnswer(view, command, context);
  if (known !== undefined) return { writes: [], answer: known };
  const applied = yield* fencedSteps(view, command, context, limits);
  if (!isDecided(applied.answer)) return applied;
  return yield* keepAnswer(view, idempotency, applied, context, limits.idempotency);
}

/** Looks up the stored result of a retried command. Returns `undefined` if it must be applied. */
function* knownAnswer(
  view: View,
  { idempotency, operation }: Command,
  context: ApplyContext,
): Applying<CommandAnswer | undefined> {
  const answer = idempotency && (yield* findKeptAnswer(view, idempotency, context));
  if (answer?.type !== 'replayed') return answer;
  return (yield* isOpen(view, operation, answer.answer, context)) ? undefined : answer;
}

function* fencedSteps(
  view: View,
  { fence, operation }: Command,
  context: ApplyContext,
  limits: CommandLimits,
): Applying<Applied> {
  const refusal = fence && (yield* staleFence(view, fence, context));
  if (refusal !== undefined) return refusal;
  const { quotas, revision } = context;
  const wanted =
    fence && context.rules.electedKeys ? keepingElectedKey(view, fence.name, operation) : operation;
  let applied = yield* applySteps(view, wanted, context, limits);
  if (quotas !== undefined && quotas.current.size > 0) {
    applied = yield* charged(view, quotas, applied, revision);
  }
  const { lifetimes = [], released } = applied;
  if (lifetimes.length === 0 && (released?.size ?? 0) === 0) return applied;
  return yield* withLifetimes(view, applied, lifetimes, context);
}

/** The refusal if a fencing token is stale: its lock is free, or the holder has another token. */
export function* staleFence(
  view: View,
  { fence, name }: Fence,
  { revision }: Moment,
): Applying<Applied | undefined> {
  yield* loaded(view, [lockKey(name)]);
  const lock = lockOf(view, name);
  if (lock?.fence === fence) return undefined;
  const current = lock === undefined ? {} : { current: lock.fence };
  return { writes: [], answer: { type: 'staleFence', revision, ...current } };
}

function* withLifetimes(
  view: View,
  applied: Applied,
  lifetimes: readonly LifetimeChange[],
  context: ApplyContext,
): Applying<Applied> {
  const draft = new LeaseDraft(view, context);
  const released = [...(applied.released ?? [])];
  for (const [at, [lease, keys]] of released.entries()) {
    const read = readBefore(view, released, at, ([id]) => [leaseKey(id)]);
    if (read !== undefined) yield read;
    draft.countKeys(lease, -keys);
    yield 0;
  }
  for (const [at, { after, before, key }] of lifetimes.entries()) {
    const read = readBefore(view, lifetimes, at, usedByLifetimeChange);
    if (read !== undefined) yield read;
    draft.changeLifetime(key, before, after);
    yield 0;
  }
  return { ...applied, writes: [...applied.writes, ...(yield* draft.writes())] };
}
