/**
 * Building blocks for the zod schemas of peer messages. They are as strict as the hand-written
 * checks in json-checks.ts, which messages on the write path use instead.
 */
import { z } from 'zod';
import { isClientUrl, isPeerUrl, MAX_URL_CHARS } from '../../config/member-url.ts';
import { FIRST_LEVEL, NEWEST_LEVEL } from '../../paxos/cluster-level.ts';
import { MAX_MEMBERS, type Membership, membershipProblem } from '../../paxos/membership.ts';
import { MAX_REASON_CHARS, MAX_REPLICA_ID, MAX_VERSION_CHARS } from '../limits.ts';
import { bytes, refuse } from './json-checks.ts';

/** Validates a value against a zod schema. Throws `Malformed` if it does not match. */
export function parseWith<T>(schema: z.ZodType<T>, value: unknown): T {
  const parsed = schema.safeParse(value);
  return parsed.success ? parsed.data : refuse(parsed.error.issues[0]?.message ?? 'invalid');
}

/** Wraps a hand-written check from the write path as a zod schema, so it is defined only once. */
export function checkedBy<T>(check: (value: unknown) => T): z.ZodType<T> {
  // Keep `undefined` from `check`, which would throw: zod validates absent optional fields too.
  return z.custom<unknown>((value) => value !== undefined).transform(check);
}

/** Schema for an integer in a range. Rejects -0, which zod would accept. */
export function integerIn(min: number, max = Number.MAX_SAFE_INTEGER) {
  const schema = z.int().min(min).max(max);
  return min > 0 ? schema : schema.refine((value) => !Object.is(value, -0));
}

/** Limits a string in UTF-16 units, as senders do when truncating. zod would count code points. */
function stringUpTo(maxChars: number) {
  return z.string().refine((value) => value.length <= maxChars, { abort: true });
}

/** Schema for a list that checks the length first. zod's `max` would check every item first. */
export function listOf<T>(item: z.ZodType<T>, max: number): z.ZodType<readonly T[]> {
  return z
    .custom<unknown>((value) => Array.isArray(value) && value.length <= max)
    .pipe(z.array(item));
}

export function bytesUpTo(maxBytes: number): z.ZodType<Uint8Array> {
  return checkedBy((value) => bytes(value, maxBytes));
}

/** Schema for one variant of a union. Unknown fields are rejected. */
export function variant<const Type extends string, Shape extends z.ZodRawShape>(
  type: Type,
  shape: Shape,
) {
  return z.strictObject({ type: z.literal(type), ...shape });
}

export const COUNT = integerIn(0);
export const POSITIVE = integerIn(1);
export const REPLICA_ID = integerIn(1, MAX_REPLICA_ID);
/** Schema for a hex identifier: an incarnation, a cluster id, a hash or a nonce. */
export const HEX_128 = z.string().regex(/^[0-9a-f]{32}$/);
export const HEX_128_OR_EMPTY = HEX_128.or(z.literal(''));
export const REASON = stringUpTo(MAX_REASON_CHARS);
export const VERSION = stringUpTo(MAX_VERSION_CHARS);
export const CAPACITY_LEVEL = z.enum(['ok', 'low', 'full']);
export const CLIENT_URL = stringUpTo(MAX_URL_CHARS).refine(isClientUrl);
export const ADDRESS = z.strictObject({
  peerUrl: stringUpTo(MAX_URL_CHARS).refine(isPeerUrl),
  clientUrl: CLIENT_URL,
});
/** A cluster level on the wire. The first level is implicit and never sent. */
export const LEVEL = integerIn(FIRST_LEVEL + 1, NEWEST_LEVEL);
export const QUORUMS = z.strictObject({
  phase1: integerIn(1, MAX_MEMBERS),
  phase2: integerIn(1, MAX_MEMBERS),
});

const MEMBER = z.strictObject({
  id: REPLICA_ID,
  incarnation: HEX_128,
  role: z.enum(['voter', 'nonVoting', 'joining']),
  ...ADDRESS.shape,
  replaces: REPLICA_ID.exactOptional(),
  readLeaseMs: POSITIVE.exactOptional(),
  priority: POSITIVE.exactOptional(),
});

export const MEMBERSHIP_RECORD: z.ZodType<Membership> = z
  .strictObject({
    clusterId: HEX_128,
    epoch: POSITIVE,
    members: listOf(MEMBER, MAX_MEMBERS),
    quorums: QUORUMS,
    intendedQuorums: z
      .strictObject({ voters: integerIn(1, MAX_MEMBERS), ...QUORUMS.shape })
      .exactOptional(),
    level: LEVEL.exactOptional(),
  })
  .pipe(z.custom<Membership>().refine((membership) => membershipProblem(membership) === undefined));
