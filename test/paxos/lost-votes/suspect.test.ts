/**
 * A suspect may have forgotten promises and votes. It gives no vote of any kind and continues as a
 * learner.
 */
import { beforeEach, describe, expect, test } from 'vitest';
import type { Message } from '../../../src/paxos/messages.ts';
import { Cores } from '../cores.ts';

const EPOCH = 1;
const SUSPECT = 3;
const HIGH = { round: 50, leader: 2 };

/**
 * Replica 1 leads and all slots are chosen everywhere. Then replica 3 learns that its log lost
 * writes.
 */
function started(): Cores {
  const cores = new Cores({ replicas: 3 });
  cores.elect(1);
  cores.propose(1, 'before');
  cores.run(10);
  cores.input(SUSPECT, { type: 'suspect' });
  return cores;
}

const accept: Message = {
  type: 'accept',
  epoch: EPOCH,
  ballot: HIGH,
  slot: 9,
  command: { type: 'noop', timeMs: 1, ballot: HIGH },
  chosenUpTo: 0,
};

/** Every message that asks for a vote, with the answer that a healthy replica gives. */
const ASKED: readonly (readonly [Message, answer: Message['type']])[] = [
  [{ type: 'checkCampaign', epoch: EPOCH, ballot: HIGH }, 'campaignChecked'],
  [{ type: 'prepare', epoch: EPOCH, ballot: HIGH, from: 1 }, 'promise'],
  [accept, 'accepted'],
  [{ type: 'heartbeat', epoch: EPOCH, ballot: HIGH, beat: 1, chosenUpTo: 0 }, 'heard'],
  [{ type: 'confirmLeader', epoch: EPOCH, ballot: HIGH, nonce: 1 }, 'leaderConfirmed'],
];

describe('a suspect that is asked for a vote', () => {
  test.each(ASKED)('by %o says nothing and writes nothing', (message) => {
    const cores = started();
    const { writes, acceptor } = cores.core(SUSPECT);
    const { promised } = acceptor;
    const sent = cores.sent.length;
    const effects = cores.inject(2, SUSPECT, message);
    expect(effects.filter(({ type }) => type === 'send' || type === 'write')).toEqual([]);
    expect(cores.sent).toHaveLength(sent);
    expect(cores.core(SUSPECT).writes).toBe(writes);
    expect(acceptor.promised).toEqual(promised);
    expect(acceptor.accepted.has(9)).toBe(false);
  });

  test.each(ASKED)('(a healthy replica answers %o with %o)', (message, answer) => {
    const cores = new Cores({ replicas: 3 });
    cores.inject(2, SUSPECT, message);
    expect(cores.sentOf(answer, SUSPECT)).toHaveLength(1);
  });

  test('does not refuse a ballot below its promise either', () => {
    const cores = started();
    const low = { round: 1, leader: 2 };
    cores.core(SUSPECT).acceptor.promised = HIGH;
    for (const [message] of ASKED) {
      if (message.type === 'accept' || message.type === 'prepare') {
        cores.inject(2, SUSPECT, { ...message, ballot: low });
      }
    }
    cores.inject(2, SUSPECT, {
      type: 'heartbeat',
      epoch: EPOCH,
      ballot: low,
      beat: 1,
      chosenUpTo: 0,
    });
    expect(cores.sentOf('rejected', SUSPECT)).toEqual([]);
  });
});

