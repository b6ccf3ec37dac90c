import { expect, test } from 'vitest';
import { binaryCodecOf } from '../../src/etcd/protocol/binary.ts';
import { toJson } from '../../src/etcd/protocol/json.ts';
import type { MessageName, Outgoing } from '../../src/etcd/protocol/messages.ts';
import { binaryPieces, jsonPieces, type Pieces } from '../../src/etcd/protocol/pieces.ts';

const header = { cluster_id: 2 ** 50, revision: 7 };
const LONGEST_BYTES = 300_000;

function many<One>(count: number, one: (at: number) => One): One[] {
  return Array.from({ length: count }, (_, at) => one(at));
}

function kvOf(at: number, bytes = at % 700): Outgoing<'KeyValue'> {
  return { key: Buffer.from(`k${at}`), mod_revision: at, value: Buffer.alloc(bytes, at), lease: 0 };
}

const kvs = many(2000, (at) => kvOf(at, at % 900 === 0 ? LONGEST_BYTES : undefined));
const range = { header, kvs, more: false, count: 2000 };

function caseOf<Name extends MessageName>(name: Name, message: Outgoing<Name>) {
  const whole = { binary: binaryCodecOf(name).frame(message), json: toJson(name, message) };
  return { name, message, whole };
}

function buffersOf(pieces: Pieces): Buffer[] {
  return [...pieces].flatMap((piece) => (piece === undefined ? [] : [Buffer.from(piece)]));
}

test.each([
  caseOf('RangeResponse', range),
  caseOf('RangeResponse', { kvs: [], count: 0 }),
  caseOf('PutResponse', { header, prev_kv: kvOf(1, LONGEST_BYTES) }),
  caseOf('DeleteRangeResponse', { deleted: 2000, prev_kvs: kvs }),
  caseOf('TxnResponse', {
    header,
    responses: [
      { response_put: {} },
      { response_range: range },
      { response_txn: { header: {}, succeeded: true, responses: [{ response_range: range }] } },
      { response_range: { header } },
    ],
  }),
  caseOf('WatchResponse', {
    header,
    watch_id: -1,
    events: kvs.map((kv) => ({ type: 1, kv, prev_kv: kv })),
  }),
  caseOf('LeaseLeasesResponse', { header, leases: many(5000, (ID) => ({ ID })) }),
  caseOf('LeaseTimeToLiveResponse', { ID: 1, keys: many(5000, (at) => Buffer.alloc(at % 300, 1)) }),
])('the pieces of a $name are short, and together are the whole', ({ message, name, whole }) => {
  const binary = buffersOf(binaryPieces(name, message));
  const json = buffersOf(jsonPieces(name, message));
  expect(Buffer.concat(binary).equals(whole.binary)).toBe(true);
  expect(Buffer.concat(json).equals(Buffer.from(whole.json))).toBe(true);
  expect(Math.max(...[...binary, ...json].map(({ length }) => length))).toBeLessThan(
    LONGEST_BYTES + 1,
  );
});

test('an encoded message is not changed by later ones, nor by one that failed halfway', () => {
  const { encode, frame, lengthOf } = binaryCodecOf('RangeResponse');
  const message = { header, kvs: [kvOf(300)] };
  const first = encode(message);
  const expected = Buffer.from(first);
  const broken = {
    get key(): Uint8Array {
      throw new Error('broken');
    },
  };
  expect(() => frame({ header, kvs: [kvOf(1), broken] })).toThrow('broken');
  expect(Buffer.from(encode(message))).toEqual(expected);
  encode({ kvs: [kvOf(600)] });
  expect(Buffer.from(first)).toEqual(expected);
  expect(lengthOf(message)).toBe(expected.length);
});
