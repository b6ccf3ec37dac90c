/**
 * What is stored beside the moment that is restored: the rest of its archive, the other backups in
 * its folder, and those of the clusters that earlier restores have made of it. They tell which
 * rights were taken away later, and which numbers another restore may have given out.
 */
import { MAX_RAISED_REVISION } from '../kv/revisions.ts';
import type { Level } from '../paxos/cluster-level.ts';
import type { LaterRights } from '../recovery/later-rights.ts';
import { messageOf } from '../runtime/errors.ts';
import type { BackupHead } from '../storage/state/backup-file.ts';
import { clustersIn } from './archive-manifest.ts';
import { Archive } from './archive.ts';
import {
  archivedHistory,
  backedUpHistory,
  type Reading,
  type SavedHistory,
} from './saved-history.ts';
import { identifyBackups, identifyNamedBackups, unlessUnreadable } from './single-backups.ts';
import { openStore } from './stores/locations.ts';
import type { ObjectStore } from './stores/object-store.ts';

export interface Surroundings {
  /** The lowest level that the cluster has there; `Infinity` if nothing shows one. */
  readonly oldestLevel: Level;
  readonly highestRevision: number;
  readonly readLaterRights: () => Promise<readonly LaterRights[]>;
}

/** `head` is that of the restored state. */
export async function surroundingsOf(
  head: BackupHead,
  histories: readonly SavedHistory[],
): Promise<Surroundings> {
  const own = histories.filter(({ clusterId }) => clusterId === head.clusterId);
  const foreign = Math.max(head.revision, ...own.map(({ revision }) => revision));
  const startMs = Math.min(...own.map((one) => one.startMs));
  // Only a restore leads to such revisions.
  const restored = histories.filter(
    (one) => one.startMs > startMs && one.revision > Math.max(foreign, MAX_RAISED_REVISION),
  );
  return {
    oldestLevel: Math.min(...(await Promise.all(own.map((one) => one.firstLevel())))),
    highestRevision: Math.max(foreign, ...restored.map(({ revision }) => revision)),
    async readLaterRights() {
      const all: LaterRights[] = [];
      for (const one of own) if (one.goesBeyond(head)) all.push(await one.lastRights());
      for (const one of restored) {
        const fork = { foreign, inherited: await one.inherited(foreign) };
        all.push({ fork, ...(await one.lastRights()) });
      }
      return all;
    },
  };
}

/**
 * Looks into a folder, which is an absolute path or a URL, and ends with a slash. `file` names the
 * restored backup, if it is a single one.
 */
export async function historiesAround(
  folder: string,
  { clusterId }: BackupHead,
  reading: Reading,
  file?: string,
): Promise<readonly SavedHistory[]> {
  const unseen = (place: string) => (error: unknown) => {
    unlessUnreadable(error);
    reading.reporter.note(`Warning: later backups in ${place} are not seen: ${messageOf(error)}`);
    return [];
  };
  // The Helm chart gives each cluster of a release a folder, named by its id.
  const parent = folder.endsWith(`/${clusterId}/`) ? folder.slice(0, -clusterId.length - 1) : '';
  const ids = parent === '' ? [] : await clustersIn(await openStore(parent)).catch(unseen(parent));
  const histories: SavedHistory[] = [];
  for (const place of new Set([folder, ...ids.map((id) => `${parent}${id}/`)]))
    histories.push(
      ...(await historiesIn(await openStore(place), reading, file).catch(unseen(place))),
    );
  return histories;
}

export async function historiesIn(
  store: ObjectStore,
  reading: Reading,
  file?: string,
): Promise<SavedHistory[]> {
  const histories: (SavedHistory | undefined)[] = [];
  for (const clusterId of await clustersIn(store)) {
    // Reading needs no manifest, and a lost one must not keep a base from being restored.
    const archive = new Archive(store, { clusterId, recipients: [] }, reading.identity);
    histories.push(await archivedHistory(archive, reading));
  }
  const named = await identifyNamedBackups(store, file, reading.identity, (name, { message }) =>
    reading.reporter.note(`Warning: revocations in ${store.locate(name)} are not seen: ${message}`),
  );
  const backups = [...named, ...(await identifyBackups(store, reading.identity))].toSorted(
    (one, other) => (one.head?.revision ?? 0) - (other.head?.revision ?? 0),
  );
  for (const clusterId of new Set(backups.map(({ head }) => head?.clusterId))) {
    const own = backups.filter(({ head }) => head?.clusterId === clusterId);
    histories.push(backedUpHistory(store, own, reading));
  }
  return histories.filter((one) => one !== undefined);
}
