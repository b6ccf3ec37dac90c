import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeAnswer, encodeAnswer } from '../../src/kv/answer-codec.ts';
import {
  batchedLength,
  batchOverhead,
  ballotOfBatch,
  decodeBatch,
  encodeBatch,
} from '../../src/kv/batch-codec.ts';
import { ByteReader, ByteWriter, countLength } from '../../src/kv/bytes.ts';
import { decodeCommand, encodeCommand } from '../../src/kv/command-codec.ts';
import { isCommandId } from '../../src/kv/command-id.ts';
import { decodeItem, encodeItem, MAX_CONTENT_TYPE_BYTES } from '../../src/kv/item.ts';
import { MAX_KEY_BYTES } from '../../src/kv/key.ts';
import type { Operation } from '../../src/kv/operation.ts';
import { type Action, ALL_ITEMS, type Guard } from '../../src/kv/transactions/transaction.ts';
import { anyAnswer, anyCommand, anyItem, anyRevision, attempt, damaged } from './samples.ts';

const id = '00112233445566778899aabbccddeeff';
const value = Uint8Array.of(1, 2, 3);

function put(change: Partial<Extract<Operation, { type: 'put' }>>): Operation {
  return { type: 'put', key: 'k', value, contentType: '', prev: false, ...change };
}

/**
 * Whatever the decoder accepts must be encoded in the same bytes. It must reject anything else with
 * a clear error.
 */
function isStrict<T>(
  bytes: Uint8Array,
  decode: (bytes: Uint8Array) => T,
  encode: (value: T) => Uint8Array,
): boolean {
  const read = attempt(() => decode(bytes));
  const taken = 'value' in read;
  const sound = taken
    ? Buffer.from(encode(read.value)).equals(bytes)
    : read.refused.startsWith('malformed ');
  expect(sound).toBe(true);
  return taken;
}

const KNOWN_BYTES: readonly { readonly hex: string; readonly operation: Operation }[] = [
  {
    hex: '07 03 0d016b02 06016b03010203 03016b01 03 00016b01740003010203 01016b 020161 01 03 03016b 04016101016202 01 05016b0001',
    operation: {
      type: 'transaction',
      guards: [
        { type: 'version', key: 'k', comparison: '>', operand: 2 },
        { type: 'value', key: 'k', comparison: '!=', operand: value },
        { type: 'exists', key: 'k', operand: true },
      ],
      whenMet: [
        { type: 'put', key: 'k', contentType: 't', value },
        { type: 'delete', key: 'k' },
        { type: 'deletePrefix', prefix: 'a' },
      ],
      otherwise: [
        { type: 'get', key: 'k' },
        { type: 'list', start: 'a', end: 'b', limit: 2, keysOnly: true },
        { type: 'increment', key: 'k', by: 1 },
      ],
    },
  },
  {
    hex: '07 01 31016101016207 02 16016100 07 00 01 11016b 00 00',
    operation: {
      type: 'transaction',
      guards: [{ type: 'lease', key: 'a', end: 'b', comparison: '=', operand: 7 }],
      whenMet: [
        { type: 'deleteKeys', start: 'a', prev: true },
        { type: 'transaction', guards: [], whenMet: [{ type: 'delete', key: 'k', prev: true }] },
      ],
    },
  },
];

