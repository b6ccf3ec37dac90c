/** The fields that a change of a token or user leaves as they are. Encoded as a byte of flags. */
import type { ByteReader, ByteSink } from '../bytes.ts';
import type { Rates } from './rates.ts';

/** Append only: the index is the number of the flag in the log. */
export const GRANT_FIELDS = ['ratePerSecond', 'bytesPerSecond', 'rules'] as const;

export type GrantField = (typeof GRANT_FIELDS)[number];

export interface Keeping {
  /** The change's own values of these fields are ignored. In the order of `GRANT_FIELDS`. */
  readonly keeps?: readonly GrantField[];
}

/** Both fields, so that spreading the result also removes a limit. */
export function ratesAfter(before: Rates, change: Keeping & Rates): Rates {
  const rate = (field: keyof Rates): number | undefined =>
    (change.keeps?.includes(field) ? before : change)[field];
  return { ratePerSecond: rate('ratePerSecond'), bytesPerSecond: rate('bytesPerSecond') };
}

export function writeKept(sink: ByteSink, keeps: readonly GrantField[]): void {
  if (keeps.length === 0) throw new Error('no field is kept');
  sink.writeByte(keeps.reduce((flags, field) => flags | (1 << GRANT_FIELDS.indexOf(field)), 0));
}

export function readKept(reader: ByteReader): readonly GrantField[] {
  const flags = reader.readByte();
  if (flags === 0 || flags >= 1 << GRANT_FIELDS.length) reader.refuse('unknown kept fields');
  return GRANT_FIELDS.filter((_, at) => (flags & (1 << at)) !== 0);
}
