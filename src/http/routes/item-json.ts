/** Items as JSON. */
import { isUtf8 } from 'node:buffer';
import type { ListedItem } from '../../kv/answer.ts';
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { jsonKey, jsonKeyMember } from '../request/key-encoding.ts';
import { jsonLifetimeMembers, type TtlOf } from '../request/lifetime.ts';
import { type Texts, withCommas } from './json-texts.ts';

export function jsonItem(key: Key, item: Item, ttl: TtlOf): string {
  return (
    `{${jsonKeyMember(key)},${jsonValueMembers(item.value)},` +
    `"contentType":${JSON.stringify(item.contentType)},"createRevision":${item.createRevision},` +
    `"revision":${item.revision},"version":${item.version}${jsonLifetimeMembers(item, ttl)}}`
  );
}

/** An array of items, or of their keys alone. */
export function jsonListed(listed: readonly ListedItem[], ttl: TtlOf): Texts {
  const texts = withCommas(listed, ({ item, key }) =>
    item === undefined ? jsonKey(key) : jsonItem(key, item, ttl),
  );
  return ['[', texts, ']'];
}

/** `,"prev":...`, or an empty string if the client did not ask for it. */
export function jsonPrevMember(key: Key, prev: Item | null | undefined, ttl: TtlOf): string {
  if (prev === undefined) return '';
  return `,"prev":${prev === null ? 'null' : jsonItem(key, prev, ttl)}`;
}

export function jsonValueMembers(value: Uint8Array): string {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  if (isUtf8(bytes)) return `"value":${JSON.stringify(bytes.toString('utf8'))},"encoding":"utf8"`;
  return `"value":"${bytes.toString('base64')}","encoding":"base64"`;
}
