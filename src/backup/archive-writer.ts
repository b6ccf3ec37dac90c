/**
 * Keeps an archive up to date. Each round stores the log slots chosen since the previous round.
 * Base backups are taken in the background, so that a large one does not delay log archiving.
 *
 * The writer can recover all its state from the archive, so it may be killed at any moment.
 */
import { hash } from 'node:crypto';
import { pipeline } from 'node:stream';
import { createGzip } from 'node:zlib';
import { messageOf } from '../config/unknown-values.ts';
import type { Command, Slot } from '../paxos/command.ts';
import { UsageError } from '../process/exit-status.ts';
import { contentOf } from '../storage/log/log-records.ts';
import { type ByteStream, checkWhileStoring } from '../storage/state/backup-streams.ts';
import { type Archive, claimArchive, momentText, type Piece, type Position } from './archive.ts';
import type { ClusterFeed } from './cluster-feed.ts';
import type { Encryption } from './encryption.ts';
import { readAhead } from './read-ahead.ts';
import { metered, type Reporter } from './reporter.ts';
import type { ObjectStore } from './stores/object-store.ts';

export interface WriterOptions {
  readonly feed: ClusterFeed;
  readonly store: ObjectStore;
  readonly encryption: Encryption;
  readonly baseEveryMs: number;
  readonly retainMs: number;
  readonly reporter: Reporter;
}

/** How often the writer checks that the archive exists and reports a good backup to the cluster. */
const REPORT_MS = 30_000;
/** How often the writer checks that no log file since the last base backup has disappeared. */
const CHECK_MS = 3_600_000;
/** After this long without contact, the cluster's disks may have been rolled back meanwhile. */
const OUT_OF_TOUCH_MS = 5_000;
/**
 * To bound restore time, a new base backup is taken after this many bytes of log, or after twice
 * the last base backup's size if that is larger.
 */
const LOG_BYTES_PER_BASE = 1024 ** 3;
/** Failed base backups are retried with exponential backoff, since each reads the whole state. */
const MIN_BACKOFF_MS = 1_000;
const MAX_BACKOFF_MS = 300_000;

/** Opens or creates the archive, and finds where its log continues. */
export async function openWriter(options: WriterOptions): Promise<ArchiveWriter> {
  const { encryption, feed, reporter, store } = options;
  const { clusterId } = await feed.position();
  const archive = await claimArchive(store, { clusterId, recipients: encryption.recipients });
  const base = (await archive.bases()).at(-1);
  // Resume at the end of the archived log even if a base backup is newer, to leave no gap.
  const resumed = base && { base, end: (await archive.latest()) ?? base };
  if (resumed) reporter.note(`continuing the archive after ${momentText(resumed.end)}`);
  return new ArchiveWriter(options, archive, resumed);
}

export class ArchiveWriter {
  readonly #options: WriterOptions;
  readonly #archive: Archive;
  readonly #closing = new AbortController();
  /** The newest base backup; `undefined` if there is none, or the log after it has a gap. */
  #base: Piece | undefined;
  /** The end of the archived log; `undefined` until a new base backup sets its starting slot. */
  #end: Position | undefined;
  #background: Promise<void> | undefined;
  #backoffMs = 0;
  #retryAtMs = 0;
  #logBytesLeft = LOG_BYTES_PER_BASE;
  #reportAtMs = 0;
  #checkAtMs = performance.now() + CHECK_MS;
  /** When the last log fetch ended; minus infinity if it failed. */
  #fetchedAtMs = -Infinity;

  constructor(
    options: WriterOptions,
    archive: Archive,
    resumed: { base: Piece; end: Position } | undefined,
  ) {
    this.#options = options;
    this.#archive = archive;
    this.#end = resumed?.end;
    if (resumed) this.#inBackground(this.#adopt(resumed.base, resumed.end));
  }