describe('a command', () => {
  it('is unchanged after encoding and decoding', () => {
    fc.assert(
      fc.property(anyCommand, (command) => {
        expect(decodeCommand(encodeCommand(command))).toEqual(command);
      }),
      { numRuns: 2000 },
    );
  });

  it('has no fields that were not asked for', () => {
    const command = { id, operation: put({}) };
    expect(decodeCommand(encodeCommand(command))).toStrictEqual(command);
  });

  it('has these bytes, which existing logs contain', () => {
    const operation = put({
      key: 'a\xff',
      contentType: 't',
      prev: true,
      condition: { ifMatch: [300], ifNoneMatch: '*' },
    });
    const hex = Buffer.from(encodeCommand({ id, operation })).toString('hex');
    expect(hex).toBe(`01${id}35 0261ff 01ac02 0174 010203`.replaceAll(' ', ''));
    const range: Operation = { type: 'deleteRange', prefix: '' };
    expect(Buffer.from(encodeCommand({ id, operation: range })).toString('hex')).toBe(
      `01${id}0300`,
    );
    const del: Operation = { type: 'delete', key: 'k', prev: false };
    expect(Buffer.from(encodeCommand({ id, operation: del })).toString('hex')).toBe(
      `01${id}02016b`,
    );
  });

  it.each(KNOWN_BYTES)('has these bytes in existing logs: $hex', ({ hex, operation }) => {
    const bytes = `01${id}${hex.replaceAll(' ', '')}`;
    expect(Buffer.from(encodeCommand({ id, operation })).toString('hex')).toBe(bytes);
    expect(decodeCommand(new Uint8Array(Buffer.from(bytes, 'hex')))).toEqual({ id, operation });
  });

  it('is rejected unless its bytes are exactly those of a command', () => {
    const sound = anyCommand.map(encodeCommand);
    const counts = { taken: 0, refused: 0 };
    fc.assert(
      fc.property(damaged(sound), (bytes) => {
        counts[isStrict(bytes, decodeCommand, encodeCommand) ? 'taken' : 'refused'] += 1;
      }),
      { numRuns: 5000 },
    );
    expect(counts.refused).toBeGreaterThan(1000);
    expect(counts.taken).toBeGreaterThan(10);
  });

  it.each([
    ['nothing', ''],
    ['an unknown format', `02${id}0300`],
    ['empty remarks', `09${id}00000300`],
    ['a subject without a sender', `09${id}0161000300`],
    ['an increment by 0', `01${id}00016b`],
    ['prev on an increment', `01${id}04016b0001`],
    ['an increment with an unknown sign', `01${id}00016b0201`],
    ['an increment by minus zero', `01${id}00016b0100`],
    ['a transaction that ends early', `01${id}070000`],
    ['an unknown guard', `01${id}0701 12 016b 00 00 00`.replaceAll(' ', '')],
    ['a guard without a key', `01${id}0701 00 00 00 00 00`.replaceAll(' ', '')],
    ['a key that exists, compared', `01${id}0701 07 016b 01 00 00`.replaceAll(' ', '')],
    ['an unknown action', `01${id}0700 01 08 00`.replaceAll(' ', '')],
    ['a flag of 2', `01${id}0700 00 02`.replaceAll(' ', '')],
    ['a list above the limit', `01${id}0700 01 04 00 00 818008 00 00`.replaceAll(' ', '')],
    ['an option that the action does not have', `01${id}0700 01 13 016b 00`.replaceAll(' ', '')],
    ['an unknown order', `01${id}0700 01 44 00 00 01 00 05 00 00`.replaceAll(' ', '')],
    ['too deep a nesting', `01${id}07${'000107'.repeat(128)}000000${'00'.repeat(128)}`],
    ['a huge count of actions', `01${id}0700 ffffffffffffff0f`.replaceAll(' ', '')],
    ['too many ranges', `01${id}07008102${'0200'.repeat(257)}00`],
    ['an unknown bit in the shape', `01${id}82016b`],
    ['a condition on a range', `01${id}0b00`],
    ['revisions of an unknown kind', `01${id}1a016b`],
    ['an empty key', `01${id}0200`],
    ['a key longer than what follows', `01${id}02056b`],
    ['a key over the limit', `01${id}02810c${'6b'.repeat(1537)}`],
    ['a count that is longer than necessary', `01${id}0281006b`],
    ['a huge count of revisions', `01${id}12016bffffffffffffff0f`],
    ['a count over 2^53 - 1', `01${id}12016b01ffffffffffffff10`],
    ['a count without an end', `01${id}02${'80'.repeat(400)}01`],
    ['additional bytes', `01${id}02016b00`],
    ['no content type', `01${id}01016b`],
  ])('is rejected: %s', (_, hex) => {
    expect(() => decodeCommand(Buffer.from(hex, 'hex'))).toThrow(/^malformed command: /);
  });

  it.each([
    ['a key with a character that is not a byte', id, put({ key: '\u0100' })],
    ['an empty key', id, put({ key: '' })],
    ['a key that is too long', id, put({ key: 'k'.repeat(MAX_KEY_BYTES + 1) })],
    ['a prefix that is too long', id, { type: 'deleteRange' as const, prefix: 'k'.repeat(1537) }],
    [
      'a content type that is too long',
      id,
      put({ contentType: 'x'.repeat(MAX_CONTENT_TYPE_BYTES + 1) }),
    ],
    ['a revision that is not a count', id, put({ condition: { ifMatch: [-1] } })],
    ['a revision that is not a whole number', id, put({ condition: { ifMatch: [1.5] } })],
    ['a short id', 'abc', put({})],
    ['an id with an invalid letter', id.replace('f', 'g'), put({})],
    ['an id in capitals', id.toUpperCase(), put({})],
  ])('cannot be encoded with %s', (_, badId, operation) => {
    expect(() => encodeCommand({ id: badId, operation })).toThrow(
      /^(not a |invalid (key length|varint)|content type too long)/,
    );
  });

  it('holds the longest key and the longest content type', () => {
    const key = '\xff'.repeat(MAX_KEY_BYTES);
    const contentType = 'x'.repeat(MAX_CONTENT_TYPE_BYTES);
    const command = { id, operation: put({ key, contentType }) };
    expect(decodeCommand(encodeCommand(command))).toEqual(command);
  });

  it('has room for many of the longest parts of a transaction', () => {
    const key = '\xff'.repeat(MAX_KEY_BYTES);
    const most = Number.MAX_SAFE_INTEGER;
    const value = new Uint8Array(20_000);
    const contentType = 'x'.repeat(MAX_CONTENT_TYPE_BYTES);
    const filter = {
      minRevision: most,
      maxRevision: most,
      minCreateRevision: most,
      maxCreateRevision: most,
    };
    const order = { by: 'version', descending: true } as const;
    const guard: Guard = { type: 'value', key, end: key, comparison: '=', operand: value };
    const actions: readonly Action[] = [
      { type: 'list', start: key, end: key, limit: ALL_ITEMS, keysOnly: true, filter, order },
      { type: 'put', key, value, contentType, lifetime: { type: 'lease', lease: most } },
      { type: 'increment', key, by: most },
      { type: 'deletePrefix', prefix: key },
      { type: 'deleteKeys', start: key, end: key },
      { type: 'transaction', guards: [guard], whenMet: [], otherwise: [] },
    ];
    for (const action of actions) {
      const many = Array.from({ length: 100 }, () => action);
      const operation: Operation = {
        type: 'transaction',
        guards: [],
        whenMet: many,
        otherwise: many,
      };
      const bytes = encodeCommand({ id, operation });
      expect(Buffer.compare(encodeCommand(decodeCommand(bytes)), bytes)).toBe(0);
    }
  });

  it('returns its value as a view, also within a larger buffer', () => {
    const bytes = encodeCommand({ id, operation: put({}) });
    const framed = Buffer.concat([Buffer.alloc(7, 0xff), bytes, Buffer.alloc(9, 0xff)]);
    const { operation } = decodeCommand(framed.subarray(7, 7 + bytes.length));
    expect(operation).toEqual(put({ value: framed.subarray(7 + bytes.length - 3, -9) }));
    expect(operation.type === 'put' && operation.value.buffer).toBe(framed.buffer);
  });
});

