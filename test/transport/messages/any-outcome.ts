/** Generates every outcome of a forwarded command. */
import * as fc from 'fast-check';
import { USERS_REFUSALS } from '../../../src/kv/access/users.ts';
import type {
  ActionResult,
  CommandAnswer,
  KeptAnswer,
  ListedItem,
} from '../../../src/kv/answer.ts';
import type { Item } from '../../../src/kv/item.ts';
import type { Lifetime } from '../../../src/kv/lifetime.ts';
import { QUOTA_UNITS } from '../../../src/kv/quotas/quota.ts';
import type { ForwardedOutcome } from '../../../src/transport/messages/messages.ts';
import { anyKey as key, anyPrefix } from '../../kv/samples.ts';
import { fields, optional, variants } from '../../support/complete-arbitraries.ts';
import { bytes, count, few, flag, hex128, positive, text } from './any-value.ts';

const item = fields<Item>({
  value: bytes,
  contentType: anyPrefix,
  createRevision: positive,
  revision: positive,
  version: positive,
  lifetime: optional(variants<Lifetime>({ lease: { lease: positive }, until: { untilMs: count } })),
});
const prev = optional(fc.option(item));
const items = few(fields<ListedItem>({ key, item: optional(item) }));
const written = { key, version: positive, created: flag };
const number = fc.maxSafeInteger();

function results(depth: number): fc.Arbitrary<readonly ActionResult[]> {
  if (depth === 0) return fc.constant([]);
  return few(
    variants<ActionResult>({
      put: { ...written, prev },
      deleted: { deleted: count, prev: optional(items) },
      transaction: { succeeded: flag, results: results(depth - 1) },
      got: { key, item: fc.option(item) },
      listed: { items, more: flag, count: optional(count) },
      incremented: { ...written, number },
    }),
  );
}

const revision = count;
const exceeded = { revision, max: count, actual: count };
const leased = { revision, lease: positive, ttlMs: positive };

const kept = variants<KeptAnswer>({
  put: { ...written, revision: positive, prev },
  deleted: { revision, deleted: count, prev },
  incremented: { ...written, revision: positive, number },
  transaction: { revision, succeeded: flag, results: results(2) },
  absent: { revision },
  conditionFailed: { revision, current: optional(positive) },
  guardsFailed: { revision, failed: few(count) },
  notANumber: { revision, action: optional(count) },
  wrongType: { revision, key, action: optional(count) },
  tooManyKeys: exceeded,
  resultTooLarge: exceeded,
  tooManyScanned: exceeded,
  keyAbsent: { revision, action: count },
  leaseExists: { revision },
  compacted: { revision, compacted: count },
  alreadyCompacted: { revision, compacted: count },
  futureRevision: { revision },
  hasRevision: { revision },
  leaseGranted: leased,
  leaseRenewed: leased,
  leaseRevoked: { revision, deleted: count },
  leaseGone: { revision, action: optional(count) },
  lockHeld: { ...leased, fence: positive },
  lockQueued: { revision, waiter: hex128 },
  lockBusy: { revision, freeInMs: count },
  lockLeft: { revision },
  tooManyWaiters: { revision },
  tooManyLeases: { revision },
  staleFence: { revision, current: optional(positive) },
  expired: { revision, deleted: count },
  accessChanged: { revision },
  tokenExists: { revision },
  tokenAbsent: { revision },
  tooManyTokens: { revision },
  forbidden: { revision },
  usersRefused: { revision, reason: fc.constantFrom(...USERS_REFUSALS) },
  quotaChanged: { revision },
  destinationAbsent: { revision },
  tooManyDestinations: { revision },
  quotaAbsent: { revision },
  tooManyQuotas: { revision },
  quotaExceeded: { ...exceeded, prefix: anyPrefix, unit: fc.constantFrom(...QUOTA_UNITS) },
});

const answer = fc.oneof(
  kept,
  kept.filter(({ type }) => type === 'transaction'),
  variants<Exclude<CommandAnswer, KeptAnswer>>({
    replayed: { revision, answer: kept, isCut: flag },
    onceMismatch: { revision },
    onceFull: { revision },
  }),
);

export const outcome = variants<ForwardedOutcome>({
  applied: { slot: positive, answer },
  notApplied: { reason: text },
  unknown: { reason: text },
});
