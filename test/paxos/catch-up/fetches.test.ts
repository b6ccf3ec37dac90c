/**
 * What an acceptor says about slots that its log no longer holds, and when a replica fetches a
 * snapshot.
 */
import { describe, expect, test } from 'vitest';
import type { Command } from '../../../src/paxos/command.ts';
import type { Accept, Status } from '../../../src/paxos/messages.ts';
import { roleCause } from '../../../src/paxos/leadership/role-causes.ts';
import { Cores } from '../cores.ts';

const EPOCH = 1;
const FIRST = { round: 1, leader: 1 };
const SECOND = { round: 2, leader: 2 };

function batch(text: string): Command {
  return { type: 'batch', timeMs: 5, bytes: new TextEncoder().encode(text) };
}

function accept(slot: number, text: string, options: Partial<Accept> = {}): Accept {
  const command = batch(text);
  return { type: 'accept', epoch: EPOCH, ballot: FIRST, slot, command, chosenUpTo: 0, ...options };
}

function statusOf(chosenUpTo: number): Status {
  return {
    type: 'status',
    epoch: EPOCH,
    promised: FIRST,
    chosenUpTo,
    appliedUpTo: chosenUpTo,
    revision: 0,
    version: '',
    floor: 0,
    suspect: false,
    stateHash: '0'.repeat(32),
    disk: 'ok',
    known: [],
  };
}

/** Replica 3 has applied slot 1 and cannot reach any peer. */
function alone(): Cores {
  const cores = new Cores({ replicas: 3 });
  cores.isolate(3);
  cores.inject(1, 3, accept(1, 'x'));
  cores.inject(1, 3, { type: 'heartbeat', epoch: EPOCH, ballot: FIRST, beat: 1, chosenUpTo: 1 });
  expect(cores.log(3)).toEqual(['x']);
  return cores;
}

describe('slots below the trim floor (I19)', () => {
  test('an `accept` is ignored, but the leader counts as heard', () => {
    const cores = alone();
    cores.input(3, { type: 'trimmed', upTo: 1 });
    const late = accept(1, 'x', { ballot: SECOND });
    const effects = cores.inject(2, 3, late);
    expect(effects.filter(({ type }) => type === 'write' || type === 'send')).toEqual([]);
    expect(cores.core(3).election.leader).toBe(2);
    const next = cores.inject(2, 3, accept(2, 'y', { ballot: SECOND }));
    expect(next.map(({ type }) => type)).toEqual(['write', 'write', 'send']);
  });

  test('a promise reports them as chosen', () => {
    const cores = alone();
    cores.input(3, { type: 'trimmed', upTo: 1 });
    cores.tick(3, 40);
    cores.inject(2, 3, { type: 'prepare', epoch: EPOCH, ballot: { round: 9, leader: 2 }, from: 1 });
    const [promise] = cores.sentOf('promise', 3);
    expect(promise?.message).toMatchObject({ chosenUpTo: 1, accepted: [] });
  });

  test('only applied slots are trimmed (I18)', () => {
    expect(() => alone().input(3, { type: 'trimmed', upTo: 2 })).toThrow('I18');
  });
});

describe('a replica whose missing slots are gone from the logs of its peers', () => {
  const trimmed = { type: 'fetched', proposals: undefined, floor: 8 } as const;

  test('asks the next peer for them, and then only for a snapshot', () => {
    const cores = alone();
    for (const peer of [1, 2]) cores.inject(peer, 3, statusOf(9));
    cores.input(3, { ...trimmed, from: 1 });
    cores.tick(3, 4);
    expect(cores.effects(3, 'fetch').at(-1)).toMatchObject({ to: 2, from: 2 });
    expect(cores.effects(3, 'fetchSnapshot')).toEqual([]);
    cores.input(3, { ...trimmed, from: 2 });
    cores.tick(3, 4);
    const asked = cores.effects(3, 'fetch').length;
    expect(cores.effects(3, 'fetchSnapshot')).toEqual([{ type: 'fetchSnapshot', to: 1, above: 1 }]);
    cores.tick(3, 400);
    expect(cores.effects(3, 'fetch')).toHaveLength(asked);
    expect(cores.effects(3, 'fetchSnapshot')).toHaveLength(1);
  });

  test('does not campaign while it fetches a snapshot, but does after that failed', () => {
    const cores = alone();
    cores.inject(1, 3, statusOf(9));
    cores.input(3, { ...trimmed, from: 1 });
    cores.tick(3, 4);
    cores.tick(3, 200);
    expect(cores.sentOf('checkCampaign', 3)).toEqual([]);
    cores.input(3, { type: 'snapshotFailed', from: 1 });
    cores.tick(3, 1);
    expect(cores.sentOf('checkCampaign', 3).length).toBeGreaterThan(0);
    cores.tick(3, 4);
    expect(cores.effects(3, 'fetch').at(-1)).toMatchObject({ to: 1 });
  });

  test('steps down before it fetches a snapshot', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(3);
    cores.isolate(3);
    cores.inject(1, 3, statusOf(99));
    cores.input(3, { ...trimmed, from: 1, floor: 98 });
    cores.tick(3, 4);
    expect(cores.effects(3, 'fetchSnapshot')).toHaveLength(1);
    expect(cores.effects(3, 'roleChanged').at(-1)).toMatchObject({
      role: 'follower',
      why: 'it needs a snapshot',
      reasonCode: roleCause('snapshot_needed'),
    });
  });

  test('keeps leading if that peer could not send a snapshot before', () => {
    const cores = new Cores({ replicas: 3 });
    cores.isolate(1);
    cores.inject(1, 3, statusOf(99));
    cores.input(3, { ...trimmed, from: 1, floor: 98 });
    cores.tick(3, 4);
    cores.input(3, { type: 'snapshotFailed', from: 1 });
    cores.elect(3);
    cores.input(3, { ...trimmed, from: 1, floor: 98 });
    cores.tick(3, 10);
    expect(cores.effects(3, 'fetchSnapshot')).toHaveLength(2);
    expect(cores.leaderRole(3).ballot.leader).toBe(3);
    cores.propose(3, 'x');
    cores.run(8);
    expect(cores.log(2).at(-1)).toBe('x');
  });
});

