import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { Capacity } from '../../src/api/admission/capacity.ts';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';
import { UnsentResponses } from '../../src/http/load.ts';

const LIMITS = { ...DEFAULT_HTTP_LIMITS, sendMs: 1000, unsentBytes: 100 };

function unsentResponses(nowMs = () => 0): UnsentResponses {
  return new UnsentResponses(LIMITS, { nowMs }, new Capacity(LIMITS, { nowMs }).memory);
}

/** A response that the kernel has not taken yet. */
function response(): ServerResponse {
  return new ServerResponse(new IncomingMessage(new Socket()));
}

test('disconnects a client that does not read its response in time, even if it reads slowly', () => {
  let nowMs = 0;
  const unsent = unsentResponses(() => nowMs);
  const first = response();
  const second = response();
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

test('disconnects the clients with the oldest responses if responses that cannot wait are far too large', () => {
  const unsent = unsentResponses();
  const responses = [response(), response(), response()];
  for (const each of responses) unsent.watch(each, 45);
  expect(responses.map(({ destroyed }) => destroyed)).toEqual([true, false, false]);
  expect(unsent.bytes).toBe(90);
});

test('stops counting a response once it was read', () => {
  const unsent = unsentResponses();
  const taken = response();
  unsent.watch(taken, 40);
  taken.emit('close');
  expect(unsent.bytes).toBe(0);
});
