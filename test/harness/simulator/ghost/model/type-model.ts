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
  readonly checksTypes?: boolean;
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
  if (
    rules.checksTypes === true &&
    rules.keepsTypes === true &&
    type === 'application/vnd.synod.literal'
  )
    return isClear(new TextDecoder().decode(put.value).trim()) ? type : undefined;
  if (rules.checksTypes !== true || meant !== 'application/vnd.synod.boolean') return type;
  return WORDS.has(new TextDecoder().decode(put.value).trim().toLowerCase()) ? type : undefined;
}

function isClear(text: string): boolean {
  if (!text.startsWith('[')) return text !== '' && text !== '.inf';
  try {
    return Array.isArray(JSON.parse(text));
  } catch {
    return false;
  }
}

function keptType(before: Content | undefined, put: Content, keepsTypes: boolean): string {
  if (!keepsTypes || before?.contentType.startsWith('application/vnd.synod.') !== true)
    return put.contentType;
  const text = new TextDecoder().decode(put.value).trim();
  const fits =
    text.startsWith('[') || /^(?:[a-z ]*|\.inf)$/i.test(text) || Number.isFinite(Number(text));
  return fits && DEFAULTS.has(put.contentType) ? before.contentType : put.contentType;
}
