import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { Capacity } from '../../src/api/capacity.ts';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';
import { UnsentAnswers } from '../../src/http/load.ts';

const LIMITS = { ...DEFAULT_HTTP_LIMITS, sendMs: 1000, unsentBytes: 100 };

function unsentAnswers(nowMs = () => 0): UnsentAnswers {
  return new UnsentAnswers(LIMITS, { nowMs }, new Capacity(LIMITS, { nowMs }).memory);
}

/** An answer that the kernel has not taken yet. */
function answer(): ServerResponse {
  return new ServerResponse(new IncomingMessage(new Socket()));
}

test('disconnects a client that does not read its answer in time, even if it reads slowly', () => {
  let nowMs = 0;
  const unsent = unsentAnswers(() => nowMs);
  const first = answer();
  const second = answer();
  unsent.watch(first, 10);
  nowMs = 500;
  unsent.watch(second, 20);
  nowMs = 999;
  unsent.sweep();
  expect([first.destroyed, second.destroyed, unsent.bytes]).toEqual([false, false, 30]);
  nowMs = 1000;
  unsent.sweep();
  expect([first.destroyed, second.destroyed, unsent.bytes]).toEqual([true, false, 20]);
});

test('disconnects the clients with the oldest answers if answers that cannot wait are far too large', () => {
  const unsent = unsentAnswers();
  const answers = [answer(), answer(), answer()];
  for (const each of answers) unsent.watch(each, 45);
  expect(answers.map(({ destroyed }) => destroyed)).toEqual([true, false, false]);
  expect(unsent.bytes).toBe(90);
});

test('stops counting an answer once it was read', () => {
  const unsent = unsentAnswers();
  const taken = answer();
  unsent.watch(taken, 40);
  taken.emit('close');
  expect(unsent.bytes).toBe(0);
});
