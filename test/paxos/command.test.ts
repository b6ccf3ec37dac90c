/** The comparison behind the assertions that a slot has one command. */
import { expect, test } from 'vitest';
import { type Command, isSameCommand } from '../../src/paxos/command.ts';

/** In the middle of other bytes, as a decoded message has it. */
function batchAt(offset: number, length: number, changedAt = -1): Command {
  const bytes = new Uint8Array(32).fill(offset).subarray(offset, offset + length);
  for (let at = 0; at < length; at += 1) bytes[at] = at === changedAt ? 0xff : at;
  return { type: 'batch', timeMs: 0, bytes };
}

test.each([0, 1, 3, 4, 5, 8, 11])('batches of %i bytes differ by any one of them', (length) => {
  const batch = batchAt(1, length);
  expect(isSameCommand(batch, batchAt(6, length))).toBe(true);
  expect(isSameCommand(batch, batchAt(6, length + 1))).toBe(false);
  for (let at = 0; at < length; at += 1)
    expect(isSameCommand(batch, batchAt(6, length, at))).toBe(false);
});
