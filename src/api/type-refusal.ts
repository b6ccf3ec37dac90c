/** Words the refusal of a put to a typed key, for both ports. */
import type { Key } from '../kv/key.ts';

export const MISFIT =
  'is a typed key, and this value does not fit (a boolean takes true or false, a list takes JSON such as ["a", "b"], and none takes an empty value, .inf or .nan)';
const SHOWN_BYTES = 200;

export function typeRefusal(key: Key): string {
  const name = JSON.stringify(Buffer.from(key, 'latin1').toString('utf8', 0, SHOWN_BYTES));
  return `${name} ${MISFIT}`;
}
