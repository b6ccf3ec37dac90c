/** The saved states of one cluster, in an archive or in single backups, as a restore consults them. */
import type { Level } from '../paxos/cluster-level.ts';
import { type OpenedBackup, withBackup } from '../recovery/backup-streams.ts';
import { hasSwitch, type LaterRights, readRights } from '../recovery/later-rights.ts';
import { messageOf } from '../runtime/errors.ts';
import type { BackupHead } from '../storage/state/backup-file.ts';
import type { Position } from './archive-names.ts';
import { type WithDatabase, withReplay } from './archive-replay.ts';
import type { Archive } from './archive.ts';
import { BackupError } from './backup-error.ts';
import type { Identity } from './encryption.ts';
import type { Reporter } from './reporter.ts';
import { goalOf } from './restore-goal.ts';
import { type NumberedBackup, readBackupIn, unlessUnreadable } from './single-backups.ts';
import type { ObjectStore } from './stores/object-store.ts';

export interface Reading {
  readonly identity: Identity | undefined;
  readonly reporter: Reporter;
  readonly withDatabase: WithDatabase;
}

export interface SavedHistory {
  readonly clusterId: string;
  /** When the oldest state was saved. */
  readonly startMs: number;
  /** That of the newest state, at least. */
  readonly revision: number;
  goesBeyond(head: BackupHead): boolean;
  /** `Infinity` if no file can be read. */
  firstLevel(): Promise<Level>;
  /** The highest revision up to `limit` that a record of the oldest readable state has. */
  inherited(limit: number): Promise<number>;
  lastRights(): Promise<LaterRights>;
}

type WithState = <Result>(use: (backup: OpenedBackup) => Promise<Result>) => Promise<Result>;

export async function archivedHistory(
  archive: Archive,
  reading: Reading,
): Promise<SavedHistory | undefined> {
  const bases = await archive.bases();
  const [oldest] = bases;
  if (oldest === undefined) return undefined;
  const goal = await goalOf(archive, {});
  const { end } = goal;
  const states = bases.map(
    (base): WithState =>
      (use) =>
        archive.withBase(base, use),
  );
  return {
    clusterId: archive.clusterId,
    startMs: oldest.wallMs,
    revision: Math.max(end.revision, ...bases.map(({ revision }) => revision)),
    // A restore can stop within a slot, and the revision in a name may be too low.
    goesBeyond: ({ revision, slot }) =>
      end.slot > slot || (end.slot === slot && end.revision !== revision),
    async firstLevel() {
      const level = (await firstReadable(states, levelIn)) ?? Infinity;
      // The oldest base may have been damaged since another restore used it.
      for await (const piece of archive.logAfter(0)) {
        const file = await archive.readLog(piece).catch(unlessUnreadable);
        if (file !== undefined) return Math.min(level, file.level);
        if (piece.slot > oldest.slot) break;
      }
      return level;
    },
    inherited: (limit) => inheritedIn(states, limit),
    async lastRights() {
      let doubt: string | undefined;
      const job = { archive, goal, ...reading, onObstacle: (why: string) => void (doubt = why) };
      const last = withReplay(job, ({ clock, open }) =>
        withBackup(open(), async (state) => {
          const rights = await readRights(state, clock);
          if (doubt === undefined) return { rights };
          return { rights, doubt, turnsOn: await turnsAccessOn(archive, state.head) };
        }),
      );
      return last.catch(doubtFrom);
    },
  };
}

/** `backups` are those of one cluster, in the order of their revisions. */
export function backedUpHistory(
  store: ObjectStore,
  backups: readonly NumberedBackup[],
  { identity }: Reading,
): SavedHistory | undefined {
  const newest = backups.at(-1);
  if (newest?.head === undefined) return undefined;
  const { clusterId, revision } = newest.head;
  const stateOf =
    ({ name }: NumberedBackup): WithState =>
    (use) =>
      withBackup(readBackupIn(store, name, identity), use);
  const states = backups.map(stateOf);
  return {
    clusterId,
    startMs: Math.min(...backups.map(({ wallMs }) => wallMs)),
    revision,
    goesBeyond: (head) => revision > head.revision,
    firstLevel: async () => (await firstReadable(states, levelIn)) ?? Infinity,
    inherited: (limit) => inheritedIn(states, limit),
    lastRights: () =>
      stateOf(newest)(async (state) => ({
        rights: await readRights(state, state.head.clock ?? newest),
      })).catch((error: unknown) =>
        doubtFrom(error, `${store.locate(newest.name)} cannot be used: `),
      ),
  };
}

async function firstReadable(
  states: readonly WithState[],
  read: (state: OpenedBackup) => Promise<number>,
): Promise<number | undefined> {
  for (const withState of states) {
    const found = await withState(read).catch(unlessUnreadable);
    if (found !== undefined) return found;
  }
  return undefined;
}

async function levelIn({ level }: OpenedBackup): Promise<Level> {
  return level;
}

async function inheritedIn(states: readonly WithState[], limit: number): Promise<number> {
  const found = await firstReadable(states, async ({ content }) => {
    let highest = 0;
    for await (const entries of content.items) {
      for (const { item } of entries) {
        const revision = item.revision <= limit ? item.revision : item.createRevision;
        if (revision <= limit) highest = Math.max(highest, revision);
      }
    }
    return highest;
  });
  return found ?? limit;
}

/** Rethrows an outage, since another attempt would see more. */
function doubtFrom(error: unknown, prefix = ''): LaterRights {
  if (!(error instanceof BackupError && error.problem === 'not-restorable'))
    unlessUnreadable(error);
  return { doubt: prefix + messageOf(error) };
}

/** Looks through the log files that a replay could not reach. */
async function turnsAccessOn(archive: Archive, { slot }: Pick<Position, 'slot'>): Promise<boolean> {
  for await (const [, read] of archive.readLogs(archive.logAfter(slot))) {
    if ((await read.catch(unlessUnreadable))?.commands.some(hasSwitch) === true) return true;
  }
  return false;
}
