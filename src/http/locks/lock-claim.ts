/** Who holds a lock: the token that has asked for it, and the process that it has named. */
import { mayReadAccess, mayUseLock } from '../../kv/access/rules.ts';
import type { Key } from '../../kv/key.ts';
import { lockOf } from '../../kv/leases/lease-draft.ts';
import { type Lock, lockKey } from '../../kv/leases/lease-records.ts';
import type { HttpExchange } from '../exchange.ts';
import { authorJson, textOf } from '../keys/authors.ts';
import type { AuthorJson } from '../keys/schemas.ts';
import { Problem } from '../problem.ts';
import { isUtf8Bytes, percentDecode } from '../request/key-encoding.ts';
import { HOLDER_BYTES } from './schemas.ts';

/** How long a refusal waits for a lagging replica to learn who holds the lock. */
const LOOKUP_MS = 250;

/** The process goes into the log as the note of its command, so every level can decode it. */
export function parseProcess({ headers }: HttpExchange): string | undefined {
  if (headers.process === undefined) return undefined;
  const text = percentDecode(headers.process, false);
  if (text && text.length <= HOLDER_BYTES && isUtf8Bytes(text)) return text;
  const detail = `\`Synod-Process\` must be 1 to ${HOLDER_BYTES} bytes of UTF-8, percent-encoded`;
  throw new Problem('invalid_header', detail);
}

export function claimJson(
  { caller, context }: HttpExchange,
  name: Key,
  { claim }: Lock,
): { readonly author?: AuthorJson; readonly process?: string } {
  if (claim === undefined) return {};
  const { createdRevision, note } = claim;
  const token = context.replica.access().named.get(claim.name ?? '');
  const isRemoved = createdRevision !== undefined && createdRevision !== token?.createdRevision;
  const mayKnow = caller.has((rules) => mayReadAccess(rules) || mayUseLock(rules, name));
  const author = authorJson({ isExpiry: false, isRemoved, ...claim }, mayKnow);
  return { ...(author && { author }), ...(note && { process: textOf(note) }) };
}

/** Refuses a request for a lock. `lock_held` names the holder of `revision`, if it still holds. */
export function refuseWithHolder(
  exchange: HttpExchange,
  name: Key,
  problem: Problem,
  revision: number | undefined,
): void {
  if (problem.code !== 'lock_held' || revision === undefined)
    return exchange.refuse(problem, revision);
  const wanted = { keys: [lockKey(name)], minRevision: revision, deadlineMs: LOOKUP_MS };
  exchange.context.replica.read({ consistency: 'local', ...wanted }, (grant) =>
    exchange.attempt(() => {
      const lock = grant.type === 'granted' ? lockOf(grant.store, name) : undefined;
      const isSame = lock !== undefined && lock.fence <= revision;
      exchange.refuse(isSame ? problem.with(claimJson(exchange, name, lock)) : problem, revision);
    }),
  );
}
