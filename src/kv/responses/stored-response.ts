/**
 * The stored response to a request with an idempotency key:
 *
 *   hash of the request (32 bytes)  expiry time  isCut (1 byte)  answer (answer-codec.ts)
 */
import { decodeAnswer, encodeAnswer } from '../answer-codec.ts';
import type { KeptAnswer } from '../answer.ts';
import { ByteReader, ByteWriter, countLength } from '../bytes.ts';
import type { Key } from '../key.ts';

export const HASH_BYTES = 32;
/** Responses larger than this are stored without the data that they returned. */
export const MAX_KEPT_BYTES = 65_536;

export interface StoredResponse {
  readonly hash: Uint8Array;
  readonly untilMs: number;
  readonly isCut: boolean;
  readonly answer: KeptAnswer;
}

export interface NewResponse {
  /** The idempotency key. */
  readonly key: string;
  readonly untilMs: number;
  readonly encoded: Uint8Array;
}

/** An update to a system record. An `undefined` value deletes the record. */
export type RecordChange = readonly [key: Key, value: Uint8Array | undefined];

/** The changes that store a new response, and the resulting count and size of all responses. */
export interface Insertion {
  readonly changes: readonly RecordChange[];
  readonly entries: number;
  readonly bytes: number;
}

/** Encodes a response for storage. If it is too large, the data that it returned is omitted. */
export function encodeResponse(hash: Uint8Array, untilMs: number, answer: KeptAnswer): Uint8Array {
  const whole = encodeAnswer(answer);
  const isCut = whole.length > MAX_KEPT_BYTES;
  const bytes = isCut ? encodeAnswer(cut(answer)) : whole;
  const writer = new ByteWriter(HASH_BYTES + countLength(untilMs) + 1 + bytes.length);
  writer.writeBytes(hash);
  writer.writeCount(untilMs);
  writer.writeByte(isCut ? 1 : 0);
  writer.writeBytes(bytes);
  return writer.finish();
}

function cut(answer: KeptAnswer): KeptAnswer {
  if (answer.type === 'transaction') return { ...answer, results: [] };
  if (answer.type === 'put') {
    const { prev: _, ...rest } = answer;
    return rest;
  }
  if (answer.type === 'deleted') {
    const { prev: _, ...rest } = answer;
    return rest;
  }
  if (answer.type === 'guardsFailed') return { ...answer, failed: [] };
  return answer;
}

export function decodeResponse(encoded: Uint8Array): StoredResponse {
  const reader = new ByteReader(encoded, 'kept answer');
  const hash = reader.readBytes(HASH_BYTES);
  const untilMs = reader.readCount();
  const isCut = reader.readByte() === 1;
  return { hash, untilMs, isCut, answer: decodeAnswer(reader.readBytes(reader.remaining)) };
}
