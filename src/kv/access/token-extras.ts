/**
 * The fields that a token can have from cluster level 7 on. They end its record and its operations,
 * and are left out if it has none:
 *
 *   flags, which say what follows  [bytesPerSecond]
 *
 * A further field takes the next flag.
 */
import type { ByteReader, ByteSink } from '../bytes.ts';
import type { Rates } from './rates.ts';

export type TokenExtras = Pick<Rates, 'bytesPerSecond'>;

const BYTE_RATE = 1;

export function hasExtras(token: TokenExtras): boolean {
  return flagsOf(token) !== 0;
}

export function writeExtras(sink: ByteSink, token: TokenExtras): void {
  sink.writeCount(flagsOf(token));
  if (token.bytesPerSecond) sink.writeCount(token.bytesPerSecond);
}

export function readExtras(reader: ByteReader): TokenExtras {
  const flags = reader.readCount();
  const extras = (flags & BYTE_RATE) === 0 ? {} : { bytesPerSecond: reader.readCount() };
  return flags !== 0 && flags === flagsOf(extras) ? extras : reader.refuse('unknown token fields');
}

function flagsOf({ bytesPerSecond }: TokenExtras): number {
  return bytesPerSecond ? BYTE_RATE : 0;
}
