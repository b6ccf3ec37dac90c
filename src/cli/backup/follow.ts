/** `synod backup --follow`: runs an archive's writer until a signal arrives. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type ArchiveWriter, openWriter, type WriterOptions } from '../../backup/archive-writer.ts';
import { ClusterFeed } from '../../backup/cluster-feed.ts';
import type { Encryption } from '../../backup/encryption.ts';
import { openStore } from '../../backup/stores/locations.ts';
import { SynodError } from '../../client/client.ts';
import { messageOf } from '../../config/unknown-values.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { NewerFormatError } from '../../storage/database/storage-error.ts';
import type { Call } from '../command-tree.ts';
import { parseDuration } from '../durations.ts';
import { reporterOf } from '../progress.ts';
import { backupFailure } from './failures.ts';

interface FollowOptions {
  readonly every?: string;
  readonly retain?: string;
}

/** Log polling interval. Leaves room for a failover or slow upload within the 5 s lag target. */
const ROUND_MS = 2_000;
/** An outage is reported again at this interval. */
const REMINDER_MS = 60_000;
/** How long to keep archiving the remaining writes after a termination signal. */
const STOP_MS = 5_000;
const UNFINISHED = 'stopped before the last writes, or a new base, were stored';

export async function follow(
  { args, options, session }: Call<FollowOptions>,
  encryption: Encryption,
): Promise<void> {
  const [place = ''] = args;
  if (place === '' || place === '-')
    throw new UsageError('name a folder or s3://BUCKET/PATH: synod backup --follow DEST');
  const baseEveryMs = parseDuration('--every', options.every ?? '1d');
  const retainMs = parseDuration('--retain', options.retain ?? '7d');
  const store = await openStore(place);
  const feed = new ClusterFeed(session.endpoints, (endpoints) => session.connectTo(endpoints));
  const reporter = reporterOf(session.out);
  const stopping = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      stopping.abort();
      setTimeout(() => {
        reporter.note(`synod: ${UNFINISHED}`);
        process.exit(EXIT.notDone);
      }, STOP_MS).unref();
    });
  }
  await keepWriting({ feed, store, encryption, baseEveryMs, retainMs, reporter }, stopping.signal);
}

/** Archives continuously until `signal` aborts, then stores the remaining writes and returns. */
async function keepWriting(options: WriterOptions, signal: AbortSignal): Promise<void> {
  const { reporter } = options;
  let writer: ArchiveWriter | undefined;
  let hasWorked = false;
  let warnedAtMs: number | undefined;
  try {
    for (let isLast = false; !isLast;) {
      const startMs = performance.now();
      isLast = signal.aborted;
      try {
        writer ??= await openWriter(options);
        while (await writer.round());
        if (warnedAtMs !== undefined) reporter.note('the archive is being written again');
        [hasWorked, warnedAtMs] = [true, undefined];
      } catch (error) {
        const isFinal =
          error instanceof NewerFormatError || backupFailure(error) instanceof UsageError;
        if (isLast || isFinal || (!hasWorked && isLasting(error))) throw error;
        if (startMs - (warnedAtMs ?? -Infinity) >= REMINDER_MS) {
          reporter.note(
            `Warning: the archive is falling behind: ${messageOf(error)}; trying again`,
          );
          warnedAtMs = startMs;
        }
      }
      const restMs = Math.max(0, startMs + ROUND_MS - performance.now());
      await sleep(restMs, undefined, { signal }).catch(() => undefined);
    }
    await writer?.idle();
    if (writer?.isRestorable !== true) throw new CommandError(EXIT.notDone, UNFINISHED);
  } finally {
    await writer?.close();
  }
}

/** Whether a failure needs an operator, as wrong credentials do. */
export function isLasting(error: unknown): boolean {
  if (error instanceof SynodError) return !error.retryable && error.outcome !== 'unknown';
  const failure = backupFailure(error);
  return !(failure instanceof CommandError && failure.status === EXIT.notDone);
}
