/**
 * Keeps an archive up to date. Each pass stores the log slots chosen since the previous pass.
 * Base backups, checks and pruning run in the background, so that they do not delay the log, and a
 * destination that refuses the log does not stop them.
 *
 * The writer can recover all its state from the archive, so it may be killed at any moment.
 */
import { messageOf } from '../runtime/errors.ts';
import { AssertionFailed } from '../runtime/assert.ts';
import { NewerFormatError } from '../storage/database/storage-error.ts';
import {
  type ByteStream,
  checkWhileStoring,
  type OpenedBackup,
} from '../recovery/backup-streams.ts';
import { areOtherRuns, runAt } from '../storage/state/lineage.ts';
import { claimArchive } from './archive-manifest.ts';
import { isComplete, type Label, momentText, type Position } from './archive-names.ts';
import { pruneArchive } from './archive-retention.ts';
import type { Archive } from './archive.ts';
import { BackupError } from './backup-error.ts';
import { type CopierOptions, LogCopier } from './log-copier.ts';
import type { Machine } from './machine.ts';
import { metered } from './reporter.ts';
import { type ObjectStore, StoreError } from './stores/object-store.ts';

export interface WriterOptions extends CopierOptions {
  readonly store: ObjectStore;
  readonly machine: Machine;
  readonly baseEveryMs: number;
  readonly retainMs: number;
  /** The name under which the cluster watches the archive. */
  readonly destination?: string;
}

/** How often the writer checks the archive, and reports a good backup to the cluster. */
export const REPORT_MS = 30_000;
/** A long log is listed less often: after this long for each file, but at least once an hour. */
const LIST_MS_PER_FILE = 100;
const MAX_LIST_MS = 3_600_000;
/**
 * To bound restore time, a new base backup is taken after this many bytes of log, or after twice
 * the last base backup's size if that is larger.
 */
const LOG_BYTES_PER_BASE = 1024 ** 3;
/** Failed jobs are retried with exponential backoff, since a base reads the whole state. */
const MIN_BACKOFF_MS = 1_000;
const MAX_BACKOFF_MS = 300_000;
export const UNFINISHED = 'stopped before the last writes, or a new base, were stored';

/** Work that runs in the background, one run at a time. */
interface Job {
  /** What a warning says if it fails. */
  readonly failure: string;
  readonly maxBackoffMs: number;
  running?: Promise<void> | undefined;
  backoffMs?: number;
  notBeforeMs?: number;
}

/** Opens or creates the archive, and finds where its log continues. */
export async function openWriter(options: WriterOptions): Promise<ArchiveWriter> {
  const { encryption, feed, reporter, store } = options;
  const archive = await claimArchive(store, (await feed.position()).clusterId, encryption);
  if (encryption.problem !== undefined) reporter.note(`Warning: ${encryption.problem}`);
  // Resume at the end of the archived log even if a base backup is newer, to leave no gap.
  const end = (await archive.latest()) ?? (await archive.bases()).at(-1);
  if (end !== undefined) reporter.note(`continuing the archive after ${momentText(end)}`);
  return new ArchiveWriter(options, archive, new LogCopier(options, archive, end));
}

/** Whether neither waiting nor a restart helps. */
export function isFinal(error: unknown): boolean {
  if (error instanceof StoreError) return error.kind === 'misconfigured';
  if (!(error instanceof BackupError))
    return error instanceof NewerFormatError || error instanceof AssertionFailed;
  return ['other-cluster', 'other-history', 'other-recipients', 'unfit-recipients'].includes(
    error.problem,
  );
}

