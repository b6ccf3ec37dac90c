/** Detecting that replicas hold different states, and which one is wrong. */
import { beforeEach, describe, expect, test } from 'vitest';
import { Divergence } from '../../src/repair/divergence.ts';
import { Cores } from '../paxos/cores.ts';

const KEPT_SLOTS = 4096;

let reasons: string[];

function divergence(replicas: number, self = 1): Divergence {
  const { membership } = new Cores({ replicas });
  const start = { slot: 0, hash: 'start' };
  return new Divergence({
    forks: { isInDoubt: false, warning: undefined },
    self,
    membership,
    start,
    onDiverged: (reason) => reasons.push(reason.text),
  });
}

beforeEach(() => {
  reasons = [];
});

describe('of three replicas', () => {
  test('equal states cause no warning', () => {
    const own = divergence(3);
    own.applied(1, () => 'a');
    own.hear(2, { slot: 1, hash: 'a' });
    own.hear(3, { slot: 0, hash: 'start' });
    expect(own.latest).toEqual({ slot: 1, hash: 'a' });
    expect([own.warning, reasons]).toEqual([undefined, []]);
  });

  test('a replica that differs from both others is wrong, which is reported once', () => {
    const own = divergence(3);
    own.applied(1, () => 'a');
    own.applied(2, () => 'b');
    own.hear(2, { slot: 1, hash: 'x' });
    expect(reasons).toEqual([]);
    own.hear(2, { slot: 2, hash: 'y' });
    own.hear(3, { slot: 1, hash: 'x' });
    own.hear(3, { slot: 1, hash: 'x' });
    expect(reasons).toEqual([
      'its state differs from that of replica 2 at slot 2, replica 3 at slot 1',
    ]);
  });

  test('a replica is not wrong if the two others differ from it in different ways', () => {
    const own = divergence(3);
    own.applied(1, () => 'a');
    own.applied(2, () => 'b');
    own.hear(2, { slot: 1, hash: 'x' });
    own.hear(3, { slot: 2, hash: 'y' });
    own.hear(3, { slot: 1, hash: 'z' });
    expect(reasons).toEqual([]);
    expect(own.warning?.text).toBe(
      'its state differs from that of replica 2 at slot 1, replica 3 at slot 1',
    );
  });

  test('a difference is forgotten once the peer agrees again', () => {
    const own = divergence(3);
    own.applied(1, () => 'a');
    own.applied(2, () => 'b');
    own.hear(2, { slot: 1, hash: 'x' });
    own.hear(2, { slot: 2, hash: 'b' });
    own.hear(3, { slot: 1, hash: 'x' });
    expect(reasons).toEqual([]);
  });

  test('reports of two peers are compared for a slot that both have reported at some time', () => {
    const own = divergence(3);
    for (let slot = 1; slot <= 300; slot += 1) {
      own.applied(slot, () => `${slot}`);
      if (slot % 2 === 0) own.hear(2, { slot, hash: `other ${slot}` });
      if (slot === 299) own.hear(3, { slot: 100, hash: 'other 100' });
    }
    expect(reasons).toEqual([]);
    own.hear(3, { slot: 298, hash: 'other 298' });
    expect(reasons).toHaveLength(1);
  });

  test('a difference between two replicas is only a warning, until they agree again', () => {
    const own = divergence(3);
    own.applied(1, () => 'a');
    own.hear(2, { slot: 1, hash: 'x' });
    expect(own.warning?.text).toBe('its state differs from that of replica 2 at slot 1');
    own.applied(2, () => 'b');
    own.hear(2, { slot: 2, hash: 'b' });
    expect([own.warning, reasons]).toEqual([undefined, []]);
  });

  test('a report about a slot that is not applied yet is compared later', () => {
    const own = divergence(3);
    own.hear(2, { slot: 2, hash: 'x' });
    own.hear(2, { slot: 3, hash: 'later' });
    own.applied(1, () => 'a');
    expect(own.warning).toBeUndefined();
    own.applied(2, () => 'b');
    expect(own.warning?.text).toBe('its state differs from that of replica 2 at slot 2');
  });

  test('a report about a slot whose hash is no longer kept is ignored', () => {
    const own = divergence(3);
    for (let slot = 1; slot <= KEPT_SLOTS + 1; slot += 1) own.applied(slot, () => `${slot}`);
    own.hear(2, { slot: 1, hash: 'x' });
    own.hear(3, { slot: 1, hash: 'x' });
    expect([own.warning, reasons]).toEqual([undefined, []]);
    own.hear(2, { slot: 2, hash: '2' });
    own.hear(3, { slot: 3, hash: 'x' });
    expect(own.warning?.text).toBe('its state differs from that of replica 3 at slot 3');
  });
});

test('of five replicas, three others are a majority and two are not', () => {
  const own = divergence(5);
  own.applied(1, () => 'a');
  for (const id of [2, 3]) own.hear(id, { slot: 1, hash: 'x' });
  expect(reasons).toEqual([]);
  own.hear(4, { slot: 1, hash: 'x' });
  expect(reasons).toHaveLength(1);
});

test('of two replicas, neither can be proved wrong', () => {
  const own = divergence(2);
  own.applied(1, () => 'a');
  own.hear(2, { slot: 1, hash: 'x' });
  expect(reasons).toEqual([]);
  expect(own.warning).toBeDefined();
});

test('a state is in doubt if the leader differs and no majority shares it, or a majority differs', () => {
  const own = divergence(3);
  const doubts = () => [1, 2, 3].map((leader) => own.isInDoubt(leader));
  own.applied(1, () => 'a');
  own.hear(2, { slot: 1, hash: 'x' });
  expect(doubts()).toEqual([false, true, false]);
  own.hear(3, { slot: 1, hash: 'a' });
  expect(doubts()).toEqual([false, false, false]);
  own.hear(3, { slot: 1, hash: 'y' });
  expect(doubts()).toEqual([true, true, true]);
});

test('under load, a wrong state is found although no two replicas report at the same moment', () => {
  const all = [1, 2, 3].map((id) => divergence(3, id));
  for (let slot = 1; slot <= 1_000; slot += 1) {
    for (const [at, one] of all.entries()) one.applied(slot, () => `${at === 0} ${slot}`);
    if (slot % 70 !== 0) continue;
    const from = (slot / 70) % 3;
    const report = all[from]?.nextReport();
    for (const [at, one] of all.entries()) if (report && at !== from) one.hear(from + 1, report);
  }
  expect(reasons).toHaveLength(1);
});

test('after a restart, it reports no slot from before its start', () => {
  const own = new Divergence({
    forks: { isInDoubt: false, warning: undefined },
    self: 1,
    membership: new Cores({ replicas: 3 }).membership,
    start: { slot: 5, hash: 'a' },
    onDiverged: () => undefined,
  });
  own.hear(2, { slot: 5, hash: 'x' });
  expect(own.nextReport()).toEqual({ slot: 5, hash: 'a' });
});
