/** Words the refusal of a put to a boolean key, for both ports. */
import type { Key } from '../kv/key.ts';

const SHOWN_BYTES = 200;

export function booleanRefusal(key: Key): string {
  const name = JSON.stringify(Buffer.from(key, 'latin1').toString('utf8', 0, SHOWN_BYTES));
  return `${name} is a boolean, and this value is neither true nor false`;
}
