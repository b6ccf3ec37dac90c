/** The hook that makes Helm wait for the Job `apply`, and report its result. It changes nothing. */
import { UsageError } from '../process/exit-status.ts';
import { SUCCEEDED } from './cluster-record.ts';
import type { Hook } from './hook.ts';
import { DONE, repeat } from './steps.ts';

export function runAfterHook({ objects, pace, plan }: Hook): Promise<void> {
  const job = `${plan.name}-apply`;
  const log = `kubectl --namespace ${plan.namespace} logs job/${job}`;
  return repeat(pace, async () => {
    const hasFailed = await objects.hasJobFailed(job);
    const { outcome, warning } = await objects.record();
    if (outcome === '' && !hasFailed) return `waiting for the Job ${job}: ${log}`;
    if (outcome !== SUCCEEDED) throw new UsageError(outcome || `the Job ${job} has failed`, log);
    if (warning !== '' && plan.restore.from !== '') pace.say(`warning: ${warning}`);
    return DONE;
  });
}
