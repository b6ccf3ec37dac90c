/** Copies a cluster's log into its archive, as long as both have the same timeline. */
import { hash } from 'node:crypto';
import { assert } from '../runtime/assert.ts';
import type { Command, Slot } from '../paxos/command.ts';
import { type DecodedLog, encodeLogFile, type LogHead } from '../storage/log/log-file.ts';
import { contentOf } from '../storage/log/log-records.ts';
import { areOtherRuns, runAt } from '../storage/state/lineage.ts';
import { momentText, type Position } from './archive-names.ts';
import type { Archive } from './archive.ts';
import { BackupError } from './backup-error.ts';
import type { Feed } from './cluster-feed.ts';
import type { Encryption } from './encryption.ts';
import { type DatedPart, datedParts, type Dating, datingAfter, UNDATED } from './log-dating.ts';
import type { Reporter } from './reporter.ts';
import { collect } from './stores/object-store.ts';

export interface CopierOptions {
  readonly feed: Feed;
  readonly encryption: Encryption;
  readonly reporter: Reporter;
}

export class LogCopier {
  /** The leader's wall clock and the cluster time, as last seen. */
  clock = { wallMs: 0, clusterMs: 0 };
  storedBytes = 0;
  readonly #options: CopierOptions;
  readonly #archive: Archive;
  #end: Position | undefined;
  #hasGap = false;
  #dating: Dating = UNDATED;
  /** The cluster's newest run when the archive's files were last compared with its timeline. */
  #compared: { readonly run: number | undefined } | undefined;

  constructor(options: CopierOptions, archive: Archive, end: Position | undefined) {
    this.#options = options;
    this.#archive = archive;
    this.#end = end;
  }

  /** The end of the archived log; `undefined` while it can only continue from a new base. */
  get end(): Position | undefined {
    return this.#hasGap ? undefined : this.#end;
  }

  async continueAfter(base: Position): Promise<void> {
    if (this.#end !== undefined && base.slot < this.#end.slot) throw rolledBack(this.#end.slot);
    await this.#archive.writeLatest(base);
    [this.#end, this.#hasGap, this.#dating] = [base, false, UNDATED];
  }

  /**
   * The cluster's newest slot. Throws unless it continues the archive, including the files after
   * `from` that another writer has stored, or this one just before a crash.
   */
  async position(from = this.#end?.slot ?? 0): Promise<LogHead> {
    const end = this.#end;
    const files = [
      ...(await this.#archive.bases()),
      ...(await collect(this.#archive.logAfter(from))),
    ];
    const head = await this.#options.feed.position();
    this.#admit(head, end === undefined ? files : [end, ...files]);
    this.#compared = { run: head.runs?.at(-1)?.hash };
    return head;
  }

  /** Stores the slots that were chosen since the last call. Resolves to true if more remain. */
  async copy(): Promise<boolean> {
    const before = this.end;
    if (before === undefined || this.#compared === undefined) await this.position();
    if (before === undefined) return false;
    const log = await this.#fetchAfter(before);
    if (log === undefined) return this.#noteGap(before);
    const { commands, head } = log;
    // Another timeline would begin with a new run.
    if (head.runs?.at(-1)?.hash !== this.#compared?.run) {
      this.#compared = undefined;
      return true;
    }
    const isBehind = head.state === undefined;
    const fresh = commands.slice(before.slot + 1 - head.first);
    let end = before;
    // Slots without a batch change no key, and have no time. They are stored with the next batch.
    if (isBehind || hasBatch(fresh)) {
      for (const part of datedParts(this.#dating, fresh)) end = await this.#store(log, part, end);
    }
    if (!isBehind) {
      const wallMs = end === before ? (head.clock ?? head).wallMs : head.wallMs;
      end = { ...end, wallMs };
    }
    this.#end = end;
    await this.#archive.writeLatest(end);
    return isBehind;
  }

  /** Fetches the last archived slot again, because a cluster can be rolled back at any moment. */
  async #fetchAfter(end: Position): Promise<DecodedLog | undefined> {
    const log = await this.#fetch(Math.max(1, end.slot), end);
    const again = log?.head.first === end.slot ? log.commands[0] : undefined;
    if (again !== undefined && end.digest !== undefined) {
      if (digestOf(again) !== end.digest) throw rolledBack(end.slot);
      this.#dating = datingAfter(this.#dating, again);
    }
    // That slot may have been trimmed, or may fill the whole response.
    const isOfUse = log !== undefined && (log.head.last > end.slot || log.head.state !== undefined);
    return isOfUse ? log : this.#fetch(end.slot + 1, end);
  }

  async #fetch(from: Slot, end: Position): Promise<DecodedLog | undefined> {
    const log = await this.#options.feed.log(from);
    if (log !== undefined) this.#admit(log.head, [end]);
    return log;
  }

  #admit(head: LogHead, archived: readonly Position[]): void {
    this.#archive.refuseOtherCluster(head.clusterId);
    for (const { run, slot } of archived) {
      if (slot > head.last || areOtherRuns(run, runAt(head.runs, slot))) throw rolledBack(slot);
    }
    this.clock = head.clock ?? this.clock;
  }

  async #store(log: DecodedLog, part: DatedPart, before: Position): Promise<Position> {
    const { commands, dating } = part;
    const { clusterId, runs: allRuns } = log.head;
    const [first, slot] = [before.slot + 1, before.slot + commands.length];
    assert(first >= log.head.first && slot <= log.head.last, 'only fetched slots are archived');
    const state = slot === log.head.last ? log.head.state : undefined;
    // Old batches have no wall clock.
    const wallMs = dating.wallMs ?? (hasBatch(commands) ? log.head : before).wallMs;
    const runs = allRuns?.filter(
      (one, at) => one.slot <= slot && (allRuns[at + 1]?.slot ?? first) >= first,
    );
    const head = { clusterId, first, last: slot, wallMs, state, runs };
    const file = encodeLogFile({ head, commands }, log.level);
    const content = Buffer.concat(await collect(this.#options.encryption.encrypt([file])));
    const end = {
      slot,
      revision: state?.revision ?? before.revision,
      wallMs,
      run: runAt(runs, slot),
    };
    await this.#archive.writeLog({ first, writtenBytes: content.length, ...end }, content);
    this.storedBytes += file.length;
    this.#dating = dating;
    this.#end = { digest: digestOf(commands.at(-1)), ...end };
    return this.#end;
  }

  async #noteGap(end: Position): Promise<boolean> {
    const latest = await this.#archive.latest();
    await this.position();
    // Another writer may have stored the slots that the cluster has trimmed.
    if (latest !== undefined && latest.slot > end.slot) {
      [this.#end, this.#dating] = [latest, UNDATED];
      return true;
    }
    this.#options.reporter.note(
      `Warning: the archive has a gap: the cluster no longer has the log after ${momentText(end)}. It continues from a new base`,
    );
    this.#hasGap = true;
    return false;
  }
}

function hasBatch(commands: readonly Command[]): boolean {
  return commands.some(({ type }) => type === 'batch');
}

function digestOf(command: Command | undefined): string | undefined {
  return command && hash('sha256', contentOf(command).bytes);
}

function rolledBack(slot: Slot): BackupError {
  return new BackupError(
    'other-history',
    `the cluster no longer has what the archive has in slot ${slot}: were its disks rolled back?`,
  );
}
