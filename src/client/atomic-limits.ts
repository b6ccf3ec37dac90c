/** How much one revision can change, if each key has a guard and an action. */
import { bytesOf } from './bytes.ts';
import { type JsonObject, numberIn } from './json.ts';
import type { Call } from './routes/call.ts';
import { MAINTENANCE } from './routes/maintenance.ts';

export type Send = <Result>(call: Call<Result>) => Promise<Result>;

export interface AtomicLimits {
  readonly keys: number;
  /** For the sum of `changeBytes`. */
  readonly bytes: number;
  readonly valueBytes: number;
}

/** Room for a note in which every character is escaped. */
const NOTE_BYTES = 8192;

export async function atomicLimits(send: Send): Promise<AtomicLimits> {
  const limits = await send(MAINTENANCE.limits());
  return {
    keys: Math.floor(numberIn(limits, 'transactionParts') / 2),
    bytes: numberIn(limits, 'transactionBytes') - NOTE_BYTES,
    valueBytes: numberIn(limits, 'valueBytes'),
  };
}

/** The JSON that an action takes in a transaction, with a guard on any revision of its key. */
export function changeBytes(action: JsonObject): number {
  const guard = { key: action['key'], key64: action['key64'], revision: Number.MAX_SAFE_INTEGER };
  return bytesOf(JSON.stringify([guard, action])).length;
}
