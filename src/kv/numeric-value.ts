/**
 * Numbers stored in values: whole numbers in decimal digits without leading zeros, between -2^53
 * and 2^53. An increment is encoded as its sign (0 or 1) and its absolute value as a varint
 * (bytes.ts).
 */
import type { ByteReader, ByteSink } from './bytes.ts';

/** Length of the longest number: 16 digits and a sign. */
const MAX_DIGITS = 17;
const NUMBER = /^(?:0|-?[1-9][0-9]*)$/;
const PLUS = 0;
const MINUS = 1;

/** Parses a value as a decimal safe integer. Returns `undefined` if it is not one. */
export function numberIn(value: Uint8Array): number | undefined {
  if (value.length === 0 || value.length > MAX_DIGITS) return undefined;
  const text = Reflect.apply(String.fromCharCode, undefined, value);
  const number = Number(text);
  return NUMBER.test(text) && Number.isSafeInteger(number) ? number : undefined;
}

export function valueOfNumber(number: number): Uint8Array {
  const digits = String(number);
  return Uint8Array.from(digits, (digit) => digit.charCodeAt(0));
}

export function writeIncrement(writer: ByteSink, by: number): void {
  writer.writeByte(by < 0 ? MINUS : PLUS);
  writer.writeCount(Math.abs(by));
}

export function readIncrement(reader: ByteReader): number {
  const sign = reader.readByte();
  const size = reader.readCount();
  if (sign === PLUS) return size;
  if (sign === MINUS && size > 0) return -size;
  return reader.refuse('invalid sign byte');
}
