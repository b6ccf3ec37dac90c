/** Long `accept` and `forward` messages are read in a quicker way, which must not make a difference. */
import { deepStrictEqual } from 'node:assert';
import { Buffer } from 'node:buffer';
import { describe, expect, it } from 'vitest';
import {
  BASE64_SLICE_BYTES,
  base64Length,
  Malformed,
} from '../../../src/transport/messages/json-checks.ts';
import { parseLongCommand } from '../../../src/transport/messages/long-command.ts';
import { parseMessage } from '../../../src/transport/messages/message-decoder.ts';
import { encodeBody, encodeMessage } from '../../../src/transport/messages/message-encoder.ts';
import type { Forward, StreamMessage } from '../../../src/transport/messages/messages.ts';
import { accept, CLUSTER, incarnationOf } from '../network-kit.ts';

const LONG = 6_000;

function bytesOf(length: number): Buffer {
  return Buffer.from(Array.from({ length }, (_, at) => (at * 89 + (at >> 5)) % 256));
}

function forward(command: Buffer): Forward {
  const ballot = { round: 3, leader: 2 };
  return { type: 'forward', id: 'a7'.repeat(16), ballot, epoch: 4, command, remainingMs: 900 };
}

function frameOf(message: StreamMessage): string {
  const head =
    `{"version":5,"cluster":"${CLUSTER}","from":1,"fromIncarnation":"${incarnationOf(1)}",` +
    `"to":2,"toIncarnation":"${incarnationOf(2)}","sequence":12,"witnessed":7`;
  return `${head},"body":${encodeMessage(message)}}`;
}

/** The message in a frame, or why there is none. */
function messageIn(read: () => unknown): unknown {
  try {
    const frame = read();
    const body = typeof frame === 'object' && frame !== null && 'body' in frame && frame.body;
    return parseMessage(body);
  } catch (error) {
    if (error instanceof Malformed) return 'malformed';
    if (error instanceof SyntaxError) return 'not JSON';
    throw error;
  }
}

/** Reads the frame both ways. Returns the message, and whether the quicker way was taken. */
function readTwice(text: string): { readonly message: unknown; readonly isQuick: boolean } {
  const frame = Buffer.from(text);
  const message = messageIn(() => JSON.parse(frame.toString()));
  let isQuick = false;
  const same = messageIn(() => {
    const quick = parseLongCommand(frame);
    isQuick = quick !== undefined;
    return quick ?? JSON.parse(frame.toString());
  });
  // `toEqual` takes many times as long for these bytes.
  deepStrictEqual(same, message);
  return { message, isQuick };
}

describe.each([
  { type: 'accept', field: '"bytes":"', messageOf: (bytes: Buffer) => accept(5, bytes) },
  {
    type: 'accept with learners and holders',
    field: '"bytes":"',
    messageOf: (bytes: Buffer) => ({ ...accept(5, bytes), learners: [2, 14], holders: [3] }),
  },
  { type: 'forward', field: '"command":"', messageOf: forward },
])('a long $type', ({ field, messageOf }) => {
  it.each([0, 1, 2])('is read the quicker way, with %i bytes after the last three', (rest) => {
    const message = messageOf(bytesOf(LONG + rest));
    expect(readTwice(frameOf(message))).toEqual({ message, isQuick: true });
  });

  it.each([-1, 0, 1, 2, 3])('is written and read in slices, with %i bytes after two', (rest) => {
    const message = messageOf(bytesOf(2 * BASE64_SLICE_BYTES + rest));
    expect(encodeBody(message).toString()).toBe(encodeMessage(message));
    deepStrictEqual(readTwice(frameOf(message)), { message, isQuick: true });
  });

  it('is refused like any other message if it is wrong where two slices meet', () => {
    for (const rest of [1, 2, 3, 7]) {
      const text = frameOf(messageOf(bytesOf(BASE64_SLICE_BYTES + rest)));
      const border = text.indexOf(field) + field.length + base64Length(BASE64_SLICE_BYTES);
      for (const piece of ['=', '==', '====', ' ', '    ', '-']) {
        for (const at of [border - piece.length, border - 1, border]) {
          const changed = `${text.slice(0, at)}${piece}${text.slice(at + piece.length)}`;
          expect(readTwice(changed)).toEqual({ message: 'malformed', isQuick: false });
        }
      }
    }
  });

  it('is read like any other message if it is short', () => {
    const message = messageOf(bytesOf(100));
    expect(readTwice(frameOf(message))).toEqual({ message, isQuick: false });
  });

  it('is accepted and refused like any other message, whatever is changed in it', () => {
    const pieces = ['', '-', '_', '=', '==', ' ', '/', 'A', '"', '\\', '\\/', '\\u0041', 'é', 'Ł'];
    const seen = new Set<unknown>();
    for (const rest of [0, 1, 2]) {
      const text = frameOf(messageOf(bytesOf(LONG + rest)));
      const start = text.indexOf(field) + field.length;
      const end = text.indexOf('"', start);
      const places = [
        start - 1,
        start,
        start + 1,
        start + 4_000,
        end - 4,
        end - 3,
        end - 2,
        end - 1,
        end,
      ];
      for (const at of places) {
        for (const piece of pieces) {
          for (const length of [0, 1, piece.length, 4]) {
            const { message } = readTwice(`${text.slice(0, at)}${piece}${text.slice(at + length)}`);
            seen.add(typeof message === 'string' ? message : 'a message');
          }
        }
      }
    }
    expect(seen).toEqual(new Set(['a message', 'malformed', 'not JSON']));
  });
});

describe('the fields of a long accept', () => {
  it.each([
    ['a number with a leading zero', '"slot":5', '"slot":05'],
    ['a space', '"slot":5', '"slot": 5'],
    ['a slot 0', '"slot":5', '"slot":0'],
    ['a slot that is too large', '"slot":5', '"slot":9007199254740992'],
    ['two slots', '"slot":5', '"slot":5,"slot":6'],
    ['two commands', '"command":', '"command":{"type":"batch","timeMs":1,"bytes":""},"command":'],
    ['bytes that come twice', '"bytes":', '"bytes":"AAAA","bytes":'],
    ['bytes after the bytes', '"},"chosenUpTo"', '","bytes":"AAAA"},"chosenUpTo"'],
    ['an unknown field', '"timeMs":', '"other":1,"timeMs":'],
    ['another type', '"type":"accept"', '"type":"accepted"'],
  ])('are treated like those of any other message, with %s', (_, part, changed) => {
    const text = frameOf(accept(5, bytesOf(LONG)));
    expect(text.split(part)).toHaveLength(2);
    readTwice(text.replace(part, changed));
  });
});

describe('the body of a message', () => {
  it('is its text in UTF-8', () => {
    for (const message of [
      accept(5, bytesOf(10)),
      accept(5, bytesOf(LONG)),
      forward(bytesOf(LONG)),
      { type: 'genesisRefused', clusterId: CLUSTER, reason: 'é Ł' } as const,
    ]) {
      expect(encodeBody(message).toString()).toBe(encodeMessage(message));
    }
  });
});
