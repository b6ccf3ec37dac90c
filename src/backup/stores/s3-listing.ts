/** Lists one folder of a bucket, page by page. The result is complete, or it is an error. */
import type { XmlElement } from '@rgrove/parse-xml';
import { StoreError } from './object-store.ts';
import type { S3Client } from './s3-client.ts';
import { childrenOf, textOf } from './s3-xml.ts';

type Position = Readonly<Record<string, string>>;

/** The size of each key. Subfolders end with a slash. `location` is for messages. */
export async function listFolder(
  client: S3Client,
  prefix: string,
  location: string,
): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>();
  const visited = new Set<string>();
  for (let position: Position | undefined = {}; position !== undefined;) {
    visited.add(JSON.stringify(position));
    const query: Position = { 'list-type': '2', delimiter: '/', prefix, ...position };
    const { xml } = await client.send({ method: 'GET', key: '', query });
    if (xml?.name !== 'ListBucketResult')
      throw new StoreError(
        'refused',
        `the list of ${location} did not come from an S3 server`,
        'check AWS_ENDPOINT_URL',
      );
    const objects = childrenOf(xml, 'Contents');
    const keys = objects.map((object) => textOf(object, 'Key'));
    const isRepeated = keys.length > 0 && keys.every((key) => sizes.has(key));
    // Some servers omit the slash at the end of a folder.
    const folders = childrenOf(xml, 'CommonPrefixes').map((folder) =>
      textOf(folder, 'Prefix').replace(/\/?$/, '/'),
    );
    for (const object of objects) sizes.set(textOf(object, 'Key'), Number(textOf(object, 'Size')));
    for (const folder of folders) sizes.set(folder, 0);
    if (textOf(xml, 'IsTruncated') !== 'true') return sizes;
    position = positionAfter(xml, keys, folders);
    if (isRepeated || visited.has(JSON.stringify(position))) break;
  }
  throw new StoreError(
    'refused',
    `the list of ${location} is truncated, and the server does not continue it`,
    'the server, and any proxy before it, must support the continuation tokens of ListObjectsV2',
  );
}

function positionAfter(
  page: XmlElement,
  keys: readonly string[],
  folders: readonly string[],
): Position | undefined {
  const token = textOf(page, 'NextContinuationToken');
  if (token !== '') return { 'continuation-token': token };
  // To continue after the last name would skip objects if the server does not list in order.
  if (!isSorted(keys) || !isSorted(folders)) return undefined;
  const last = [...keys, ...folders].toSorted().at(-1);
  // Servers that know only the first version of ListObjects take `marker`.
  return last === undefined
    ? undefined
    : { 'start-after': last, marker: textOf(page, 'NextMarker') || last };
}

function isSorted(names: readonly string[]): boolean {
  return names.every((name, at) => name >= (names[at - 1] ?? ''));
}
