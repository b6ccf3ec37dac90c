/** Parses and displays command-line keys, both text and binary. */
import { isObject } from '../../client/json.ts';
import { fromBase64 } from '../../client/bytes.ts';
import type { Key } from '../../client/names.ts';
import { UsageError } from '../../process/exit-status.ts';

export interface KeyOptions {
  /** Whether key arguments are base64url-encoded. */
  readonly key64?: boolean;
}

const BASE64URL = /^[\w-]+$/;

export function keyArgument(text: string | undefined, { key64 = false }: KeyOptions): Key {
  if (text === undefined || text === '') throw new UsageError('the key is missing');
  if (key64) {
    if (BASE64URL.test(text)) return fromBase64(text);
    throw new UsageError(`--key64: "${text}" is not base64url`);
  }
  return text;
}

export interface PrefixOptions extends KeyOptions {
  readonly all?: boolean;
}

/** An empty argument is refused, because it often comes from a variable that is not set. */
export function prefixArgument(text: string | undefined, options: PrefixOptions): Key {
  if (Boolean(text) === (options.all === true))
    throw new UsageError('give either a PREFIX, or --all for the whole store');
  return text ? keyArgument(text, options) : '';
}

/** The arguments that name a key on the command line: its text, or `--key64 BASE64URL`. */
export function keyWords(text: string, { key64 = false }: KeyOptions): readonly string[] {
  return key64 ? ['--key64', text] : [text];
}

/** Formats a key from the API's JSON for display. */
export function shownKey(json: unknown): string {
  if (!isObject(json)) return String(json);
  const { key, key64 } = json;
  return typeof key64 === 'string' ? `key64:${key64}` : String(key);
}
