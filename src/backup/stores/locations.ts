/** Opens the store for a path or URL that a user has typed. */
import { statSync } from 'node:fs';
import { FolderStore } from './folder-store.ts';
import { type ObjectStore, StoreError } from './object-store.ts';

const S3 = /^s3:\/\/([\w.-]+)(?:\/(.*))?$/is;

/** Throws for any other URL, which would otherwise become a local folder with an odd name. */
export function isInS3(location: string): boolean {
  if (S3.test(location)) return true;
  if (!/^(s3:|[a-z\d+]+:\/\/)/i.test(location)) return false;
  throw new StoreError(
    'misconfigured',
    `${location} is neither a local path nor s3://BUCKET/PATH`,
    "for a server other than Amazon's, set AWS_ENDPOINT_URL",
  );
}

/** Whether the location is known to be a folder. In S3, that means a bucket or a trailing slash. */
export function isFolder(location: string): boolean {
  if (location.endsWith('/')) return true;
  if (isInS3(location)) return S3.exec(location)?.[2] === undefined;
  return statSync(location, { throwIfNoEntry: false })?.isDirectory() === true;
}

export async function openStore(folder: string): Promise<ObjectStore> {
  if (!isInS3(folder)) return new FolderStore(folder);
  const [, bucket = '', path = ''] = S3.exec(folder) ?? [];
  const parts = path.split('/').filter((part) => part !== '');
  if (parts.some((part) => /^\.\.?$/.test(part)))
    throw new StoreError('misconfigured', `${folder}: write the path without . and ..`);
  const { S3Store } = await import('./s3-store.ts');
  const { readS3Settings } = await import('./s3-settings.ts');
  return new S3Store(await readS3Settings(bucket), parts.map((part) => `${part}/`).join(''));
}

/** Splits the URL of one object into its folder and its name. */
export async function openObject(url: string): Promise<readonly [ObjectStore, name: string]> {
  const end = url.lastIndexOf('/');
  return [await openStore(url.slice(0, end)), url.slice(end + 1)];
}
