/** An entry of a list with `preview`: an item with only the start of its value. */
import type { Selected } from '../../kv/list-selection.ts';
import type { HttpContext } from '../context.ts';
import { jsonAfterValue, jsonValueFields } from '../keys/item-json.ts';
import { jsonKeyField } from '../request/key-encoding.ts';

export const PREVIEW_BYTES = 128;
/** A UTF-8 character has up to this many bytes after its first, each of the form `10xxxxxx`. */
const CONTINUATION_BYTES = 3;

export function jsonPreview({ item, key }: Selected, { replica, ttlOf }: HttpContext): string {
  const { revision, value } = item;
  const wallMs = replica.store?.timeline.wallMsOf(revision);
  const time = wallMs === undefined ? '' : `,"time":"${new Date(wallMs).toISOString()}"`;
  const fields = `${jsonValueFields(startOf(value))},"size":${value.length}${time}`;
  return `{${jsonKeyField(key)},${fields}${jsonAfterValue(item, ttlOf)}`;
}

/** Cuts a value between two characters, so that text stays valid UTF-8. */
function startOf(value: Uint8Array): Uint8Array {
  let end = PREVIEW_BYTES;
  while (end > PREVIEW_BYTES - CONTINUATION_BYTES && (value[end] ?? 0) >> 6 === 0b10) end -= 1;
  return value.subarray(0, end);
}
