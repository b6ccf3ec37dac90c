import * as fc from 'fast-check';
import protobuf from 'protobufjs/light.js';
import { expect, test } from 'vitest';
import { planOf } from '../../src/etcd/kv/txn-plan.ts';
import { DEFAULT_API_LIMITS } from '../../src/api/limits.ts';
import { ETCD_LIMITS } from '../../src/etcd/limits.ts';
import { binaryCodecOf, countBinary } from '../../src/etcd/protocol/binary.ts';
import { fromJson } from '../../src/etcd/protocol/json-reader.ts';
import { STEP_CHARS } from '../../src/api/json-tokenizer.ts';
import { toJson } from '../../src/etcd/protocol/json.ts';
import type { MessageName, Incoming, Outgoing } from '../../src/etcd/protocol/messages.ts';
import { MAX_FIELDS, MAX_MESSAGES, PartCount } from '../../src/etcd/protocol/part-count.ts';
import { binaryLength } from '../../src/etcd/protocol/pieces.ts';
import { decodeTxn } from '../../src/etcd/protocol/txn-decoder.ts';
import { runToEnd } from '../../src/kv/pausable.ts';

const TXN = binaryCodecOf('TxnRequest');
const key = Buffer.from('k');

function read<Name extends MessageName>(name: Name, text: string): Incoming<Name> {
  return runToEnd(fromJson(name, Buffer.from(text), new PartCount()));
}

function counted(name: MessageName, bytes: Uint8Array): PartCount {
  const count = new PartCount();
  runToEnd(countBinary(name, bytes, count));
  return count;
}

function isTaken(work: () => unknown): boolean {
  try {
    work();
    return true;
  } catch {
    return false;
  }
}

function nested(levels: number): Outgoing<'TxnRequest'> {
  return levels === 0 ? {} : { success: [{ request_txn: nested(levels - 1) }] };
}

test('the largest and the deepest valid transaction pass in both formats', () => {
  const put = { request_put: { key, value: key, lease: 7, prev_kv: true } };
  const inner = { request_txn: { success: Array.from({ length: 62 }, () => put) } };
  const branch = Array.from({ length: 64 }, () => inner);
  for (const request of [{ success: branch, failure: branch }, nested(128)]) {
    const bytes = TXN.encode(request);
    expect(() => counted('TxnRequest', bytes)).not.toThrow();
    const again = read('TxnRequest', toJson('TxnRequest', request));
    expect(JSON.stringify(again).split('request_put":{').length).toBe(
      JSON.stringify(request).split('request_put').length,
    );
  }
});

test.each<readonly [string, MessageName, Uint8Array, RegExp]>([
  ['messages', 'TxnRequest', Buffer.alloc(2 * MAX_MESSAGES, '1200', 'hex'), /too many operations/],
  ['a repeated field', 'PutRequest', Buffer.alloc(2 * MAX_FIELDS + 2, '0a00', 'hex'), /fields/],
  ['unknown fields', 'Empty', Buffer.alloc(2 * MAX_FIELDS + 2, '7800', 'hex'), /fields/],
  ['groups', 'Empty', Buffer.alloc(2 * MAX_FIELDS, '7b7c', 'hex'), /fields/],
  [
    'a packed list',
    'WatchRequest',
    binaryCodecOf('WatchRequest').encode({
      create_request: { filters: Array.from({ length: MAX_FIELDS }, () => 1) },
    }),
    /fields/,
  ],
])('binary: too many parts are refused: %s', (_, name, bytes, text) => {
  expect(() => counted(name, bytes)).toThrow(text);
});

test.each<readonly [string, string, RegExp]>([
  ['messages', `{"compare":[${'{},'.repeat(MAX_MESSAGES)}{}]}`, /too many operations/],
  ['unknown fields', `{${'"a":1,'.repeat(MAX_FIELDS)}"a":1}`, /fields/],
  ['unknown elements', `{"a":[${'[],'.repeat(MAX_FIELDS)}[]]}`, /fields/],
  ['brackets', '['.repeat(100_000), /nested too deeply/],
  ['unknown brackets', '{"a":'.repeat(100_000), /nested too deeply/],
  ['transactions', '{"success":[{"request_txn":'.repeat(200), /nested too deeply/],
])('JSON: too many parts are refused: %s', (_, text, reason) => {
  expect(() => read('TxnRequest', text)).toThrow(reason);
});

