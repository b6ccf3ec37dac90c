/** On a slow network, a leader waits long before it repeats a message, unless it was surely lost. */
import { expect, test } from 'vitest';
import { Cores } from './cores.ts';

const EXTRA_TICKS = 500;

function runSlowly(cores: Cores, ticks: number): void {
  for (let tick = 0; tick < ticks; tick += 1) {
    cores.input(1, { type: 'tick', diskStalled: false, extraTicks: EXTRA_TICKS });
    cores.deliver();
  }
}

/** Two proposals and the round of a read are lost, and then the followers answer again. */
function afterLoss(between: (cores: Cores) => void) {
  const cores = new Cores({ replicas: 3 });
  cores.elect(1);
  runSlowly(cores, 1);
  const { heartbeatTicks, leaderTimeoutTicks } = cores.limits;
  const before = cores.core(1).learner.chosenUpTo;
  cores.isolate(1);
  cores.propose(1, 'before');
  cores.input(1, { type: 'read', nonce: 1 });
  between(cores);
  runSlowly(cores, leaderTimeoutTicks);
  cores.propose(1, 'after');
  runSlowly(cores, leaderTimeoutTicks);
  cores.heal();
  runSlowly(cores, heartbeatTicks + 1);
  const { learner, role } = cores.core(1);
  const isRead = role.name === 'leader' && role.reads.round === undefined;
  return { chosen: learner.chosenUpTo - before, isRead };
}

test('a follower whose connection closed gets the lost messages as soon as it answers again', () => {
  const result = afterLoss((cores) => cores.input(1, { type: 'linkClosed', peer: 2 }));
  expect(result).toEqual({ chosen: 2, isRead: true });
});

test('a follower that was only silent does not, because they may still be on their way', () => {
  expect(afterLoss(() => undefined)).toEqual({ chosen: 0, isRead: false });
});
