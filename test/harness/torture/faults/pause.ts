/** Pauses processes, often for longer than any lease or election, and resumes them. */
import type { Fault, FaultContext } from '../fault.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawScaledMs } from './recovery.ts';

const MIN_MS = 50;
const MAX_MS = 60_000;

export const PAUSE: Fault = {
  name: 'pause',
  id: 'N3',
  title: 'SIGSTOP for 50 ms to 60 s, then SIGCONT',
  episode: pauseAndResume,
};

async function pauseAndResume(context: FaultContext): Promise<void> {
  // The leader and another replica are the most important cases.
  const affected = await drawTarget(context, [
    'leader',
    'leader',
    'nonLeader',
    'leaderAndOne',
    'minority',
    'majority',
    'all',
  ]);
  const pauseMs = drawScaledMs(context.random, MIN_MS, MAX_MS);
  const end = context.begin(
    `SIGSTOP ${namesOf(idsOf(affected))} for ${pauseMs} ms`,
    idsOf(affected),
  );
  for (const replica of affected) replica.pause();
  await context.lasts(pauseMs);
  for (const replica of affected) replica.resume();
  end();
  await becomeHealthy(context, affected);
}
