/** Properties that hold if a message arrives as it was sent, in each encoding. */
import { deepStrictEqual, ok } from 'node:assert';
import { Buffer } from 'node:buffer';
import { type Arbitrary, property } from 'fast-check';
import { BodyMacs } from '../../../src/transport/body-macs.ts';
import { DEFAULT_LIMITS } from '../../../src/transport/limits.ts';
import { parseMessage } from '../../../src/transport/messages/message-decoder.ts';
import { encodeBody, encodeMessage } from '../../../src/transport/messages/message-encoder.ts';
import type { StreamMessage } from '../../../src/transport/messages/messages.ts';
import type { RequestKind } from '../../../src/transport/messages/request-kind.ts';
import * as frames from '../../../src/transport/signed-frame.ts';
import * as messages from './any-message.ts';

const KEY = frames.macKey(undefined);
const MACS = new BodyMacs();
const NONCE = '9'.repeat(32);
/** Like reused memory, it is not empty. */
const allocate = (bytes: number) => Buffer.alloc(bytes, '#');

/** A copy without fields that are `undefined`. `toEqual` ignores them too, but is slow for bytes. */
function defined(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(defined);
  const entries = Object.entries(value).filter(([, one]) => one !== undefined);
  return Object.fromEntries(entries.map(([name, one]) => [name, defined(one)]));
}

/** The body as `JSON.parse` reads it, and as it comes out of each form of frame. */
function readings(header: frames.FrameHeader, text: string | Buffer, verify = frames.verifyFrame) {
  const body = Buffer.from(text);
  // The fast decoder declines a frame with `once`.
  const framed = [header, { ...header, once: undefined }].flatMap((sent) => {
    const long = frames.signLongFrame(KEY, sent, { body, bodyMac: MACS.sign(KEY, body) });
    return [frames.signFrame(KEY, sent, body), Buffer.concat(long)].map((line) => {
      ok(line.length <= body.length + frames.MAX_FRAMING_BYTES);
      const frame = verify(KEY, line.subarray(0, -1), MACS);
      if (typeof frame === 'string') throw new Error(frame);
      deepStrictEqual(defined({ ...frame, body: undefined }), defined(sent));
      return frame.body;
    });
  });
  return [JSON.parse(body.toString()), ...framed];
}

export function arrives(message: Arbitrary<StreamMessage>, verify = frames.verifyFrame) {
  return property(messages.header, message, (header, sent) => {
    const body = encodeBody(sent, allocate);
    deepStrictEqual(body.toString(), encodeMessage(sent));
    for (const read of readings(header, body, verify)) deepStrictEqual(parseMessage(read), sent);
  });
}

export function areExchanged<Request, Response>(
  kind: RequestKind<Request, Response>,
  exchange: NoInfer<Arbitrary<[Request, Response]>>,
) {
  return property(messages.header, exchange, (header, [request, response]) => {
    for (const read of readings(header, kind.encodeRequest(NONCE, request)))
      deepStrictEqual(kind.parseRequest(read), { nonce: NONCE, request });
    const body = kind.encodeResponse(NONCE, response, DEFAULT_LIMITS.lineBytes, allocate);
    for (const read of readings(header, body))
      deepStrictEqual(defined(kind.parseResponse(read, NONCE, request)), response);
  });
}

export const ACCEPT_RUNS = 400;