test('whatever the bytes, no more messages are built than were counted', () => {
  const pieces = [
    '0a00',
    '1200',
    '0a06',
    '0a0a',
    '0a0d',
    '08',
    '80',
    '8080808080',
    '00',
    '7b',
    '7c',
  ];
  const hex = fc.array(fc.constantFrom(...pieces), { maxLength: 12, size: 'max' });
  let built = 0;
  const check = (parts: readonly string[]): void => {
    const bytes = Buffer.from(parts.join(''), 'hex');
    if (!isTaken(() => [counted('TxnRequest', bytes), TXN.decode(bytes)])) return;
    const { compare, success } = TXN.decode(bytes);
    built += compare.length + success.length;
    const same = TXN.encode({ compare: [...compare, ...success].map(() => ({})) });
    const least = counted('TxnRequest', same).builtBytes;
    expect(counted('TxnRequest', bytes).builtBytes).toBeGreaterThanOrEqual(least);
  };
  fc.assert(fc.property(hex, check), { numRuns: 3000 });
  expect(built).toBeGreaterThan(0);
});

test('the reader takes exactly the strings that JSON.parse takes, and reads strings alike', () => {
  const edit = fc.constantFrom('', ...Array.from('"\\,:[]{} \n0-.eu\x01é'));
  const check = (value: string, at: number, put: string, removed: number): void => {
    const from = at % value.length;
    const text = `{"x":${value.slice(0, from)}${put}${value.slice(from + removed)}}`;
    expect(isTaken(() => read('Empty', text))).toBe(isTaken(() => JSON.parse(text)));
  };
  fc.assert(
    fc.property(
      fc.json({ maxDepth: 2, stringUnit: 'binary-ascii' }),
      fc.nat(),
      edit,
      fc.nat(1),
      check,
    ),
    {
      numRuns: 1000,
    },
  );
  fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...Array.from('a"\\\né€😀')) }), (name) => {
      expect(read('AuthenticateRequest', JSON.stringify({ name })).name).toBe(name);
    }),
  );
  expect(read('RangeRequest', '\ufeff {"\\u006bey":"YW\\r\\nJj","rangeEnd":null}\n')).toMatchObject(
    {
      key: Buffer.from('abc'),
      range_end: Buffer.alloc(0),
    },
  );
});

/** `before`: how many bytes of the tail lie before the end of the first step. */
function expectAsBuiltIn(tail: readonly Buffer[], before: number): void {
  const head = Buffer.from(`{"name":"${'a'.repeat(STEP_CHARS - before)}`);
  const bytes = Buffer.concat([head, ...tail, Buffer.from('"}')]);
  const own = () => runToEnd(fromJson('AuthenticateRequest', bytes, new PartCount())).name;
  const builtIn = (): unknown => JSON.parse(bytes.toString()).name;
  expect(isTaken(own) && own()).toBe(isTaken(builtIn) && builtIn());
}

test('a string is read as JSON.parse reads it, wherever a step ends in it', () => {
  const escapes = ['\\n', '\\"', '\\\\', '\\u00e9', '\\ud83d\\ude00', '\\u12', '\\', '"', '\n'];
  const pieces = [...escapes, 'a', 'é', '€', '😀'].map((piece) => Buffer.from(piece));
  const notUtf8 = [Buffer.of(0xff), Buffer.of(0xe2, 0x82), Buffer.of(0x80)];
  const tails = fc.array(fc.constantFrom(...pieces, ...notUtf8), { maxLength: 6 });
  fc.assert(fc.property(tails, fc.nat(12), expectAsBuiltIn), { numRuns: 2000 });
});

test.each([
  ['operations', `{"success":[${'{"request_put":{"key":"YQ=="}},'.repeat(9000)}{}]}`],
  ['unknown fields', `{${'"a":0,'.repeat(50_000)}"a":0}`],
  ['unknown elements', `{"a":[${'0,'.repeat(90_000)}0]}`],
  ['escapes', `{"a":"${'\\t'.repeat(200_000)}"}`],
])('JSON: a long request is read in many steps: %s', (_, text) => {
  const pauses = [...fromJson('TxnRequest', Buffer.from(text), new PartCount())];
  expect(pauses.length).toBeGreaterThan(text.length / STEP_CHARS - 2);
});

test.each(['\n', '\r\n', '\r'])('a long value in base64 may have the line breaks %j', (end) => {
  const value = Buffer.from(Array.from({ length: 100_000 }, (_, at) => at % 251));
  const lines = value.toString('base64').replaceAll(/.{76}/g, `$&${end}`);
  const request = read('PutRequest', JSON.stringify({ value: lines }));
  expect(value.equals(request.value)).toBe(true);
});

