/**
 * Whichever encoder, form of frame and decoder a peer message meets, it arrives as it was sent. The
 * generators do not compile while they lack a field or a type of message.
 */
import { deepStrictEqual, ok } from 'node:assert';
import { Buffer } from 'node:buffer';
import { type Arbitrary, assert, check, type IProperty, property } from 'fast-check';
import { expect, test } from 'vitest';
import { BodyMacs } from '../../../src/transport/body-macs.ts';
import { DEFAULT_LIMITS } from '../../../src/transport/limits.ts';
import { CHOSEN } from '../../../src/transport/messages/chosen-messages.ts';
import { MEMBERSHIP } from '../../../src/transport/messages/membership-messages.ts';
import { parseMessage } from '../../../src/transport/messages/message-decoder.ts';
import { encodeBody, encodeMessage } from '../../../src/transport/messages/message-encoder.ts';
import type { StreamMessage } from '../../../src/transport/messages/messages.ts';
import {
  ETCD_URL,
  MIGRATION_CAPACITY,
  PROBE,
} from '../../../src/transport/messages/probe-messages.ts';
import type { RequestKind } from '../../../src/transport/messages/request-kind.ts';
import { SNAPSHOT } from '../../../src/transport/messages/snapshot-messages.ts';
import * as frames from '../../../src/transport/signed-frame.ts';
import { importMutant } from '../../support/mutant.ts';
import {
  LONG_ACCEPT_WITHOUT_HOLDERS,
  LONG_FRAME_WITHOUT_LINEAGE,
} from '../../support/mutations.ts';
import * as exchanges from './any-exchange.ts';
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

function arrives(message: Arbitrary<StreamMessage>, verify = frames.verifyFrame) {
  return property(messages.header, message, (header, sent) => {
    const body = encodeBody(sent, allocate);
    deepStrictEqual(body.toString(), encodeMessage(sent));
    for (const read of readings(header, body, verify)) deepStrictEqual(parseMessage(read), sent);
  });
}

function areExchanged<Request, Response>(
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

const ACCEPT_RUNS = 400;

test.for<[string, IProperty<unknown>, number]>([
  ['accept', arrives(messages.accept), ACCEPT_RUNS],
  ['promise', arrives(messages.promise), 100],
  ['forward', arrives(messages.forward), 300],
  ['forwarded', arrives(messages.forwarded), 100],
  ['answer', arrives(messages.forwarded.filter((one) => one.outcome.type === 'applied')), 800],
  ['other message', arrives(messages.other), 600],
  ['fetch of slots', areExchanged(CHOSEN, exchanges.chosen), 100],
  ['fetch of a snapshot', areExchanged(SNAPSHOT, exchanges.snapshot), 100],
  ['order', areExchanged(MEMBERSHIP, exchanges.membership), 100],
  ['probe', areExchanged(PROBE, exchanges.probe), 20],
  ['etcd URL', areExchanged(ETCD_URL, exchanges.etcdUrl), 20],
  ['capacity', areExchanged(MIGRATION_CAPACITY, exchanges.migrationCapacity), 20],
])('every %s arrives as it was sent', ([, holds, numRuns]) => {
  assert(holds, { numRuns });
});

test.for([
  { field: 'holders', mutation: LONG_ACCEPT_WITHOUT_HOLDERS },
  { field: 'lineage', mutation: LONG_FRAME_WITHOUT_LINEAGE },
])(
  'a long accept that loses its $field is found',
  { tags: 'search' },
  async ({ field, mutation }) => {
    const folders = ['transport', 'paxos', 'levels', 'notices', 'runtime', 'storage', 'kv'];
    const mutant = await importMutant<typeof frames>(
      [mutation],
      ['transport/signed-frame.ts'],
      folders,
    );
    const holds = arrives(messages.accept, mutant.verifyFrame);
    const { errorInstance } = check(holds, { numRuns: ACCEPT_RUNS, endOnFailure: true });
    expect(String(errorInstance)).toContain(field);
  },
);
