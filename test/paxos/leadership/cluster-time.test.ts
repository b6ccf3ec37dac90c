import { expect, test } from 'vitest';
import { Cores } from '../cores.ts';

/** Replica 1 wins phase 1, and nobody gets its `NOOP`. */
function leaderWithOpenNoop(): Cores {
  const cores = new Cores({ replicas: 3 });
  cores.input(1, { type: 'campaign' });
  cores.deliver(({ message }) => message.type !== 'accept');
  cores.leaderRole(1);
  return cores;
}

test('heartbeats carry the time only once the NOOP of their ballot is chosen', () => {
  const cores = leaderWithOpenNoop();
  const isTimed = (): boolean[] =>
    cores.sent.flatMap(({ message }) =>
      message.type === 'heartbeat' ? [message.timeMs !== undefined] : [],
    );
  expect(isTimed()).toEqual([false, false]);
  cores.run(cores.limits.heartbeatTicks + 1);
  expect(isTimed().at(-1)).toBe(true);
});

test('a ballot whose NOOP is not chosen outranks no stamp, not even at its own leader', () => {
  const cores = leaderWithOpenNoop();
  const rounds = (): number[] => [1, 2, 3].map((id) => cores.core(id).stampBallot.round);
  expect(rounds()).toEqual([0, 0, 0]);
  cores.run(cores.limits.heartbeatTicks + 1);
  expect(rounds()).toEqual([1, 1, 1]);
});