/** Replica 3 follows replica 1, which has more slots and was asked for them. */
function waitingForLeader(): Cores {
  const cores = alone();
  cores.answersFetches = false;
  const heartbeat = { type: 'heartbeat', epoch: EPOCH, beat: 2, chosenUpTo: 9 } as const;
  cores.inject(1, 3, { ...heartbeat, ballot: FIRST });
  cores.tick(3, 4);
  expect(cores.effects(3, 'fetch')).toMatchObject([{ to: 1, from: 2 }]);
  cores.inject(2, 3, statusOf(9));
  return cores;
}

describe('a replica that has asked a peer for slots', () => {
  test('asks another one as soon as a new leader is heard', () => {
    const cores = waitingForLeader();
    const heartbeat = { type: 'heartbeat', epoch: EPOCH, beat: 1, chosenUpTo: 9 } as const;
    cores.inject(2, 3, { ...heartbeat, ballot: SECOND });
    cores.tick(3, 4);
    expect(cores.effects(3, 'fetch').at(-1)).toMatchObject({ to: 2, from: 2 });
  });

  test('asks another one once the leader that it asked is silent', () => {
    const cores = waitingForLeader();
    cores.tick(3, 100);
    expect(cores.effects(3, 'fetch').at(-1)).toMatchObject({ to: 2, from: 2 });
  });

  test('asks another one if the link to the peer closes', () => {
    const cores = alone();
    cores.answersFetches = false;
    cores.inject(2, 3, statusOf(9));
    cores.tick(3, 4);
    expect(cores.effects(3, 'fetch')).toMatchObject([{ to: 2, from: 2 }]);
    cores.inject(1, 3, statusOf(9));
    cores.input(3, { type: 'linkClosed', peer: 1 });
    cores.tick(3, 4);
    expect(cores.effects(3, 'fetch')).toHaveLength(1);
    cores.input(3, { type: 'linkClosed', peer: 2 });
    cores.tick(3, 4);
    expect(cores.effects(3, 'fetch').at(-1)).toMatchObject({ to: 1, from: 2 });
  });
});

/** Replica 3 follows replica 1, got nothing from it, and has now asked replica 2. */
function waitingForFollower(floor?: number): Cores {
  const cores = waitingForLeader();
  cores.input(3, { type: 'fetched', from: 1, proposals: undefined, floor });
  hearLeader(cores, 4);
  expect(peersAsked(cores)).toEqual([1, 2]);
  return cores;
}

function hearLeader(cores: Cores, ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) {
    cores.inject(1, 3, { type: 'heartbeat', epoch: EPOCH, ballot: FIRST, beat: 2, chosenUpTo: 9 });
    cores.tick(3, 1);
  }
}

function peersAsked(cores: Cores): number[] {
  return cores.effects(3, 'fetch').map(({ to }) => to);
}

describe('a replica that hears its leader while it waits for slots from a follower', () => {
  test('asks the leader again after one leader timeout', () => {
    const cores = waitingForFollower();
    const { leaderTimeoutTicks } = cores.core(3).limits;
    hearLeader(cores, leaderTimeoutTicks - 4);
    expect(peersAsked(cores)).toEqual([1, 2]);
    hearLeader(cores, 8);
    expect(peersAsked(cores)).toEqual([1, 2, 1]);
  });

  test('keeps waiting if the leader has trimmed the next slot', () => {
    const cores = waitingForFollower(8);
    hearLeader(cores, 250);
    expect(peersAsked(cores)).toEqual([1, 2]);
    expect(cores.effects(3, 'fetchSnapshot')).toEqual([]);
  });

  test('waits longer for a follower that has answered late before', () => {
    const cores = waitingForFollower();
    hearLeader(cores, cores.core(3).limits.leaderTimeoutTicks + 4);
    const proposals = [{ epoch: EPOCH, ballot: FIRST, slot: 2, command: batch('y') }];
    cores.input(3, { type: 'fetched', from: 2, proposals, floor: undefined });
    cores.input(3, { type: 'fetched', from: 1, proposals, floor: undefined });
    hearLeader(cores, 250);
    expect(peersAsked(cores)).toEqual([1, 2, 1, 2]);
    expect(cores.effects(3, 'fetch').at(-1)).toMatchObject({ from: 3 });
  });
});
