/**
 * The entity tags of tokens, users and quotas, which a condition names in place of a key's revision.
 * A tag is a hash of what an admin decides, so it needs no field on disk. A record's revision would
 * not do: that of a quota changes with every write that it counts.
 *
 * Tags are in the log, so the way they are computed never changes.
 */
import type { ApplyContext, Applying, View } from '../apply-context.ts';
import { type ByteSink, written } from '../bytes.ts';
import { writeLimits } from '../quotas/quota-records.ts';
import { isQuotaOperation, type QuotaLimits, type QuotaOperation } from '../quotas/quota.ts';
import { loaded } from '../used-values.ts';
import { writeRules } from './access-codec.ts';
import type { AccessOperation } from './access-operations.ts';
import { decodeToken, type IssuedToken, tokenKey } from './access-records.ts';
import { type Rates, writeRates } from './rates.ts';
import { userIn, userKey } from './user-records.ts';
import type { User } from './users.ts';

type TaggedToken = Rates & Pick<IssuedToken, 'issuedRevision' | 'rules'>;

/** A renewal changes the tag, and a later token of the same name has another. */
export function tagOfToken(token: TaggedToken): number {
  return hashOf((sink) => {
    sink.writeCount(token.issuedRevision);
    writeRates(sink, token);
    writeRules(sink, token.rules);
  });
}

/** Covers the rates only. Passwords and roles are managed on the etcd port, which has no tags. */
export function tagOfUser(user: Rates & Pick<User, 'createdRevision'>): number {
  return hashOf((sink) => {
    sink.writeCount(user.createdRevision ?? 0);
    writeRates(sink, user);
  });
}

export function tagOfQuota(limits: QuotaLimits): number {
  return hashOf((sink) => writeLimits(sink, limits));
}

/** The present tag of the token, user or quota that the operation names, if that exists. */
export function* currentTag(
  view: View,
  operation: AccessOperation | QuotaOperation,
  { quotas }: ApplyContext,
): Applying<number | undefined> {
  if (isQuotaOperation(operation)) {
    const quota = quotas?.current.get(operation.prefix);
    return quota && tagOfQuota(quota);
  }
  if ('name' in operation) {
    yield* loaded(view, [tokenKey(operation.name)]);
    const item = view.item(tokenKey(operation.name));
    return item && tagOfToken(decodeToken(item.value));
  }
  if (operation.type !== 'usersChange' || !('user' in operation.change)) return undefined;
  yield* loaded(view, [userKey(operation.change.user)]);
  const user = userIn(view, operation.change.user);
  return user && tagOfUser(user);
}

/** The largest prime below 2^44, so that every step of `hashOf` is exact. */
const MODULUS = 17_592_186_044_399;

/**
 * A polynomial hash, above 0 like a revision. It need not resist an attacker: whoever can choose the
 * fields has every right already.
 */
function hashOf(write: (sink: ByteSink) => void): number {
  return 1 + written(write).reduce((hash, byte) => (hash * 257 + byte) % MODULUS, 1);
}
