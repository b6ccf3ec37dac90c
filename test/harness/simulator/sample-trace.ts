/** Records `src/ui/runs/sample-run.jsonl`, the sample in the view "Runs" (see sample-run.test.ts). */
import { type Case, runCase } from './case.ts';
import { SAMPLE_ENDS } from './directed/sample-run.ts';
import { formatTrace, traceFileOf } from './trace/trace-file.ts';

const SAMPLE: Case = { seed: 11, replicas: 3, plan: { directed: 'leaderCrashes' } };

/** Without the checks that end every world. If a rule is violated earlier, it ends with that. */
export function sampleRun(): string {
  const outcome = runCase({ ...SAMPLE, isRecording: true });
  const end = outcome.trace.findIndex(({ event }) => 'text' in event && event.text === SAMPLE_ENDS);
  const trace = outcome.trace
    .slice(0, end === -1 ? undefined : end)
    .filter(({ event }) => event.type !== 'world');
  return formatTrace(traceFileOf(SAMPLE, { ...outcome, trace }));
}
