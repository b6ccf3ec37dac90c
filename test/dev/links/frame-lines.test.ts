import { Buffer } from 'node:buffer';
import { array, assert, integer, property } from 'fast-check';
import { expect, it } from 'vitest';
import { bodyTypeOf, damageLine, senderOf } from '../../../src/dev/links/frame-lines.ts';
import { Random } from '../../harness/simulator/random.ts';
import { macKey, signFrame } from '../../../src/transport/signed-frame.ts';
import { frame } from './link-kit.ts';

const NEWLINE = 0x0a;
const HEADER = {
  cluster: '',
  from: 65_535,
  fromIncarnation: 'a'.repeat(32),
  to: 2,
  toIncarnation: '',
  knownWrites: { sequence: Number.MAX_SAFE_INTEGER, witnessed: Number.MAX_SAFE_INTEGER },
};

it('reads the sender and the type of a frame that a replica signed', () => {
  const body = Buffer.from('{"type":"chosenSlots","proposals":[{"type":"batch"}]}');
  const line = signFrame(macKey(undefined), HEADER, body);
  expect(senderOf(line)).toBe(65_535);
  expect(bodyTypeOf(line)).toBe('chosenSlots');
});

it('finds no sender in a line that is not a frame', () => {
  expect(senderOf(Buffer.from('{"from":1}'))).toBeUndefined();
  expect(senderOf(Buffer.from(frame(1, 2, 'hello').slice(1)))).toBeUndefined();
  expect(bodyTypeOf(Buffer.from('\n'))).toBe('');
});

it('damages every line, and leaves a single line that is not empty', () => {
  const byte = integer({ min: 0, max: 255 }).filter((value) => value !== NEWLINE);
  const text = array(byte, { minLength: 1, maxLength: 40 });
  assert(
    property(text, integer(), (bytes, seed) => {
      const line = Buffer.from([...bytes, NEWLINE]);
      const before = Buffer.from(line);
      const random = new Random(seed);
      const damaged = damageLine(line, () => random.next());
      expect(line).toEqual(before);
      expect(damaged.equals(line)).toBe(false);
      expect(damaged.length).toBeGreaterThan(1);
      expect(damaged.indexOf(NEWLINE)).toBe(damaged.length - 1);
    }),
    { numRuns: 100 },
  );
});
