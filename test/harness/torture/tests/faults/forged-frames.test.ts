/** Forged frames have valid signatures, so a replica must reject them because of their content. */
import { describe, expect, test } from 'vitest';
import { epochOf, readFrame, signChanged, strangeIncarnation } from '../../faults/forged-frames.ts';
import { macKey, verifyFrame, signFrame } from '../../../../../src/transport/signed-frame.ts';

const KEY = macKey(Buffer.from('an example of a secret'));
const OTHER_KEY = macKey(Buffer.from('another secret, as long'));
const HEADER = {
  cluster: strangeIncarnation('1'),
  from: 1,
  fromIncarnation: strangeIncarnation('2'),
  to: 2,
  toIncarnation: strangeIncarnation('3'),
  knownWrites: { sequence: 7, witnessed: 5 },
};
const BODY = { type: 'accepted', epoch: 3, ballot: { round: 4, leader: 1 }, slot: 9 };
const LINE = signFrame(KEY, HEADER, Buffer.from(JSON.stringify(BODY))).subarray(0, -1);

describe('a captured frame', () => {
  const frame = readFrame(KEY, LINE);
  if (frame === undefined) throw new Error('the frame was not recognized');

  test('is read completely', () => {
    expect(frame).toEqual({ ...HEADER, body: BODY });
    expect(epochOf(frame)).toBe(3);
  });

  test('is not recognized with another secret, or if a byte is missing', () => {
    expect(readFrame(OTHER_KEY, LINE)).toBeUndefined();
    expect(readFrame(KEY, LINE.subarray(0, -1))).toBeUndefined();
    expect(readFrame(KEY, Buffer.alloc(0))).toBeUndefined();
  });

  test('gives the same line if it is signed without changes', () => {
    expect(signChanged(KEY, frame, {}).toString()).toBe(LINE.toString());
  });

  test.each([
    { cluster: strangeIncarnation('c') },
    { cluster: '' },
    { from: 60_000 },
    { fromIncarnation: strangeIncarnation('a') },
    { toIncarnation: strangeIncarnation('b') },
  ])('gets changed headers: %j', (changes) => {
    expect(verifyFrame(KEY, signChanged(KEY, frame, changes))).toEqual({
      ...HEADER,
      body: BODY,
      ...changes,
    });
  });

  test('gets another epoch', () => {
    const forged = verifyFrame(KEY, signChanged(KEY, frame, { epoch: 1_003 }));
    expect(forged).toEqual({ ...HEADER, body: { ...BODY, epoch: 1_003 } });
  });
});

test('a heartbeat has no epoch', () => {
  const line = signFrame(KEY, HEADER, Buffer.from('{"type":"hello"}')).subarray(0, -1);
  const frame = readFrame(KEY, line);
  expect(frame === undefined ? undefined : [epochOf(frame)]).toEqual([undefined]);
});
