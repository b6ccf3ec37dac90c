/** The name under which the cluster watches a scheduled destination. It has no credentials. */
import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import path from 'node:path';
import { MAX_DESTINATION_BYTES } from '../kv/last-backup.ts';
import { MANIFEST } from './archive-manifest.ts';
import { awsVariable } from './stores/aws-profile.ts';
import { isInS3 } from './stores/locations.ts';

/** A long name keeps this many characters of its end, of up to four bytes each. */
const KEPT_CHARACTERS = 60;

/** One folder can hold both an archive and single backups, which stop independently. */
export function destinationName(place: string, kind: 'archive' | 'backups'): string {
  const last = kind === 'archive' ? MANIFEST : '/';
  const whole = isInS3(place)
    ? `s3://${path.posix.join(place.slice('s3://'.length), last)}${endpointSuffix()}`
    : machinePrefix() + path.join(path.resolve(place), last);
  const name = whole.replaceAll(/[\p{Cc}?]/gu, '_');
  if (Buffer.byteLength(name) <= MAX_DESTINATION_BYTES) return name;
  return `${hash('sha256', whole).slice(0, 8)}...${Array.from(name).slice(-KEPT_CHARACTERS).join('')}`;
}

function endpointSuffix(): string {
  const url = awsVariable('ENDPOINT_URL_S3') || awsVariable('ENDPOINT_URL');
  const host = URL.canParse(url) ? new URL(url).host : '';
  return host === '' ? '' : ` at ${host}`;
}

/** A container gets a new host name whenever it is replaced, while its volume stays. */
function machinePrefix(): string {
  const isContainer =
    process.env['KUBERNETES_SERVICE_HOST'] !== undefined ||
    ['/.dockerenv', '/run/.containerenv'].some((file) => existsSync(file));
  return isContainer ? '' : `${hostname()}:`;
}
