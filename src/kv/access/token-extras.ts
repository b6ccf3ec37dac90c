/**
 * The optional fields of a token. They end its record and its operations,
 * and are left out if it has none:
 *
 *   flags, which say what follows  [bytesPerSecond]
 *
 * A further field takes the next flag.
 */
import type { ByteReader, ByteSink } from '../bytes.ts';
import type { Rates } from './rates.ts';

export interface TokenExtras extends Pick<Rates, 'bytesPerSecond'> {
  /** A program, such as the Helm chart, keeps this token in step with its own configuration. */
  readonly isDeclared?: true;
}

const BYTE_RATE = 1;
const DECLARED = 2;

export function hasExtras(token: TokenExtras): boolean {
  return flagsOf(token) !== 0;
}

export function writeExtras(sink: ByteSink, token: TokenExtras): void {
  sink.writeCount(flagsOf(token));
  if (token.bytesPerSecond) sink.writeCount(token.bytesPerSecond);
}

export function readExtras(reader: ByteReader): TokenExtras {
  const flags = reader.readCount();
  const extras: TokenExtras = {
    ...((flags & BYTE_RATE) !== 0 && { bytesPerSecond: reader.readCount() }),
    ...((flags & DECLARED) !== 0 && { isDeclared: true }),
  };
  return flags !== 0 && flags === flagsOf(extras) ? extras : reader.refuse('unknown token fields');
}

function flagsOf({ bytesPerSecond, isDeclared }: TokenExtras): number {
  return (bytesPerSecond ? BYTE_RATE : 0) + (isDeclared ? DECLARED : 0);
}
