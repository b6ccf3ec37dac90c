/** Decides what a folder stands for as a source. Where a wrong guess would lose data, it refuses. */
import { badManifest, clustersIn, MANIFEST, openArchive } from './archive-manifest.ts';
import type { Archive } from './archive.ts';
import { BackupError } from './backup-error.ts';
import type { Identity } from './encryption.ts';
import type { Reporter } from './reporter.ts';
import type { Target } from './restore-goal.ts';
import { identifyBackups, type NumberedBackup } from './single-backups.ts';
import type { ObjectStore } from './stores/object-store.ts';

export interface ChoiceOptions {
  readonly target: Target;
  readonly identity: Identity | undefined;
  readonly reporter: Reporter;
}

/** The archive in a folder, or the name of its newest backup; `undefined` if it has neither. */
export async function chooseSource(
  store: ObjectStore,
  { identity, reporter, target }: ChoiceOptions,
): Promise<Archive | string | undefined> {
  const archive = await openArchive(store, identity);
  const others = (await clustersIn(store)).filter((id) => id !== archive?.clusterId);
  if (archive === undefined && others.length > 0) throw await badManifest(store, 'is missing');
  for (const id of others)
    reporter.note(
      `Warning: ${store.locate(id)} is from another cluster than ${MANIFEST} names, and is not used.`,
    );
  const backups = await identifyBackups(store, identity);
  const newest = backups.at(-1);
  if (newest === undefined) return archive;
  const choices = [...new Map(backups.map((one) => [one.head?.clusterId, one])).values()];
  const refuse = (what: string): BackupError => {
    const hints = choices.map((one) => `${store.locate(one.name)}${originOf(one)}`);
    if (archive)
      hints.push(`${store.locate(MANIFEST)}  (the archive of cluster ${archive.clusterId})`);
    return new BackupError(
      'several-sources',
      `${store.locate('')} has ${what}. Name the one that you want:`,
      { hints },
    );
  };
  const clusters = new Set([archive?.clusterId, ...choices.map(({ head }) => head?.clusterId)]);
  clusters.delete(undefined);
  if (clusters.size > 1) throw refuse('backups of several clusters');
  if (archive === undefined) {
    reporter.note(`The newest backup there is ${newest.name}.`);
    for (const doubt of doubtsOn(newest, backups)) reporter.note(`Warning: ${doubt}.`);
    return newest.name;
  }
  const isOlder = ((await archive.latest())?.revision ?? 0) < (newest.head?.revision ?? Infinity);
  if (isOlder && (target.revision ?? target.timeMs) === undefined)
    throw refuse('an archive, and a backup that may be newer');
  reporter.note('There are an archive and single backups. The archive is used.');
  return archive;
}

function originOf({ head }: NumberedBackup): string {
  return head === undefined ? '' : `  (revision ${head.revision} of cluster ${head.clusterId})`;
}

function* doubtsOn(newest: NumberedBackup, all: readonly NumberedBackup[]): Iterable<string> {
  const ahead = all.findLast(
    ({ head }) => head && newest.head && head.revision > newest.head.revision,
  );
  if (ahead)
    yield `${ahead.name} has a higher revision: a clock was wrong, or the cluster was rolled back`;
  const unknown = all.findLast((one) => one.head === undefined && one !== newest);
  if (unknown && newest.head)
    yield `${unknown.name} cannot be read, and may be from another cluster`;
}
