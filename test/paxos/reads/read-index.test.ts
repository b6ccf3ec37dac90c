/**
 * Read index: the leader notes its `chosenUpTo`, then a phase 2 quorum confirms it with a new
 * nonce.
 */
import { describe, expect, test } from 'vitest';
import type { Effect } from '../../../src/paxos/effects.ts';
import { Cores } from '../cores.ts';

const EPOCH = 1;

function indexes(cores: Cores, id: number): number[] {
  return cores.effects(id, 'readIndexed').map(({ readIndex }) => readIndex);
}

function refusals(effects: readonly Effect[]): Effect[] {
  return effects.filter(({ type }) => type === 'readRefused');
}

describe('at the leader', () => {
  test('the read index is `chosenUpTo` from before the confirmation, whatever is chosen meanwhile', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.input(1, { type: 'read', nonce: 7 });
    cores.propose(1, 'x');
    cores.deliver(({ message }) => !message.type.startsWith('leaderConfirmed'));
    expect(cores.log(1)).toEqual(['NOOP', 'x']);
    cores.deliver();
    expect(indexes(cores, 1)).toEqual([1]);
  });

  test('there is no read index before the `NOOP` of its own ballot is chosen (M50)', () => {
    const cores = new Cores({ replicas: 3 });
    cores.input(1, { type: 'campaign' });
    cores.deliver(({ message }) => !message.type.startsWith('accept'));
    cores.leaderRole(1);
    cores.input(1, { type: 'read', nonce: 7 });
    cores.deliver(({ message }) => !message.type.startsWith('accept'));
    expect(cores.sentOf('confirmLeader')).toEqual([]);
    cores.run(1);
    expect(indexes(cores, 1)).toEqual([1]);
  });

  test('there is no read index unless a quorum confirms', () => {
    const cores = new Cores({ replicas: 5 });
    cores.elect(1);
    cores.input(1, { type: 'read', nonce: 7 });
    cores.deliver(({ to, from }) => to === 2 || from === 2);
    expect(indexes(cores, 1)).toEqual([]);
    cores.deliver();
    expect(indexes(cores, 1)).toEqual([1]);
  });

  test('a phase 2 quorum of the membership must confirm', () => {
    const cores = new Cores({ replicas: 4, quorums: { phase1: 3, phase2: 2 } });
    cores.elect(1);
    cores.input(1, { type: 'read', nonce: 7 });
    cores.deliver(({ to, from }) => to === 2 || from === 2);
    expect(indexes(cores, 1)).toEqual([1]);
  });

  test('a late answer confirms its own round after a retry, and no later round (M51)', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.input(1, { type: 'read', nonce: 7 });
    cores.deliver(({ to }) => to !== 1);
    const late = cores.take(({ message }) => message.type === 'leaderConfirmed');
    cores.take();
    cores.tick(1, cores.limits.retransmitTicks);
    const nonces = cores.sentOf('confirmLeader').map(({ message }) => message.nonce);
    expect(nonces).toEqual(Array(4).fill(nonces[0]));
    // A repeated request starts no further round.
    for (const nonce of [7, 8]) cores.input(1, { type: 'read', nonce });
    cores.take();
    expect(late).toHaveLength(2);
    for (const { from, message } of late) cores.inject(from, 1, message);
    expect(indexes(cores, 1)).toEqual([1]);
    cores.deliver();
    expect(indexes(cores, 1)).toEqual([1, 1]);
  });

  test('answers that take longer than the first retry still confirm in the end', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    const halfWayTicks = Math.ceil(0.8 * cores.limits.retransmitTicks);
    const underWay: { readonly dueAt: number; readonly sent: ReturnType<Cores['take']>[number] }[] =
      [];
    cores.input(1, { type: 'read', nonce: 7 });
    for (let now = 0; now < 20 * halfWayTicks; now += 1) {
      underWay.push(...cores.take().map((sent) => ({ dueAt: now + halfWayTicks, sent })));
      for (let next = underWay[0]; next !== undefined && next.dueAt <= now; next = underWay[0]) {
        underWay.shift();
        cores.inject(next.sent.from, next.sent.to, next.sent.message);
      }
      cores.tick(1, 1);
    }
    expect(indexes(cores, 1)).toEqual([1]);
  });

  test('reads that arrive before a round starts share it, and later ones wait for the next', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.input(1, { type: 'read', nonce: 1 });
    cores.inject(2, 1, { type: 'readIndex', epoch: EPOCH, nonce: 2 });
    cores.inject(3, 1, { type: 'readIndex', epoch: EPOCH, nonce: 3 });
    expect(cores.sentOf('confirmLeader')).toHaveLength(2);
    cores.deliver();
    expect(cores.sentOf('confirmLeader')).toHaveLength(3);
    expect(cores.sentOf('readIndexed').map(({ to }) => to)).toEqual([2, 3]);
  });

  test('a further round of a tick asks the quickest quorum, and all peers at the next tick', () => {
    const cores = new Cores({ replicas: 3 });
    const asked = () => cores.sentOf('confirmLeader').map(({ to }) => to);
    cores.elect(1);
    cores.input(1, { type: 'read', nonce: 1 });
    cores.deliver();
    cores.isolate(2);
    cores.input(1, { type: 'read', nonce: 2 });
    cores.deliver();
    expect([asked(), indexes(cores, 1)]).toEqual([[2, 3, 2], [1]]);
    cores.tick(1, 1);
    cores.deliver();
    expect([asked(), indexes(cores, 1)]).toEqual([
      [2, 3, 2, 2, 3],
      [1, 1],
    ]);
  });

  test('a single replica needs no confirmation', () => {
    const cores = new Cores({ replicas: 1 });
    cores.run(2);
    cores.input(1, { type: 'read', nonce: 7 });
    expect(indexes(cores, 1)).toEqual([1]);
  });
});

describe('an acceptor', () => {
  test('that promised a higher ballot refuses, and the deposed leader gives no read index', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.isolate(1);
    cores.tick(2, 40);
    cores.tick(3, 40);
    cores.input(3, { type: 'campaign' });
    cores.deliver();
    cores.leaderRole(3);
    cores.heal();
    cores.take();
    cores.input(1, { type: 'read', nonce: 7 });
    cores.deliver(({ message }) => ['confirmLeader', 'leaderConfirmed'].includes(message.type));
    expect(indexes(cores, 1)).toEqual([]);
    expect(cores.sentOf('leaderConfirmed')).toEqual([]);
    expect(cores.sentOf('rejected').map(({ to }) => to)).toEqual([1, 1]);
  });
});

describe('at a follower', () => {
  test('a read asks the leader, which starts a new round for it', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.propose(1, 'x');
    cores.run(6);
    cores.input(2, { type: 'read', nonce: 7 });
    cores.deliver();
    expect(cores.effects(2, 'readIndexed')).toMatchObject([
      { nonce: 7, readIndex: 2, ballot: { round: 1, leader: 1 } },
    ]);
  });

  test('a read is refused if there is no leader, or if the replica that was asked does not lead', () => {
    const cores = new Cores({ replicas: 3 });
    expect(refusals(cores.input(2, { type: 'read', nonce: 7 }))).toHaveLength(1);
    cores.elect(1);
    cores.input(1, { type: 'tick', diskStalled: true });
    cores.input(2, { type: 'read', nonce: 8 });
    cores.deliver();
    expect(cores.effects(2, 'readRefused').map(({ nonce }) => nonce)).toEqual([7, 8]);
  });
});
