/** How long what a peer has said about its timeline counts. fork-rules.test.ts has the decisions. */
import { expect, test } from 'vitest';
import type { Command } from '../../src/paxos/command.ts';
import { Forks } from '../../src/repair/forks.ts';
import { lineageAfter, lineageFor } from '../../src/storage/state/lineage.ts';
import type { PeerMessage } from '../../src/transport/messages/messages.ts';
import { Cores } from '../paxos/cores.ts';

const VALID_MS = 1_000;
const STATUS: PeerMessage = {
  type: 'status',
  epoch: 1,
  promised: { round: 1, leader: 1 },
  chosenUpTo: 1,
  appliedUpTo: 1,
  stateHash: '',
  revision: 0,
  version: '',
  floor: 0,
  suspect: false,
  disk: 'ok',
  known: [],
};
const noop = (round: number): Command => ({
  type: 'noop',
  timeMs: 0,
  ballot: { round, leader: 1 },
});
const OURS = lineageAfter(undefined, 1, noop(1));
const THEIRS = lineageAfter(undefined, 1, noop(2));

/** Replica 1 of three, which hears its peers at the given times. */
function replica(core = new Cores({ replicas: 3 }).core(1)) {
  const seen = { nowMs: 0, losses: 0, alarms: 0 };
  const forks = new Forks({
    self: 1,
    start: { lineage: OURS, level: 7 },
    core: () => core,
    clock: { nowMs: () => seen.nowMs },
    validMs: () => VALID_MS,
    observe: () => void (seen.alarms += 1),
    onLost: () => void (seen.losses += 1),
  });
  const hear = (from: number, says: 'ours' | 'theirs' | 'claim', ...times: number[]) =>
    times.map((atMs) => {
      seen.nowMs = atMs;
      const lineage = lineageFor(says === 'ours' ? OURS : THEIRS, 0);
      return forks.admits(from, { lineage, hasMajority: says === 'claim' }, STATUS);
    });
  return { forks, hear, seen };
}

test('a rival is ignored and reported once, and leaves doubt until a peer agrees', () => {
  const { forks, hear, seen } = replica();
  expect(hear(2, 'theirs', 0, 1)).toEqual([false, false]);
  expect([seen.alarms, forks.isInDoubt, forks.reportFor(2)?.hasMajority]).toEqual([1, true, false]);
  expect(hear(3, 'ours', 2)).toEqual([true]);
  expect([forks.rivals, forks.isInDoubt, forks.reportFor(2)?.hasMajority]).toEqual([
    [2],
    false,
    true,
  ]);
});

test('a peer counts until it has been silent for too long, or its link closes', () => {
  const { forks, hear } = replica();
  hear(3, 'ours', 0);
  hear(2, 'theirs', VALID_MS - 1);
  expect(forks.isInDoubt).toBe(false);
  hear(2, 'theirs', VALID_MS);
  expect(forks.isInDoubt).toBe(true);
  hear(3, 'ours', VALID_MS);
  forks.linkClosed(3);
  expect(forks.isInDoubt).toBe(true);
  forks.linkClosed(2);
  expect(forks.rivals).toEqual([]);
});

test('it gives way once, when a claim has lasted', () => {
  const { hear, seen } = replica();
  hear(2, 'claim', 0, 600, VALID_MS);
  expect(seen.losses).toBe(0);
  hear(2, 'claim', VALID_MS + 1, VALID_MS + 2);
  expect(seen.losses).toBe(1);
});

test.each<[string, (one: ReturnType<typeof replica>) => unknown]>([
  ['is withdrawn', ({ hear }) => hear(2, 'theirs', 700)],
  ['comes over a new link', ({ forks }) => forks.linkClosed(2)],
  ['follows an agreement', ({ hear }) => hear(2, 'ours', 700)],
  ['meets a majority of ours', ({ hear }) => hear(3, 'ours', 700)],
])('it does not give way to a claim that %s', (_, interrupt) => {
  const one = replica();
  one.hear(2, 'claim', 0, 600);
  interrupt(one);
  one.hear(2, 'claim', 1_200);
  expect(one.seen.losses).toBe(0);
});

test('a claim begins anew after a silence', () => {
  const { hear, seen } = replica();
  hear(2, 'claim', 0, 2 * VALID_MS);
  expect(seen.losses).toBe(0);
});

test('a replica that is still replaying its log does not look like a fork to an earlier epoch', () => {
  const first = new Cores({ replicas: 3 }).core(1);
  const membership = { ...first.membership, epoch: 2, level: 7 };
  const { forks } = replica({ ...first, membership, epochFrom: 4 });
  const peer = replica({ ...first, learner: { ...first.learner, chosenUpTo: 2 } });
  peer.forks.chosen(2, noop(1));
  const verdict = () => peer.forks.judgeEpoch(2, 2, forks.epochReportFor(2)).type;
  expect(verdict()).toBe('compatible');
  forks.chosen(2, noop(1));
  expect(verdict()).toBe('compatible');
  forks.chosen(3, { type: 'stop', timeMs: 0, membership });
  expect([verdict(), peer.seen.alarms]).toEqual(['compatible', 0]);
  expect(forks.epochReportFor(2)?.lineage.slot).toBe(3);
});