export class ArchiveWriter {
  readonly #options: WriterOptions;
  readonly #archive: Archive;
  readonly #log: LogCopier;
  readonly #closing = new AbortController();
  readonly #jobs: Readonly<Record<'base' | 'report' | 'prune', Job>> = {
    base: { failure: 'no base was taken', maxBackoffMs: MAX_BACKOFF_MS },
    report: { failure: 'the archive was not reported as good', maxBackoffMs: REPORT_MS },
    prune: { failure: 'old files were not deleted', maxBackoffMs: MAX_BACKOFF_MS },
  };
  /** The newest base, if it and the log after it were complete at the last check. */
  #base: Label | 'unchecked' | 'needed' = 'unchecked';
  #nextBaseAtBytes = LOG_BYTES_PER_BASE;
  #listAtMs = 0;
  #isPruneDue = false;

  constructor(options: WriterOptions, archive: Archive, log: LogCopier) {
    this.#options = options;
    this.#archive = archive;
    this.#log = log;
  }

  /** Archives new slots, and starts the jobs that are due. Resolves to true if more slots remain. */
  async pass(): Promise<boolean> {
    const { feed, machine } = this.#options;
    this.#closing.signal.throwIfAborted();
    const [startMs, wasCopying] = [machine.nowMs(), this.#log.end !== undefined];
    const isBehind = await this.#log.copy().catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
      // The destination may be full, and servers have many ways to say so.
      this.#isPruneDue = true;
      this.#maintain();
      throw error;
    });
    const { end } = this.#log;
    if (end === undefined) this.#base = 'needed';
    this.#maintain();
    if (isBehind) return true;
    if (wasCopying && end !== undefined && this.#base !== 'needed')
      this.#start(this.#jobs.report, () => this.#report(end, startMs));
    await feed.learnMembers();
    return false;
  }

  /** Stores the remaining writes. Throws unless the archive can then restore them. */
  async finish(): Promise<void> {
    const wasCopying = this.#log.end !== undefined;
    while (await this.pass());
    await this.idle();
    this.#closing.signal.throwIfAborted();
    // A first base may have been opened before the last writes.
    if (!wasCopying) while (await this.#log.copy());
    if (typeof this.#base === 'string' || this.#log.end === undefined)
      throw new BackupError('interrupted', UNFINISHED);
  }

  /** Resolves when no job is running. */
  async idle(): Promise<void> {
    const jobs = Object.values(this.#jobs);
    while (jobs.some(({ running }) => running !== undefined)) {
      for (const job of jobs) await job.running;
    }
  }

  /** Aborts any base backup in progress. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.idle();
  }

  #maintain(): void {
    if (this.#isBaseDue) this.#start(this.#jobs.base, () => this.#takeBase());
    if (this.#isPruneDue) this.#start(this.#jobs.prune, () => this.#prune());
  }

  #start(job: Job, work: () => Promise<void>): void {
    const { machine, reporter } = this.#options;
    const { signal } = this.#closing;
    if (job.running || signal.aborted || machine.nowMs() < (job.notBeforeMs ?? 0)) return;
    const failed = (error: unknown): void => {
      if (isFinal(error)) this.#closing.abort(error);
      if (!signal.aborted) reporter.note(`Warning: ${job.failure}: ${messageOf(error)}`);
      job.backoffMs = Math.min(job.maxBackoffMs, 2 * (job.backoffMs ?? 0) || MIN_BACKOFF_MS);
      job.notBeforeMs = machine.nowMs() + job.backoffMs;
    };
    job.running = work()
      .then(() => void (job.backoffMs = 0), failed)
      .finally(() => (job.running = undefined));
  }

  get #isBaseDue(): boolean {
    const [base, { clock, storedBytes }] = [this.#base, this.#log];
    if (typeof base === 'string') return base === 'needed';
    const ageMs = Math.max(
      Math.abs(clock.wallMs - base.wallMs),
      clock.clusterMs - (base.clusterMs ?? 0),
    );
    return ageMs >= this.#options.baseEveryMs || storedBytes > this.#nextBaseAtBytes;
  }

  async #takeBase(): Promise<void> {
    const { feed, reporter } = this.#options;
    const beforeMs = this.#log.clock.wallMs;
    const wasCopying = this.#log.end !== undefined;
    let bytes = 0;
    const snapshot = metered(
      feed.snapshot(this.#closing.signal),
      reporter.meter('bytes'),
      ({ length }) => {
        bytes += length;
        return length;
      },
    );
    try {
      const { head, keys } = await checkWhileStoring(snapshot, async (checked, opened) => {
        const base = await this.#labelOf(opened);
        // The log must not wait for the upload, or the cluster could trim it meanwhile.
        if (!wasCopying) await this.#log.continueAfter({ ...base, wallMs: beforeMs });
        await this.#storeBase(base, checked, opened);
      });
      this.#nextBaseAtBytes = this.#log.storedBytes + Math.max(LOG_BYTES_PER_BASE, 2 * bytes);
      reporter.note(
        `new base: ${keys.toLocaleString('en')} ${keys === 1 ? 'key' : 'keys'}, revision ${head.revision}, verified`,
      );
    } finally {
      this.#isPruneDue = true;
      this.#maintain();
    }
  }

  /** Dates a base after its last write, so that restores to earlier times skip it. */
  async #labelOf({ head: { clusterId, revision, slot } }: OpenedBackup): Promise<Label> {
    this.#archive.refuseOtherCluster(clusterId);
    const { clock = this.#log.clock, last, runs } = await this.#log.position();
    if (last < slot) throw overtaken();
    return { slot, revision, run: runAt(runs, slot), ...clock };
  }

  async #storeBase(base: Label, bytes: ByteStream, { content }: OpenedBackup): Promise<void> {
    const { encryption, machine } = this.#options;
    async function* ofThisTimeline(): ByteStream {
      yield* bytes;
      if (areOtherRuns(base.run, runAt(content.meta.lineage?.runs, base.slot))) throw overtaken();
    }
    await this.#archive.writeBase(base, encryption.encrypt(machine.gzip(ofThisTimeline())));
    [this.#base, this.#listAtMs] = [base, 0];
  }

  async #prune(): Promise<void> {
    this.#isPruneDue = false;
    await pruneArchive(
      this.#archive,
      this.#log.clock,
      this.#options.retainMs,
      this.#closing.signal,
    );
  }

  /** Reports a good backup, if the archive can restore what the pass at `startMs` has reached. */
  async #report(end: Position, startMs: number): Promise<void> {
    const { destination, encryption, feed, machine, reporter, store } = this.#options;
    const [{ clusterId }, before] = [this.#archive, this.#base];
    await claimArchive(store, clusterId, encryption);
    const found = await this.#check(end);
    const isGood = typeof found === 'object';
    // A base that was finished meanwhile has its own check.
    if (this.#base === before) {
      if (!isGood) reporter.note(`Warning: ${found}; taking a new base`);
      this.#base = isGood ? found : 'needed';
      this.#maintain();
    }
    if (!isGood) return;
    await feed.record({
      clusterId,
      ageMs: machine.nowMs() - startMs,
      everyMs: REPORT_MS,
      destination,
    });
    this.#jobs.report.notBeforeMs = startMs + REPORT_MS;
  }

  /** Checks names and sizes. Returns the base from which `end` can be restored, or what is wrong. */
  async #check(end: Position): Promise<Label | string> {
    const { machine, store } = this.#options;
    const known = this.#base;
    const base = (await this.#archive.bases()).findLast((one) => one.writtenBytes !== undefined);
    if (base === undefined) return 'the archive has no base that is known to be complete';
    if (!isComplete(base))
      return `${store.locate(base.name)} has ${base.bytes} bytes instead of ${base.writtenBytes}`;
    if (typeof known === 'object' && known.slot === base.slot && machine.nowMs() < this.#listAtMs)
      return base;
    let reached: Position = base;
    let files = 0;
    for await (reached of this.#archive.chainAfter(base.slot, isComplete)) files += 1;
    if (reached.slot < end.slot)
      return `the archive has a gap after ${momentText(reached)}, or a file that may be incomplete`;
    await this.#log.position(base.slot);
    this.#listAtMs = machine.nowMs() + Math.min(MAX_LIST_MS, files * LIST_MS_PER_FILE);
    return base;
  }
}

function overtaken(): BackupError {
  return new BackupError('interrupted', 'the cluster was rolled back while it was being read');
}
