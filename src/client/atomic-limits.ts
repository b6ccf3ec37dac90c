/** How much one revision can change, if each key has a guard and an action. */
import { bytesOf } from './bytes.ts';
import { SynodError } from './errors.ts';
import { type JsonObject, numberIn } from './json.ts';
import type { Call } from './routes/call.ts';
import { MAINTENANCE } from './routes/maintenance.ts';

export type Send = <Result>(call: Call<Result>) => Promise<Result>;

export interface AtomicLimits {
  readonly keys: number;
  /** For the sum of `changeBytes`. */
  readonly bytes: number;
  /** `Infinity` if it is not known. */
  readonly valueBytes: number;
  /** Whether a put keeps the type of a boolean, number, null or list. */
  readonly keepsTypes: boolean;
}

/** Room for a note in which every character is escaped. */
const NOTE_BYTES = 8192;
/** A replica of 0.8.0 has these limits, and tells them only to tokens that may read the cluster. */
const UNTOLD = { transactionParts: 1000, transactionBytes: 4_194_304, valueBytes: Infinity };

export async function atomicLimits(send: Send): Promise<AtomicLimits> {
  const limits = await send(MAINTENANCE.limits()).catch((error: unknown) => {
    if (error instanceof SynodError && error.status === 403) return UNTOLD;
    throw error;
  });
  return {
    keys: Math.floor(numberIn(limits, 'transactionParts') / 2),
    bytes: numberIn(limits, 'transactionBytes') - NOTE_BYTES,
    valueBytes: numberIn(limits, 'valueBytes'),
    keepsTypes: 'keptTypeBytes' in limits && limits.keptTypeBytes > 0,
  };
}

/** The JSON that an action takes in a transaction, with a guard on any revision of its key. */
export function changeBytes(action: JsonObject): number {
  const guard = { key: action['key'], key64: action['key64'], revision: Number.MAX_SAFE_INTEGER };
  return bytesOf(JSON.stringify([guard, action])).length;
}
