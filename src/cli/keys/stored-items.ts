/** Compares the keys of an import with those in the store. */
import type { Item } from '../../client/item.ts';
import { isObject, type JsonObject } from '../../client/json.ts';
import { ifPartial } from '../../client/readable-part.ts';
import { type KeyRange, KV } from '../../client/routes/kv.ts';
import { codeOf, type Session } from '../session.ts';
import type { ImportedKey } from './import-file.ts';

/** Reads keys that need not be near each other, in as few transactions as their values allow. */
export async function storedItems(
  session: Session,
  keys64: readonly string[],
): Promise<readonly (Item | undefined)[]> {
  const keys = keys64.map((key) => Buffer.from(key, 'base64url'));
  const [first] = keys;
  if (keys.length === 1 && first)
    return [await session.read((client, call) => client.get(first, call))];
  try {
    const gets = keys.map((key) => ({ op: 'get', key }) as const);
    // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
    const transaction = { then: gets };
    const { results } = await session.read((client, call) => client.transaction(transaction, call));
    return results.map(({ item }) => item);
  } catch (error) {
    const code = codeOf(error);
    if (code !== 'result_too_large' && code !== 'answer_lost') throw error;
    const half = Math.ceil(keys64.length / 2);
    return [
      ...(await storedItems(session, keys64.slice(0, half))),
      ...(await storedItems(session, keys64.slice(half))),
    ];
  }
}

/**
 * Guards that hold only if none of the keys exists. In an export, which is sorted, a batch of new
 * keys mostly spans an empty range, and then one guard stands for all but the last key.
 */
export async function absenceGuards(
  session: Session,
  keys64: readonly string[],
): Promise<readonly JsonObject[]> {
  const keys = keys64.map((key) => Buffer.from(key, 'base64url'));
  const start = keys.reduce((least, key) => (key.compare(least) < 0 ? key : least));
  const end = keys.reduce((most, key) => (key.compare(most) > 0 ? key : most));
  if (start === end || !(await isEmpty(session, { start, end }))) return keys64.map(absent);
  const end64 = end.toString('base64url');
  return [{ start64: start.toString('base64url'), end64, exists: false }, absent(end64)];
}

function absent(key64: string): JsonObject {
  return { key64, revision: 0 };
}

/** False also if the token may not read the whole range, which a guard would need. */
async function isEmpty(session: Session, range: KeyRange): Promise<boolean> {
  let isPartial = false;
  const { count } = await session.read((client, call) =>
    client.send(ifPartial(KV.count(range, call), () => (isPartial = true))),
  );
  return count === 0 && !isPartial;
}

export function isUnchanged({ place: { json }, put }: ImportedKey, item: Item): boolean {
  // An export has the time that was left, so a key that expires is the same only in the same write.
  const isSameWrite = isObject(json) && Number(json['revision']) === item.revision;
  const keepsEnd = put.ttl === undefined || item.lease !== undefined;
  return (
    (keepsEnd || (isSameWrite && item.ttlMs !== undefined)) &&
    (put.contentType ?? item.contentType) === item.contentType &&
    Buffer.from(put.value, put.encoding).equals(item.bytes)
  );
}
