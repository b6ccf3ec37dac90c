/** How quickly, and with how many messages, a leader is replaced after its process has ended. */
import { describe, expect, test } from 'vitest';
import { Cores } from '../cores.ts';

/** The leader is gone, and these replicas have seen its connection close. */
function afterEndOf(leader: number, replicas: number, seenBy: readonly number[]): Cores {
  const cores = new Cores({ replicas });
  cores.elect(leader);
  cores.run(3);
  cores.isolate(leader);
  for (const id of seenBy) cores.input(id, { type: 'linkClosed', peer: leader });
  return cores;
}

function roundsOf(cores: Cores): string[] {
  const ballots = cores.sentOf('prepare').map(({ message }) => message.ballot);
  return [...new Set(ballots.map(({ leader, round }) => `${round}.${leader}`))];
}

describe('after the connection of the leader has closed', () => {
  test.each([
    { leader: 1, others: [2, 3], successor: 2 },
    { leader: 2, others: [1, 3], successor: 3 },
    { leader: 3, others: [1, 2], successor: 1 },
  ])('$successor follows $leader in one tick, without a rival', ({ leader, others, successor }) => {
    const cores = afterEndOf(leader, 3, others);
    cores.run(1);
    expect(cores.core(successor).role.name).toBe('leader');
    cores.run(100);
    expect(roundsOf(cores)).toEqual([`1.${leader}`, `2.${successor}`]);
  });

  test('a successor that is down too costs one heartbeat', () => {
    const cores = afterEndOf(4, 5, [1, 2, 3]);
    cores.isolate(5);
    cores.run(cores.limits.heartbeatTicks);
    expect(cores.core(1).role.name).toBe('leader');
    expect(roundsOf(cores)).toEqual(['1.4', '2.1']);
  });

  test('a member without a vote is not waited for', () => {
    const cores = new Cores({ replicas: 4, nonVoting: [2] });
    cores.elect(1);
    cores.isolate(1);
    for (const id of [2, 3, 4]) cores.input(id, { type: 'linkClosed', peer: 1 });
    cores.run(1);
    expect(cores.core(3).role.name).toBe('leader');
  });

  test('a peer that sees it a little later is asked again at once', () => {
    const cores = afterEndOf(1, 3, [2]);
    cores.run(2);
    expect(cores.core(2).role.name).toBe('checking');
    cores.input(3, { type: 'linkClosed', peer: 1 });
    cores.run(1);
    expect(cores.core(2).role.name).toBe('leader');
  });

  test('a peer that goes on refusing is not asked at every tick', () => {
    const cores = afterEndOf(1, 3, [2]);
    const { heartbeatTicks, retransmitTicks } = cores.limits;
    cores.run(retransmitTicks);
    const asked = cores.sentOf('checkCampaign', 2).filter(({ to }) => to === 3);
    expect(asked).toHaveLength(heartbeatTicks);
  });
});

// Each `prepare` is answered with all open commands, which may be megabytes.
test('a candidate repeats `prepare` only after a time without progress', () => {
  const cores = new Cores({ replicas: 3 });
  cores.input(1, { type: 'campaign' });
  cores.deliver(({ to }) => to === 1);
  cores.tick(1, cores.limits.retransmitTicks - 1);
  expect(cores.sentOf('prepare')).toHaveLength(2);
  cores.tick(1);
  expect(cores.sentOf('prepare')).toHaveLength(4);
});