test.each(['é', '!', '=A'])('a long value with line breaks and "%s" is not base64', (wrong) => {
  for (const before of [0, STEP_CHARS - 3, STEP_CHARS - 2, 3 * STEP_CHARS]) {
    const value = `\n${'A'.repeat(before)}${wrong}${'A'.repeat(2 * STEP_CHARS)}`;
    expect(() => read('PutRequest', JSON.stringify({ value }))).toThrow(
      /must be a string in base64/,
    );
  }
});

test('JSON: the length of a request in the binary format is found in many steps', () => {
  const put = { request_put: { key, value: Buffer.alloc(200), lease: 7 } };
  const inner = { request_txn: { success: Array.from({ length: 60 }, () => put) } };
  const large = { request_put: { key, value: Buffer.alloc(300_000) } };
  const sent = { success: Array.from({ length: 60 }, () => inner), failure: [large] };
  const request = read('TxnRequest', toJson('TxnRequest', sent));
  expect(runToEnd(binaryLength('TxnRequest', request))).toBe(TXN.encode(sent).length);
  expect([...binaryLength('TxnRequest', request)].length).toBeGreaterThan(5);
});

test('JSON: many short elements make a step end sooner', () => {
  const text = `{"compare":[${'{},'.repeat(10_000)}{}]}`;
  expect([...fromJson('TxnRequest', Buffer.from(text), new PartCount())].length).toBeGreaterThan(
    15,
  );
});

test('JSON: short strings with escapes make a step end sooner', () => {
  const text = `{${'"\\n":0,'.repeat(10_000)}"a":0}`;
  const pauses = [...fromJson('TxnRequest', Buffer.from(text), new PartCount())];
  expect(pauses.length).toBeGreaterThan(30);
});

test('binary: a large transaction is counted, decoded and planned in many steps, also inside another', () => {
  const put = { request_put: { key, value: Buffer.alloc(100), lease: 7 } };
  const inner = { request_txn: { success: Array.from({ length: 60 }, () => put) } };
  const failure = Array.from({ length: 60 }, () => inner);
  const bytes = TXN.encode({ success: [{ request_txn: { failure } }] });
  expect([...countBinary('TxnRequest', bytes, new PartCount())].length).toBeGreaterThan(7);
  expect([...decodeTxn(bytes)].length).toBeGreaterThanOrEqual(20);
  expect([
    ...planOf(TXN.decode(bytes), { ...DEFAULT_API_LIMITS, ...ETCD_LIMITS, leaderlessMs: 1 }),
  ]).toHaveLength(61);
});

/** Fields in any order, unknown ones among them, and operations with several alternatives. */
const anyTxn = fc.letrec<{ txn: Buffer; operation: Buffer }>((tie) => {
  const put = fc
    .constantFrom(1, 9_000, 20_000)
    .map((bytes) => sized(2, sized(2, Buffer.alloc(bytes))));
  const inner = tie('txn').map((txn) => sized(4, txn));
  const alternative = fc.oneof({ maxDepth: 3 }, put, inner);
  const operation = fc.array(alternative, { minLength: 1, maxLength: 2 }).map(joined);
  const field = fc.oneof(
    fc.tuple(fc.constantFrom(2, 3, 9), operation).map(([number, bytes]) => sized(number, bytes)),
    fc.constantFrom('0a031a016b', '7801', '1001', '7b12007c').map((hex) => Buffer.from(hex, 'hex')),
  );
  return { operation, txn: fc.array(field, { maxLength: 6 }).map(joined) };
}).txn;

function joined(pieces: readonly Buffer[]): Buffer {
  return Buffer.concat(pieces);
}

function sized(number: number, content: Buffer): Buffer {
  return Buffer.from(
    protobuf.Writer.create()
      .uint32(8 * number + 2)
      .bytes(content)
      .finish(),
  );
}

function encodedAgain(decode: () => object): string {
  return isTaken(decode) ? Buffer.from(TXN.encode(decode())).toString('base64') : 'refused';
}

test('binary: a transaction is decoded in steps as it is at once, also when it is cut off', () => {
  let inSteps = 0;
  const check = (whole: Buffer, missing: number): void => {
    const bytes = whole.subarray(0, Math.max(0, whole.length - missing));
    const wanted = encodedAgain(() => TXN.decode(bytes));
    expect(encodedAgain(() => runToEnd(decodeTxn(bytes))) === wanted).toBe(true);
    if (wanted !== 'refused' && [...decodeTxn(bytes)].length > 2) inSteps += 1;
  };
  fc.assert(fc.property(anyTxn, fc.constantFrom(0, 0, 0, 1), check), { numRuns: 500 });
  expect(inSteps).toBeGreaterThan(10);
});