  /** Archives new slots, and starts a base backup if due. Resolves to true if more slots remain. */
  async round(): Promise<boolean> {
    const { feed } = this.#options;
    const startMs = performance.now();
    const isBehind = await this.#copyLog();
    if (this.#isBaseDue) this.#inBackground(this.#takeBase());
    if (isBehind) return true;
    if (startMs >= this.#checkAtMs && !this.#background && this.#base && this.#end) {
      this.#checkAtMs = startMs + CHECK_MS;
      this.#inBackground(this.#adopt(this.#base, this.#end));
    }
    await feed.learnMembers();
    if (startMs >= this.#reportAtMs && this.#base !== undefined && this.#end !== undefined)
      await this.#report(this.#base, startMs);
    return false;
  }

  /** Whether the archive has a base backup with no gap in the log after it. */
  get isRestorable(): boolean {
    return this.#base !== undefined;
  }

  /** Resolves when no base backup is being taken or checked. */
  async idle(): Promise<void> {
    await this.#background;
  }

  /** Aborts any base backup in progress. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.idle();
  }

  #inBackground(work: Promise<void>): void {
    this.#background = work.finally(() => (this.#background = undefined));
  }

  /** Reuses an existing base backup, provided that the log from it to `end` has no gap. */
  async #adopt(base: Piece, end: Position): Promise<void> {
    let reached: Position = base;
    try {
      for await (reached of this.#archive.chainAfter(base.slot));
      if (reached.slot < end.slot)
        throw new Error(`the archive has a gap after ${momentText(reached)}`);
      this.#base = base;
    } catch (error) {
      this.#base = undefined;
      this.#options.reporter.note(`Warning: ${messageOf(error)}; taking a new base`);
    }
  }

  async #copyLog(): Promise<boolean> {
    const { encryption, feed, store } = this.#options;
    const before = this.#end;
    if (before === undefined) {
      this.#archive.refuseOtherCluster((await feed.position()).clusterId);
      return false;
    }
    if (performance.now() - this.#fetchedAtMs > OUT_OF_TOUCH_MS)
      await this.#refuseOtherHistory(before);
    this.#fetchedAtMs = -Infinity;
    const log = await feed.log(before.slot + 1);
    this.#fetchedAtMs = performance.now();
    if (log === undefined) return this.#skipGap(before);
    const { clusterId, first, last, state, wallMs } = log.head;
    this.#archive.refuseOtherCluster(clusterId);
    if (last < before.slot) throw rolledBack(before.slot);
    const end = {
      slot: last,
      revision: state?.revision ?? before.revision,
      wallMs,
      digest: digestOf(log.commands.at(-1)) ?? before.digest,
    };
    if (last >= first) {
      await store.write(this.#archive.logName(first, end), encryption.encrypt([log.bytes]));
      this.#logBytesLeft -= log.bytes.length;
    }
    this.#end = end;
    await this.#archive.writeLatest(end);
    return state === undefined;
  }

  /** Detects a cluster whose disks were rolled back: same id, but another command in `slot`. */
  async #refuseOtherHistory({ digest, slot }: Position): Promise<void> {
    const log = digest === undefined ? undefined : await this.#options.feed.log(slot);
    if (log === undefined) return;
    this.#archive.refuseOtherCluster(log.head.clusterId);
    if (digestOf(log.commands[0]) !== digest) throw rolledBack(slot);
  }

  async #skipGap(end: Position): Promise<boolean> {
    this.#archive.refuseOtherCluster((await this.#options.feed.position()).clusterId);
    await this.idle();
    this.#options.reporter.note(
      `Warning: the archive has a gap: the cluster no longer has the log after ${momentText(end)}. It continues from a new base`,
    );
    if (this.#base !== undefined && this.#base.slot <= end.slot) this.#base = undefined;
    this.#end = this.#base;
    return this.#end !== undefined;
  }

  get #isBaseDue(): boolean {
    if (this.#background !== undefined || performance.now() < this.#retryAtMs) return false;
    if (this.#base === undefined || this.#end === undefined || this.#logBytesLeft < 0) return true;
    return Math.abs(this.#end.wallMs - this.#base.wallMs) >= this.#options.baseEveryMs;
  }

  async #takeBase(): Promise<void> {
    const { feed, reporter } = this.#options;
    const { signal } = this.#closing;
    let step = 'no base was taken';
    try {
      let bytes = 0;
      const snapshot = metered(feed.snapshot(signal), reporter.meter('bytes'), ({ length }) => {
        bytes += length;
        return length;
      });
      const { head, keys } = await checkWhileStoring(
        snapshot,
        async (checked, { clusterId, revision, slot }) => {
          this.#archive.refuseOtherCluster(clusterId);
          // Timestamp the base backup after its last write, so restores to earlier times skip it.
          await this.#storeBase(
            { slot, revision, wallMs: (await feed.position()).wallMs },
            checked,
          );
        },
      );
      this.#logBytesLeft = Math.max(LOG_BYTES_PER_BASE, 2 * bytes);
      this.#backoffMs = 0;
      reporter.note(
        `new base: ${keys.toLocaleString('en')} ${keys === 1 ? 'key' : 'keys'}, revision ${head.revision}, verified`,
      );
      step = 'old files were not deleted';
      await this.#prune();
    } catch (error) {
      this.#backoffMs = Math.min(MAX_BACKOFF_MS, Math.max(MIN_BACKOFF_MS, 2 * this.#backoffMs));
      this.#retryAtMs = performance.now() + this.#backoffMs;
      if (!signal.aborted) reporter.note(`Warning: ${step}: ${messageOf(error)}`);
    }
  }

  async #storeBase(position: Position, bytes: ByteStream): Promise<void> {
    const { encryption, store } = this.#options;
    if (this.#end === undefined) {
      await this.#archive.writeLatest(position);
      this.#end = position;
    }
    const name = this.#archive.baseName(position);
    // The callback can ignore errors, because iterating over the gzip stream throws them too.
    await store.write(
      name,
      encryption.encrypt(pipeline(bytes, createGzip({ level: 1 }), () => undefined)),
    );
    this.#base = { name, ...position };
  }