describe('a command id', () => {
  it('consists of 16 bytes', () => {
    expect(isCommandId(id)).toBe(true);
    expect([`${id}0`, id.slice(1), id.toUpperCase(), `${id}\n`].map(isCommandId)).toEqual([
      false,
      false,
      false,
      false,
    ]);
  });
});

describe('an item', () => {
  it('is unchanged after encoding and decoding', () => {
    fc.assert(
      fc.property(anyItem, (item) => {
        expect(decodeItem(encodeItem(item))).toEqual(item);
      }),
      { numRuns: 1000 },
    );
  });

  it('has these bytes, which existing disks contain', () => {
    const item = { value, contentType: 'ab', createRevision: 5, revision: 300, version: 2 };
    expect(Buffer.from(encodeItem(item)).toString('hex')).toBe(
      '01 05 ac02 02 026162 010203'.replaceAll(' ', ''),
    );
  });

  it('is rejected unless its bytes are exactly those of an item', () => {
    const counts = { taken: 0, refused: 0 };
    fc.assert(
      fc.property(damaged(anyItem.map(encodeItem)), (bytes) => {
        counts[isStrict(bytes, decodeItem, encodeItem) ? 'taken' : 'refused'] += 1;
      }),
      { numRuns: 3000 },
    );
    expect(Math.min(counts.taken, counts.refused)).toBeGreaterThan(100);
  });
});

