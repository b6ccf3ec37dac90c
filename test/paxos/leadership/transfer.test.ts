/** How a leader hands over to another voter. */
import { describe, expect, test } from 'vitest';
import { canPropose } from '../../../src/paxos/phase2.ts';
import { Cores } from '../cores.ts';

const EPOCH = 1;
const FIRST = { round: 1, leader: 1 };
const SECOND = { round: 2, leader: 3 };

describe('when a leader hands over', () => {
  test('it proposes nothing new until its successor leads', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.run(5);
    cores.input(1, { type: 'transfer', to: 3 });
    // A tick without a last batch ends the wait for one.
    cores.tick(1);
    expect(canPropose(cores.core(1))).toBe(false);
    cores.run(2);
    expect(cores.roles()).toEqual(['follower', 'follower', 'leader']);
    expect(cores.core(1).election.leader).toBe(3);
  });

  test('slots in flight are chosen first', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.propose(1, 'x');
    cores.input(1, { type: 'transfer', to: 3 });
    expect(cores.sentOf('takeOver')).toEqual([]);
    cores.run(5);
    expect(cores.log(1)).toContain('x');
    expect(cores.sentOf('takeOver')).not.toEqual([]);
  });

  test('a `takeOver` that overtakes the last heartbeat says itself what is chosen', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.propose(1, 'x');
    cores.input(1, { type: 'transfer', to: 3 });
    cores.deliver(({ message }) => message.type !== 'heartbeat');
    cores.tick(1);
    cores.deliver(({ message }) => message.type !== 'heartbeat');
    expect(cores.roles()).toEqual(['follower', 'follower', 'leader']);
  });

  test('a timeout ends the attempt and it keeps leading', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.isolate(3);
    cores.input(1, { type: 'transfer', to: 3 });
    cores.run(cores.limits.leaderTimeoutTicks + 1);
    expect(canPropose(cores.core(1))).toBe(true);
  });

  test('nothing happens if the successor is itself or a non-member, or if it does not lead', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    for (const to of [1, 9]) cores.input(1, { type: 'transfer', to });
    cores.input(2, { type: 'transfer', to: 3 });
    expect(canPropose(cores.core(1))).toBe(true);
    expect(cores.sentOf('takeOver')).toEqual([]);
  });

  test('a late `handOver` that was meant for an earlier ballot changes nothing', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    const request = { type: 'handOver', epoch: EPOCH, ballot: FIRST, to: 2 } as const;
    cores.inject(3, 1, request);
    cores.run(2);
    cores.leaderRole(2);
    cores.input(2, { type: 'transfer', to: 1 });
    cores.run(2);
    cores.leaderRole(1);
    cores.inject(3, 1, request);
    expect(canPropose(cores.core(1))).toBe(true);
    cores.run(50);
    cores.leaderRole(1);
  });

  test('a successor that is behind catches up first while the leader keeps leading', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.isolate(3);
    cores.propose(1, 'x');
    cores.run(2);
    const { chosenUpTo } = cores.core(1).learner;
    expect(cores.core(3).learner.chosenUpTo).toBeLessThan(chosenUpTo);
    const message = { type: 'takeOver', epoch: EPOCH, ballot: FIRST, chosenUpTo } as const;
    cores.inject(1, 3, message);
    expect(cores.core(3).role.name).toBe('follower');
    cores.leaderRole(1);
    cores.heal();
    cores.run(2 * cores.limits.leaderTimeoutTicks);
    expect(cores.core(3).learner.chosenUpTo).toBe(chosenUpTo);
    cores.inject(1, 3, message);
    expect(cores.core(3).role.name).toBe('candidate');
  });

  test('a successor with a stalled disk does not take over', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.run(5);
    cores.tick(3, 1, true);
    cores.input(1, { type: 'transfer', to: 3 });
    cores.tick(1);
    cores.deliver();
    expect(cores.sentOf('takeOver')).not.toEqual([]);
    expect(cores.core(3).role.name).toBe('follower');
    cores.leaderRole(1);
  });

  test('a successor that is asked again while its disk is slow does not start over', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.run(5);
    cores.hangDisk(3);
    cores.input(1, { type: 'transfer', to: 3 });
    cores.run(3 * cores.limits.heartbeatTicks);
    expect(cores.sentOf('takeOver').length).toBeGreaterThan(2);
    cores.wakeDisk(3);
    cores.deliver();
    expect(cores.leaderRole(3).ballot.round).toBe(FIRST.round + 1);
  });

  test('a late `takeOver` from an earlier ballot starts no campaign', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.run(5);
    cores.input(1, { type: 'transfer', to: 2 });
    cores.run(2);
    cores.input(2, { type: 'transfer', to: 3 });
    cores.run(2);
    cores.leaderRole(3);
    cores.inject(1, 2, { type: 'takeOver', epoch: EPOCH, ballot: FIRST, chosenUpTo: 1 });
    expect(cores.core(2).role.name).toBe('follower');
  });

  test('a late `takeOver` from a failed hand-over starts no campaign', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.run(5);
    const { chosenUpTo } = cores.core(1).learner;
    const late = { type: 'takeOver', epoch: EPOCH, ballot: FIRST, chosenUpTo } as const;
    cores.propose(1, 'x');
    cores.deliver();
    cores.inject(1, 2, late);
    expect(cores.core(2).role.name).toBe('follower');
    cores.run(5);
    cores.inject(1, 2, late);
    expect(cores.core(2).role.name).toBe('follower');
    cores.inject(1, 2, { ...late, chosenUpTo: cores.core(1).learner.chosenUpTo });
    expect(cores.core(2).role.name).toBe('candidate');
  });

  test('a `takeOver` that arrives after the leader fell silent starts no campaign', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.run(5);
    const { chosenUpTo } = cores.core(1).learner;
    cores.isolate(2);
    cores.tick(2, 3 * cores.limits.leaderTimeoutTicks);
    cores.inject(1, 2, { type: 'takeOver', epoch: EPOCH, ballot: FIRST, chosenUpTo });
    expect(cores.core(2).role.name).not.toBe('candidate');
  });

  test("only the leader's own `takeOver` counts", () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.inject(3, 2, { type: 'takeOver', epoch: EPOCH, ballot: FIRST, chosenUpTo: 1 });
    expect(cores.core(2).role.name).toBe('follower');
  });
});

