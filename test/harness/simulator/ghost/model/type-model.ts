/** The content type that a put leaves, as the manual describes it. */
import type { Item } from '../../../../../src/kv/item.ts';

type Content = Pick<Item, 'contentType' | 'value'>;

const DEFAULTS = new Set([
  'text/plain',
  'application/octet-stream',
  'application/json',
  'application/x-www-form-urlencoded',
]);

export interface TypeRules {
  readonly keepsTypes?: boolean;
  readonly checksBooleans?: boolean;
}

const WORDS = new Set(['true', 'false', 'yes', 'no', 'on', 'off']);

/** `undefined` if the put is refused. */
export function typeAfter(
  before: Content | undefined,
  put: Content,
  rules: TypeRules,
): string | undefined {
  const type = keptType(before, put, rules.keepsTypes === true);
  const isPlain = rules.keepsTypes === true && DEFAULTS.has(put.contentType);
  const meant = isPlain ? before?.contentType : put.contentType;
  if (rules.checksBooleans !== true || meant !== 'application/vnd.synod.boolean') return type;
  return WORDS.has(new TextDecoder().decode(put.value).trim().toLowerCase()) ? type : undefined;
}

function keptType(before: Content | undefined, put: Content, keepsTypes: boolean): string {
  if (!keepsTypes || before?.contentType.startsWith('application/vnd.synod.') !== true)
    return put.contentType;
  const text = new TextDecoder().decode(put.value).trim();
  const fits = text.startsWith('[') || /^[a-z ]*$/i.test(text) || Number.isFinite(Number(text));
  return fits && DEFAULTS.has(put.contentType) ? before.contentType : put.contentType;
}
