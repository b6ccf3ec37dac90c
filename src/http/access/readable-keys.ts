/** Reads of several keys leave out those that the caller may not read. */
import { mayReadRange } from '../../kv/access/rules.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import type { HttpExchange } from '../exchange.ts';
import { forbidden } from './refusals.ts';

/** Refuses a request about keys of which the caller may read none. */
export function refusesRange(exchange: HttpExchange, range: KeyRange): boolean {
  const { caller } = exchange;
  if (caller === undefined || mayReadRange(caller.rules, range) !== 'none') return false;
  exchange.refuse(forbidden());
  return true;
}
