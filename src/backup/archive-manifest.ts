/** Opens and creates archives by their `archive.json`, which names the cluster and the keys. */
import { z } from 'zod';
import { NewerFormatError } from '../storage/database/storage-error.ts';
import { Archive, jsonOf, otherCluster, readJson } from './archive.ts';
import { BackupError } from './backup-error.ts';
import type { Encryption, Identity } from './encryption.ts';
import type { ObjectStore } from './stores/object-store.ts';

export const MANIFEST = 'archive.json';
const FORMAT = { format: 'synod-archive', version: 1 } as const;
const CLUSTER_ID = /^[0-9a-f]{32}$/;

const formatSchema = z.object({ format: z.literal(FORMAT.format), version: z.int() });
const manifestSchema = z.object({
  clusterId: z.string().regex(CLUSTER_ID),
  recipients: z.array(z.string()).readonly(),
});

/** Opens the archive in a store; `undefined` if there is no manifest. */
export async function openArchive(
  store: ObjectStore,
  identity?: Identity,
): Promise<Archive | undefined> {
  if (!(await store.has(MANIFEST))) return undefined;
  const json = await readJson(store, MANIFEST);
  const { data: format } = formatSchema.safeParse(json);
  if (format && format.version > FORMAT.version) throw new NewerFormatError('the archive');
  const { data: manifest } = manifestSchema.safeParse(json);
  if (format && manifest) return new Archive(store, manifest, identity);
  throw await badManifest(store, 'is damaged, or not from Synod');
}

/** Opens or creates an archive for writing. Throws if its cluster or encryption keys differ. */
export async function claimArchive(
  store: ObjectStore,
  clusterId: string,
  { problem, recipients }: Pick<Encryption, 'problem' | 'recipients'>,
): Promise<Archive> {
  let archive = await openArchive(store);
  if (archive === undefined) {
    const clusters = await clustersIn(store);
    const other = clusters.find((id) => id !== clusterId);
    if (other !== undefined) throw otherCluster(store, other, clusterId);
    if (clusters.length === 0 && problem) throw new BackupError('unfit-recipients', problem);
    await store.create(MANIFEST, jsonOf({ ...FORMAT, clusterId, recipients }));
    archive = await openArchive(store);
  }
  if (archive === undefined) throw await badManifest(store, 'is empty, or was not kept');
  archive.refuseOtherCluster(clusterId);
  if (archive.recipients.join() === recipients.join()) return archive;
  const how =
    archive.recipients.length === 0
      ? 'is not encrypted'
      : `is encrypted to ${archive.recipients.join(' and ')}`;
  throw new BackupError('other-recipients', `${store.locate('')} ${how}`);
}

/** The clusters that have a folder of archive files in this store. */
export async function clustersIn(store: ObjectStore): Promise<readonly string[]> {
  return (await store.folders()).filter((name) => CLUSTER_ID.test(name));
}

export async function badManifest(store: ObjectStore, what: string): Promise<BackupError> {
  const texts = (await clustersIn(store)).map((clusterId) =>
    JSON.stringify({ ...FORMAT, clusterId, recipients: [] }),
  );
  const hints = [
    ...texts.map((text) => `write it again, with this line:  ${text}`),
    texts.length > 0
      ? 'if the files end in .age, put their public keys into "recipients", sorted'
      : 'there are no archive files beside it: check the path',
  ];
  return new BackupError('bad-manifest', `${store.locate(MANIFEST)} ${what}`, { hints });
}
