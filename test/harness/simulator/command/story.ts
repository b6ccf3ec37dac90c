/** Prints a recorded run as a diagram with lanes. */
import type { Outcome } from '../case.ts';
import { drawLanes } from '../trace/lanes.ts';
import type { TraceView } from './options.ts';

/** Most failures can be understood from this many lines. */
const MAX_LINES = 400;

export function printStory({ plan, trace }: Outcome, { isComplete }: TraceView): void {
  const { columns, isTTY } = process.stdout;
  const lines = drawLanes(trace, {
    replicas: plan.replicas + plan.strangers,
    width: isTTY ? columns : undefined,
    maxLines: isComplete ? undefined : MAX_LINES,
    isComplete,
  });
  process.stdout.write(`\n${lines.join('\n')}\n`);
}