describe('a batch', () => {
  const anyBatch = fc.array(fc.uint8Array({ maxLength: 200 }), { maxLength: 20 });
  const anyBallot = fc.option(fc.record({ round: fc.nat(), leader: fc.nat(300) }), {
    nil: undefined,
  });
  const anyEncoded = fc.tuple(anyBatch, anyBallot).map((parts) => encodeBatch(...parts));

  it('its ballot comes back, beside the same commands', () => {
    fc.assert(
      fc.property(anyBatch, anyBallot, (commands, ballot) => {
        const bytes = encodeBatch(commands, ballot);
        expect([decodeBatch(bytes), ballotOfBatch(bytes)]).toEqual([commands, ballot]);
      }),
    );
  });

  it('is unchanged after encoding and decoding, and has the predicted length', () => {
    fc.assert(
      fc.property(anyBatch, (commands) => {
        const bytes = encodeBatch(commands);
        expect(decodeBatch(bytes)).toEqual(commands);
        const lengths = commands.map((command) => batchedLength(command.length));
        const foretold = lengths.reduce((a, b) => a + b, batchOverhead(commands.length));
        expect(bytes.length).toBe(foretold);
      }),
    );
  });

  it('is rejected unless its bytes are exactly those of a batch', () => {
    const counts = { taken: 0, refused: 0 };
    fc.assert(
      fc.property(damaged(anyEncoded), (bytes) => {
        const encode = (commands: readonly Uint8Array[]) =>
          encodeBatch(commands, ballotOfBatch(bytes));
        counts[isStrict(bytes, decodeBatch, encode) ? 'taken' : 'refused'] += 1;
      }),
      { numRuns: 3000 },
    );
    expect(Math.min(counts.taken, counts.refused)).toBeGreaterThan(10);
  });

  it.each([
    ['a huge number of commands', '01ffffffffffffff0f'],
    ['a command of a huge length', '0101ffffffffffffff0f00'],
    ['an incomplete command', '0102016b'],
    ['an unknown format', '0000'],
  ])('is rejected: %s', (_, hex) => {
    expect(() => decodeBatch(Buffer.from(hex, 'hex'))).toThrow(/^malformed batch: /);
  });
});

describe('a count', () => {
  it('takes as few bytes as possible, from 0 to 2^53 - 1', () => {
    const powers = Array.from({ length: 54 }, (_, i) => 2 ** i - 1);
    fc.assert(
      fc.property(fc.oneof(anyRevision, fc.constantFrom(...powers)), (count) => {
        const writer = new ByteWriter(countLength(count));
        writer.writeCount(count);
        const bytes = writer.finish();
        expect(bytes.length).toBe(Math.max(1, Math.ceil(Math.log2(count + 1) / 7)));
        expect(new ByteReader(bytes, 'count').readCount()).toBe(count);
      }),
    );
  });

  it('cannot be written if the writer was given another length', () => {
    const short = new ByteWriter(1);
    short.writeCount(128);
    expect(() => short.finish()).toThrow('wrote 2 of 1 bytes');
    expect(() => new ByteWriter(1).finish()).toThrow('wrote 0 of 1 bytes');
  });
});

describe('an answer', () => {
  it('is unchanged after encoding and decoding', () => {
    fc.assert(
      fc.property(anyAnswer, (answer) => {
        expect(decodeAnswer(encodeAnswer(answer))).toEqual(answer);
      }),
      { numRuns: 2000 },
    );
  });

  it('has only one encoding', () => {
    let taken = 0;
    fc.assert(
      fc.property(damaged(anyAnswer.map(encodeAnswer)), (bytes) => {
        if (isStrict(bytes, decodeAnswer, encodeAnswer)) taken += 1;
      }),
      { numRuns: 3000 },
    );
    expect(taken).toBeGreaterThan(10);
  });
});
