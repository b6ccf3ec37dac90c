/** The name under which the cluster watches a scheduled destination. It has no credentials. */
import { hash, randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import path from 'node:path';
import { MAX_DESTINATION_BYTES } from '../kv/last-backup.ts';
import { MANIFEST } from './archive-manifest.ts';
import { awsVariable } from './stores/aws-profile.ts';
import { FolderStore } from './stores/folder-store.ts';
import { isInS3 } from './stores/locations.ts';
import { StoreError } from './stores/object-store.ts';

/** A long name keeps this many characters of its end, of up to four bytes each. */
const KEPT_CHARACTERS = 60;
/** A container gets a new host name whenever it is replaced, so this file names its volume instead. */
const VOLUME_FILE = '.synod-volume';
const VOLUME_ID_BYTES = 4;

/** One folder can hold both an archive and single backups, which stop independently. */
type Kind = 'archive' | 'backups';

/** Gives a container's folder an id if it has none. Until one can be written, its name is its path. */
export async function claimName(
  place: string,
  kind: Kind,
): Promise<{ readonly name: string; readonly formerName?: string }> {
  const formerName = destinationName(place, kind);
  if (isInS3(place) || machinePrefix(place) !== '') return { name: formerName };
  const id = Buffer.from(`volume-${randomBytes(VOLUME_ID_BYTES).toString('hex')}\n`);
  await new FolderStore(place).create(VOLUME_FILE, id).catch((error: unknown) => {
    // The backups fail for the same reason, and say so.
    if (!(error instanceof StoreError)) throw error;
  });
  const name = destinationName(place, kind);
  return name === formerName ? { name } : { name, formerName };
}

export function destinationName(place: string, kind: Kind): string {
  const last = kind === 'archive' ? MANIFEST : '/';
  const whole = isInS3(place)
    ? `s3://${path.posix.join(place.slice('s3://'.length), last)}${endpointSuffix()}`
    : machinePrefix(place) + path.join(path.resolve(place), last);
  const name = whole.replaceAll(/[\p{Cc}?]/gu, '_');
  if (Buffer.byteLength(name) <= MAX_DESTINATION_BYTES) return name;
  return `${hash('sha256', whole).slice(0, 8)}...${Array.from(name).slice(-KEPT_CHARACTERS).join('')}`;
}

function endpointSuffix(): string {
  const url = awsVariable('ENDPOINT_URL_S3') || awsVariable('ENDPOINT_URL');
  const host = URL.canParse(url) ? new URL(url).host : '';
  return host === '' ? '' : ` at ${host}`;
}

function machinePrefix(folder: string): string {
  const isContainer =
    process.env['KUBERNETES_SERVICE_HOST'] !== undefined ||
    ['/.dockerenv', '/run/.containerenv'].some((file) => existsSync(file));
  if (!isContainer) return `${hostname()}:`;
  try {
    return `${readFileSync(path.join(folder, VOLUME_FILE), 'utf8').trim()}:`;
  } catch {
    return '';
  }
}
