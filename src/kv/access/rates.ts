/** The rate limits of a token or user. An absent one is unlimited, and is encoded as 0. */
import type { ByteReader, ByteSink } from '../bytes.ts';

export interface Rates {
  /** Requests per second. */
  readonly ratePerSecond?: number | undefined;
  /** Written bytes per second. */
  readonly bytesPerSecond?: number | undefined;
}

export const MAX_RATE_PER_SECOND = 1_000_000;

export function ratesOf({ bytesPerSecond, ratePerSecond }: Rates): Rates {
  return { ratePerSecond, bytesPerSecond };
}

export function writeRate(sink: ByteSink, ratePerSecond: number | undefined): void {
  const isRight =
    ratePerSecond === undefined || (ratePerSecond >= 1 && ratePerSecond <= MAX_RATE_PER_SECOND);
  if (!isRight) throw new Error(`rate must be 1 to ${MAX_RATE_PER_SECOND}, got ${ratePerSecond}`);
  sink.writeCount(ratePerSecond ?? 0);
}

export function readRate(reader: ByteReader): { readonly ratePerSecond?: number } {
  const ratePerSecond = reader.readCount();
  if (ratePerSecond > MAX_RATE_PER_SECOND) return reader.refuse('ratePerSecond is too high');
  return ratePerSecond === 0 ? {} : { ratePerSecond };
}

export function writeRates(sink: ByteSink, { bytesPerSecond = 0, ratePerSecond }: Rates): void {
  writeRate(sink, ratePerSecond);
  sink.writeCount(bytesPerSecond);
}

export function readRates(reader: ByteReader): Rates {
  const rate = readRate(reader);
  const bytesPerSecond = reader.readCount();
  return bytesPerSecond === 0 ? rate : { ...rate, bytesPerSecond };
}
