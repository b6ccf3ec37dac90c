/** The path `archive.to`, which has an archive for each cluster that the release has had. */
import { randomUUID } from 'node:crypto';
import { clustersIn, openArchive } from '../backup/archive-manifest.ts';
import { momentText } from '../backup/archive-names.ts';
import { openStore } from '../backup/stores/locations.ts';

interface RestoredMoment {
  readonly clusterId: string;
  readonly revision: number;
  /** Unknown for a single backup. */
  readonly wallMs: number | undefined;
}

/** Rejects unless a file can be written there. */
export async function tryWriting(path: string): Promise<void> {
  const store = await openStore(path);
  const name = `write-check-${randomUUID()}`;
  await store.write(
    name,
    Buffer.from('The archiver of Synod wrote this when it started. It may be deleted.\n'),
  );
  // A locked bucket keeps it, and is a good destination all the same.
  await store.remove(name).catch(() => undefined);
}

/** Describes the newest archive there that goes beyond the restored data, if there is one. */
export async function newerArchive(
  path: string,
  restored: RestoredMoment,
): Promise<string | undefined> {
  const newer = [];
  for (const id of await clustersIn(await openStore(path))) {
    const archive = await openArchive(await openStore(`${path}/${id}`));
    const end = (await archive?.latest()) ?? (await archive?.bases())?.at(-1);
    if (end === undefined) continue;
    // A restored cluster has higher revisions than its source, but one that began empty does not.
    const isNewer =
      id === restored.clusterId || restored.wallMs === undefined
        ? end.revision > restored.revision
        : end.wallMs > restored.wallMs;
    if (isNewer) newer.push({ id, end });
  }
  const newest = newer.toSorted((a, b) => a.end.wallMs - b.end.wallMs).at(-1);
  return newest && `${path}/${newest.id}, which ends at ${momentText(newest.end)}`;
}