describe('a suspect never leads:', () => {
  test('a leader that becomes suspect steps down at once, and another takes over', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.input(1, { type: 'suspect' });
    expect(cores.core(1).role.name).toBe('follower');
    cores.run(200);
    expect(cores.roles()[0]).toBe('follower');
    expect(cores.roles()).toContain('leader');
    expect(cores.core(1).election.leader).toBeGreaterThan(1);
  });

  test.each(['checking', 'candidate'] as const)('it gives up as %s', (name) => {
    const cores = new Cores({ replicas: 3 });
    cores.isolate(2);
    if (name === 'candidate') cores.input(2, { type: 'campaign' });
    else cores.tick(2);
    expect(cores.core(2).role.name).toBe(name);
    cores.input(2, { type: 'suspect' });
    expect(cores.core(2).role.name).toBe('follower');
  });

  test('it does not campaign if it hears nobody, is asked to take over, or is told to campaign', () => {
    const cores = started();
    const { heard } = cores.core(SUSPECT).election;
    cores.inject(1, SUSPECT, {
      type: 'takeOver',
      epoch: EPOCH,
      ballot: heard,
      chosenUpTo: cores.core(SUSPECT).learner.chosenUpTo,
    });
    cores.input(SUSPECT, { type: 'campaign' });
    cores.isolate(SUSPECT);
    cores.tick(SUSPECT, 1_000);
    expect(cores.sentOf('prepare', SUSPECT)).toEqual([]);
    expect(cores.sentOf('checkCampaign', SUSPECT)).toEqual([]);
    expect(cores.core(SUSPECT).election.leader).toBeUndefined();
  });

  test('it does not lead even as the only replica', () => {
    const cores = new Cores({ replicas: 1 });
    cores.input(1, { type: 'suspect' });
    cores.tick(1, 1_000);
    expect(cores.core(1).role.name).toBe('follower');
  });
});

describe('a suspect does not help a leader:', () => {
  test('with it as the only peer, the leader chooses nothing, serves no read and steps down', () => {
    const cores = started();
    cores.cut('1>2', '2>1');
    const { chosenUpTo } = cores.core(1).learner;
    cores.propose(1, 'x');
    cores.input(1, { type: 'read', nonce: 1 });
    cores.run(20);
    expect(cores.core(1).learner.chosenUpTo).toBe(chosenUpTo);
    expect(cores.effects(1, 'readIndexed')).toEqual([]);
    cores.run(20);
    expect(cores.core(1).role.name).toBe('follower');
  });

  test('with a healthy peer, the leader does all of that', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.cut('1>2', '2>1');
    cores.propose(1, 'x');
    cores.input(1, { type: 'read', nonce: 1 });
    cores.run(100);
    expect(cores.log(1)).toEqual(['NOOP', 'x']);
    expect(cores.effects(1, 'readIndexed')).toHaveLength(1);
    expect(cores.core(1).role.name).toBe('leader');
  });
});

describe('a suspect learns', () => {
  let cores: Cores;
  beforeEach(() => {
    cores = started();
  });

  test('chosen slots from its peers, and records them', () => {
    for (const text of ['a', 'b', 'c']) cores.propose(1, text);
    cores.run(30);
    expect(cores.log(SUSPECT)).toEqual(['NOOP', 'before', 'a', 'b', 'c']);
    cores.restart(SUSPECT);
    expect(cores.core(SUSPECT).learner.chosenUpTo).toBe(5);
  });

  test('from a leader whose ballot is below its old promise, and can serve reads', () => {
    cores.core(SUSPECT).acceptor.promised = HIGH;
    cores.propose(1, 'a');
    cores.run(30);
    expect(cores.log(SUSPECT)).toEqual(['NOOP', 'before', 'a']);
    cores.input(SUSPECT, { type: 'read', nonce: 7 });
    cores.deliver();
    expect(cores.effects(SUSPECT, 'readIndexed')).toMatchObject([{ nonce: 7, readIndex: 3 }]);
  });

  test('from a leader whose ballot is below that of a candidate that never led', () => {
    const later = new Cores({ replicas: 3 });
    later.elect(1);
    later.tick(SUSPECT, later.limits.leaderTimeoutTicks);
    later.inject(2, SUSPECT, { type: 'prepare', epoch: EPOCH, ballot: HIGH, from: 1 });
    expect(later.core(SUSPECT).election.heard).toEqual(HIGH);
    later.input(SUSPECT, { type: 'suspect' });
    later.take();
    later.run(10);
    expect(later.core(SUSPECT).election.leader).toBe(1);
  });
});
