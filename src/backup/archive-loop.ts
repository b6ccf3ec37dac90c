/** Runs an archive's writer pass after pass, through outages of the cluster and the destination. */
import { SynodError } from '../client/client.ts';
import { messageOf } from '../runtime/errors.ts';
import { type ArchiveWriter, isFinal, openWriter, type WriterOptions } from './archive-writer.ts';
import { BackupError } from './backup-error.ts';
import { StoreError } from './stores/object-store.ts';

/** Log polling interval. Leaves room for a failover or slow upload within the 5 s lag target. */
const PASS_MS = 2_000;
/** An outage is reported again at this interval. */
const REMINDER_MS = 60_000;

/** Archives continuously until `signal` aborts, then stores the remaining writes and returns. */
export async function keepWriting(options: WriterOptions, signal: AbortSignal): Promise<void> {
  const { machine, reporter } = options;
  let writer: ArchiveWriter | undefined;
  let hasWorked = false;
  let warnedAtMs: number | undefined;
  try {
    for (;;) {
      const startMs = machine.nowMs();
      const isLast = signal.aborted;
      try {
        writer ??= await openWriter(options);
        if (isLast) return await writer.finish();
        while (await writer.pass());
        if (warnedAtMs !== undefined) reporter.note('the archive is being written again');
        [hasWorked, warnedAtMs] = [true, undefined];
      } catch (error) {
        if (isLast || isFinal(error) || (!hasWorked && isLasting(error))) throw error;
        if (startMs - (warnedAtMs ?? -Infinity) >= REMINDER_MS) {
          reporter.note(
            `Warning: the archive is falling behind: ${messageOf(error)}; trying again`,
          );
          warnedAtMs = startMs;
        }
      }
      await machine.sleep(startMs + PASS_MS - machine.nowMs(), signal);
    }
  } finally {
    await writer?.close();
  }
}

/** Whether a failure needs an operator, as wrong credentials do. */
export function isLasting(error: unknown): boolean {
  if (error instanceof SynodError) return !error.retryable && error.outcome !== 'unknown';
  if (error instanceof StoreError) return error.kind !== 'unavailable' && error.kind !== 'full';
  return !(error instanceof BackupError && error.problem === 'interrupted');
}