  /** Deletes all files older than the last base backup taken before the retention period. */
  async #prune(): Promise<void> {
    const { retainMs, store } = this.#options;
    const bases = await this.#archive.bases();
    // Use the earlier of our clock and the cluster's, so one fast clock cannot expire everything.
    const sinceMs = Math.min(Date.now(), this.#base?.wallMs ?? 0) - retainMs;
    const kept = Math.max(0, bases.findIndex(({ wallMs }) => wallMs > sinceMs) - 1);
    for (const { name } of bases.slice(0, kept)) await store.remove(name);
    for await (const [, removed] of readAhead(this.#logUpTo(bases[kept]?.slot ?? 0), (name) =>
      store.remove(name),
    ))
      await removed;
  }

  async *#logUpTo(last: Slot): AsyncIterable<string> {
    for await (const { name, slot } of this.#archive.logAfter(0)) {
      if (slot > last || this.#closing.signal.aborted) return;
      yield name;
    }
  }

  /** Reports a good backup to the cluster, if the manifest and a base backup still exist. */
  async #report(base: Piece, startMs: number): Promise<void> {
    const { feed, reporter, store } = this.#options;
    const { clusterId, recipients } = this.#archive;
    await claimArchive(store, { clusterId, recipients });
    if ((await this.#archive.bases()).some(({ slot }) => slot >= base.slot)) {
      await feed.record(performance.now() - startMs, REPORT_MS);
      this.#reportAtMs = startMs + REPORT_MS;
    } else {
      reporter.note(`Warning: ${store.locate(base.name)} has disappeared; taking a new base`);
      this.#base = undefined;
    }
  }
}

function digestOf(command: Command | undefined): string | undefined {
  return command && hash('sha256', contentOf(command).bytes);
}

function rolledBack(slot: Slot): UsageError {
  return new UsageError(
    `the cluster no longer has what the archive has in slot ${slot}: were its disks rolled back?`,
    'keep this archive, which has the lost writes, and begin a new one at another path',
  );
}
