/** The content type that a put leaves, as the manual describes it. */
import type { Item } from '../../../../../src/kv/item.ts';

type Content = Pick<Item, 'contentType' | 'value'>;

const DEFAULTS = new Set([
  'text/plain',
  'application/octet-stream',
  'application/json',
  'application/x-www-form-urlencoded',
]);

export function typeAfter(before: Content | undefined, put: Content, keepsTypes: boolean): string {
  if (!keepsTypes || before?.contentType.startsWith('application/vnd.synod.') !== true)
    return put.contentType;
  const text = new TextDecoder().decode(put.value).trim();
  const fits = text.startsWith('[') || /^[a-z ]*$/i.test(text) || Number.isFinite(Number(text));
  return fits && DEFAULTS.has(put.contentType) ? before.contentType : put.contentType;
}
