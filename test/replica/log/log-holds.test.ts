/** How long, and from which slot, the log is kept for a peer that fetches the state. */
import { beforeEach, describe, expect, test } from 'vitest';
import { LogHolds } from '../../../src/replica/log/log-holds.ts';

const IDLE_MS = 100;
const PEER = 2;
const OTHER = 3;

let holds: LogHolds;
let peersChosenUpTo: Map<number, number>;
let appliedUpTo: number;

beforeEach(() => {
  holds = new LogHolds(IDLE_MS);
  peersChosenUpTo = new Map();
  appliedUpTo = 1_000;
});

function core() {
  return { learner: { appliedUpTo }, catchUp: { peersChosenUpTo } };
}

function sent(to: number, stateSlot: number, nowMs: number): void {
  holds.sent(core(), to, stateSlot, nowMs);
}

function lowest(nowMs: number): number | undefined {
  return holds.lowest(core(), nowMs);
}

/** How long the log is kept for a peer that fetches this snapshot, and then makes no progress. */
function waitedMs(stateSlot: number): number {
  sent(PEER, stateSlot, 0);
  let nowMs = 0;
  while (lowest(nowMs) !== undefined) nowMs += 10;
  return nowMs;
}

describe('a hold', () => {
  test('starts at the slot of the state, even if that is the last slot', () => {
    expect(lowest(0)).toBeUndefined();
    sent(PEER, 500, 0);
    expect(lowest(0)).toBe(500);
    sent(OTHER, 1_000, 0);
    sent(PEER, 1_000, 1);
    expect(lowest(1)).toBe(1_000);
  });

  test('for several peers is at the lowest slot', () => {
    sent(PEER, 500, 0);
    sent(OTHER, 400, 0);
    expect(lowest(0)).toBe(400);
  });

  test('follows the progress of its peer', () => {
    sent(PEER, 500, 0);
    peersChosenUpTo.set(PEER, 70);
    expect(lowest(50)).toBe(500);
    peersChosenUpTo.set(PEER, 700);
    expect(lowest(90)).toBe(700);
    // The peer last made progress at 90.
    expect(lowest(189)).toBe(700);
  });

  test('ends when its peer has every slot as of the last check', () => {
    sent(PEER, 500, 0);
    expect(lowest(0)).toBe(500);
    // It has started on the state, but may still need what was written meanwhile.
    peersChosenUpTo.set(PEER, 999);
    expect(lowest(10)).toBe(999);
    appliedUpTo = 1_100;
    expect(lowest(20)).toBe(999);
    appliedUpTo = 1_200;
    peersChosenUpTo.set(PEER, 1_100);
    expect(lowest(30)).toBeUndefined();
    appliedUpTo = 9_000;
    expect(lowest(40)).toBeUndefined();
  });

  test('ends if its peer makes no progress', () => {
    sent(PEER, 500, 0);
    expect(lowest(99)).toBe(500);
    expect(lowest(100)).toBeUndefined();
    expect(lowest(101)).toBeUndefined();
  });

  test('gives its peer as much time to start as the transfer took', () => {
    for (let nowMs = 0; nowMs <= 1_000; nowMs += 50) sent(PEER, 500, nowMs);
    expect(lowest(1_999)).toBe(500);
    expect(lowest(2_000)).toBeUndefined();
  });

  test('waits twice as long after each snapshot that its peer did not install in time', () => {
    const waits = [500, 600, 700, 800, 900, 910, 920].map((slot) => waitedMs(slot));
    expect(waits).toEqual([100, 200, 400, 800, 1_600, 3_200, 3_200]);
    sent(PEER, 930, 0);
    peersChosenUpTo.set(PEER, 931);
    expect([lowest(0), lowest(IDLE_MS)]).toEqual([931, undefined]);
    expect(waitedMs(950)).toBe(IDLE_MS);
  });

  test('does not wait longer for a peer that only had no later slot to fetch', () => {
    peersChosenUpTo.set(PEER, 500);
    expect([waitedMs(500), waitedMs(600)]).toEqual([IDLE_MS, IDLE_MS]);
  });

  test('waits only for the idle time once its peer has started on the state', () => {
    for (let nowMs = 0; nowMs <= 1_000; nowMs += 50) sent(PEER, 500, nowMs);
    peersChosenUpTo.set(PEER, 600);
    expect(lowest(1_000)).toBe(600);
    expect(lowest(1_099)).toBe(600);
    expect(lowest(1_100)).toBeUndefined();
  });

  test('does not count slots that its peer had before it lost its state as progress', () => {
    peersChosenUpTo.set(PEER, 1_000);
    sent(PEER, 995, 0);
    expect(lowest(0)).toBe(995);
    peersChosenUpTo.set(PEER, 1_001);
    appliedUpTo = 3_000;
    expect(lowest(1)).toBe(1_001);
  });

  test('moves to a later state if its peer starts again', () => {
    sent(PEER, 500, 0);
    sent(PEER, 800, 10);
    expect(lowest(10)).toBe(800);
  });
});