function led(): Cores {
  const cores = new Cores({ replicas: 3 });
  cores.elect(1);
  cores.run(5);
  return cores;
}

function handOver(cores: Cores): Cores {
  cores.input(1, { type: 'transfer', to: 3 });
  cores.propose(1, 'last');
  return cores;
}

describe('with a last batch', () => {
  test('the leader answers `prepare` without another write, and nothing is inherited', () => {
    const cores = handOver(led());
    expect(canPropose(cores.core(1))).toBe(false);
    cores.hangDisk(1);
    cores.isolate(2);
    cores.deliver();
    expect(cores.leaderRole(3).ballot).toEqual(SECOND);
    expect(cores.log(1)).toEqual(['NOOP', 'last']);
    expect(cores.chosen(3).at(-1)?.ballot).toEqual(FIRST);
    expect(cores.effects(3, 'fetch')).toEqual([]);
  });

  test('the successor campaigns while it still writes its vote for that batch', () => {
    const cores = led();
    cores.hangDisk(3);
    handOver(cores).deliver(({ from, to }) => from === 1 && to === 3);
    expect(cores.roles()).toEqual(['leader', 'follower', 'candidate']);
    expect(cores.sentOf('prepare', 3)).toEqual([]);
  });

  test('the promise in advance does not leave before it is durable', () => {
    const cores = led();
    cores.hangDisk(1);
    handOver(cores).deliver();
    expect(cores.sentOf('promise', 1).filter(({ to }) => to === 3)).toEqual([]);
  });

  test('a `prepare` that overtakes the votes makes the successor inherit the batch', () => {
    const cores = handOver(led());
    cores.deliver(({ message, to }) => to !== 1 || message.type !== 'accepted');
    cores.run(5);
    for (const id of [1, 2, 3]) expect(cores.log(id)).toEqual(['NOOP', 'last', 'NOOP']);
    expect(cores.chosen(3)[1]?.ballot).toEqual(SECOND);
  });

  test('a follower that hears the successor first needs no fetch to learn the batch', () => {
    const cores = handOver(led());
    cores.deliver(({ from, message, to }) => from !== 1 || to !== 2 || message.type === 'accept');
    expect(cores.log(2)).toEqual(['NOOP']);
    cores.deliver();
    expect(cores.log(2)).toEqual(['NOOP', 'last', 'NOOP']);
    expect(cores.effects(2, 'fetch')).toEqual([]);
  });

  test('a late announcement does not choose what was accepted in another ballot', () => {
    const cores = led();
    cores.propose(1, 'lost');
    cores.deliver(({ to }) => to === 2);
    const heartbeat = { type: 'heartbeat', epoch: EPOCH, beat: 1 } as const;
    cores.inject(3, 2, { ...heartbeat, ballot: { round: 3, leader: 3 }, chosenUpTo: 1 });
    cores.inject(3, 2, { ...heartbeat, ballot: SECOND, chosenUpTo: 2 });
    expect(cores.log(2)).toEqual(['NOOP']);
  });

  test('if the successor fails, the leader goes on in a new ballot', () => {
    const cores = led();
    cores.isolate(3);
    handOver(cores).run(cores.limits.leaderTimeoutTicks + 2);
    expect(cores.leaderRole(1).ballot).toEqual({ round: 3, leader: 1 });
    expect(cores.log(2)).toEqual(['NOOP', 'last', 'NOOP']);
    expect(canPropose(cores.core(1))).toBe(true);
  });

  test('a second request allows no further batch', () => {
    const cores = handOver(led());
    cores.input(1, { type: 'transfer', to: 2 });
    expect(canPropose(cores.core(1))).toBe(false);
  });

  test('without a batch, the leader hands over at the next tick', () => {
    const cores = led();
    cores.input(1, { type: 'transfer', to: 3 });
    cores.run(1);
    expect(cores.leaderRole(3).ballot).toEqual(SECOND);
  });

  test('while a batch is in flight, it waits for another, but only until a heartbeat', () => {
    const cores = led();
    cores.propose(1, 'x');
    cores.input(1, { type: 'transfer', to: 3 });
    cores.tick(1, cores.limits.heartbeatTicks);
    expect(canPropose(cores.core(1))).toBe(true);
    cores.tick(1);
    expect(canPropose(cores.core(1))).toBe(false);
    cores.deliver();
    expect(cores.leaderRole(3).ballot).toEqual(SECOND);
  });

  test.for([
    { what: 'is silent', spoil: (cores: Cores) => cores.run(cores.limits.heartbeatTicks + 1) },
    {
      what: 'has closed its connection',
      spoil: (cores: Cores) => cores.input(1, { type: 'linkClosed', peer: 3 }),
    },
    {
      what: 'lacks the last slots',
      spoil: (cores: Cores) => {
        for (const text of 'abcd') cores.propose(1, text);
        cores.deliver();
      },
    },
  ])('a successor that $what gets no promise, so the leader keeps its ballot', ({ spoil }) => {
    const cores = led();
    cores.isolate(3);
    spoil(cores);
    cores.input(1, { type: 'transfer', to: 3 });
    expect(canPropose(cores.core(1))).toBe(false);
    cores.run(cores.limits.leaderTimeoutTicks + 1);
    expect(cores.leaderRole(1).ballot).toEqual(FIRST);
    expect(canPropose(cores.core(1))).toBe(true);
  });
});
