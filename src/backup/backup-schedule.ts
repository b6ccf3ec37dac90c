/** Takes single backups into a folder at an interval, and deletes the oldest. */
import { assert } from '../runtime/assert.ts';
import { NewerFormatError } from '../storage/database/storage-error.ts';
import { type ByteStream, checkBackup, peekHead } from '../recovery/backup-streams.ts';
import type { Machine } from './machine.ts';
import type { Reporter } from './reporter.ts';
import {
  backupName,
  identifyBackups,
  listBackups,
  type NumberedBackup,
  PARTIAL,
  readBackupIn,
  unlessUnreadable,
} from './single-backups.ts';
import type { ObjectStore } from './stores/object-store.ts';

export interface FolderOptions {
  readonly store: ObjectStore;
  readonly machine: Machine;
  /** `.age`, or empty. */
  readonly suffix: string;
  readonly snapshot: () => ByteStream;
  /** Verifies and stores a backup that was requested at `startMs`, and tells the cluster. */
  readonly save: (name: string, bytes: ByteStream, startMs: number) => Promise<void>;
}

export interface ScheduleOptions extends FolderOptions {
  readonly everyMs: number;
  readonly keep: number;
  readonly reporter: Reporter;
  readonly onFailure: (error: unknown, step: 'backup' | 'pruning') => Promise<void>;
}

/** Maximum length of one sleep. A timer of more than 24 days overflows and fires immediately. */
const LONGEST_SLEEP_MS = 86_400_000;

/** Takes one backup, and returns its name. */
export async function addBackup(options: FolderOptions): Promise<string> {
  const { machine, save, snapshot, store, suffix } = options;
  const number = ((await listBackups(store)).at(-1)?.number ?? 0) + 1;
  const [startMs, source] = [machine.nowMs(), snapshot()];
  try {
    const { all, head } = await peekHead(source);
    const name = backupName(machine.wallMs(), number, head) + suffix;
    await save(name, all, startMs);
    return name;
  } finally {
    await source.return();
  }
}

/** Runs until the process ends. A failure is reported, and the schedule continues. */
export async function keepTakingBackups(options: ScheduleOptions): Promise<never> {
  const { everyMs, machine, onFailure, reporter } = options;
  const warned = new Set<string>();
  const warn = (text: string): void => {
    if (!warned.has(text)) reporter.note(`Warning: ${text}`);
    warned.add(text);
  };
  for (let dueMs = machine.nowMs(); ; dueMs = Math.max(dueMs + everyMs, machine.nowMs())) {
    while (machine.nowMs() < dueMs)
      await machine.sleep(Math.min(dueMs - machine.nowMs(), LONGEST_SLEEP_MS));
    const added = await addBackup(options).catch(async (error: unknown) => {
      if (error instanceof NewerFormatError) throw error;
      await onFailure(error, 'backup');
      return undefined;
    });
    // Also after a failure, because the destination may be full.
    await prune(options, added, warn).catch((error: unknown) => onFailure(error, 'pruning'));
  }
}

/** Deletes the backups beyond `keep` that a good one of the same cluster has superseded. */
async function prune(
  { keep, store }: ScheduleOptions,
  added: string | undefined,
  warn: (text: string) => void,
): Promise<void> {
  const all = await identifyBackups(store);
  const good = added === undefined ? all.at(-1) : all.find(({ name }) => name === added);
  for (const { name, number } of await listBackups(store, PARTIAL)) {
    if (added === undefined || number <= (good?.number ?? 0)) await store.remove(name);
  }
  if (good?.head === undefined) return;
  const older: NumberedBackup[] = [];
  for (const backup of all.slice(0, all.indexOf(good))) {
    const kind = whyKept(backup, good.head);
    if (kind === undefined) older.push(backup);
    else warn(`${store.locate('')} has backups ${kind}. They were not deleted`);
  }
  const surplus = older.slice(0, Math.max(0, older.length + 1 - keep));
  if (surplus.length === 0 || (added === undefined && !(await isIntact(store, good)))) return;
  for (const { name } of surplus) {
    assert(name !== good.name, 'retention keeps the newest good backup');
    await store.remove(name);
  }
}

function whyKept(
  { head }: NumberedBackup,
  newest: NonNullable<NumberedBackup['head']>,
): string | undefined {
  if (head === undefined) return 'from an earlier version, whose cluster cannot be read';
  if (head.clusterId !== newest.clusterId) return `of another cluster, ${head.clusterId}`;
  return head.revision > newest.revision
    ? 'with revisions that the cluster no longer has'
    : undefined;
}

/** False for an encrypted backup, which the writer cannot read back. */
async function isIntact(store: ObjectStore, { name }: NumberedBackup): Promise<boolean> {
  return (await checkBackup(readBackupIn(store, name)).catch(unlessUnreadable)) !== undefined;
}
