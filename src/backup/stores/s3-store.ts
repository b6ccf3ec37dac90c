/** Objects under a path of an S3 bucket. Large ones are streamed as multipart uploads. */
import type { ByteStream } from '../../storage/state/backup-streams.ts';
import {
  type Content,
  isMissing,
  listInOrder,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from './object-store.ts';
import { ATTEMPTS, childrenOf, S3Client, textOf } from './s3-client.ts';

/** Initial part size. It doubles every `PARTS_OF_A_SIZE` parts, since S3 allows only 10,000. */
const PART_BYTES = 8 * 1024 * 1024;
const PARTS_OF_A_SIZE = 2_000;
const PRECONDITION_FAILED = 412;
const RANGE_NOT_SATISFIABLE = 416;
const NOT_IMPLEMENTED = 501;

export class S3Store implements ObjectStore {
  readonly #client: S3Client;
  readonly #bucket: string;
  readonly #prefix: string;

  /** `prefix` is empty, or ends with a slash. */
  constructor(bucket: string, prefix: string, environment: NodeJS.ProcessEnv) {
    this.#client = new S3Client(bucket, environment);
    this.#bucket = bucket;
    this.#prefix = prefix;
  }

  locate(name: string): string {
    return `s3://${this.#bucket}/${this.#prefix}${name}`;
  }

  /** Whether a non-empty object exists. Uses GET, because a failed HEAD has no error details. */
  async has(name: string): Promise<boolean> {
    try {
      const wanted = { headers: { range: 'bytes=0-0' }, expected: [RANGE_NOT_SATISFIABLE] };
      const { body, headers, statusCode } = await this.#client.open({
        method: 'GET',
        key: this.#prefix + name,
        ...wanted,
      });
      await body.dump();
      return statusCode !== RANGE_NOT_SATISFIABLE && headers['content-length'] !== '0';
    } catch (error) {
      if (isMissing(error)) return false;
      throw error;
    }
  }

  /** If the connection breaks, the download resumes at the same offset. */
  async *read(name: string): ByteStream {
    let offset = 0;
    for (let failures = 1; ; failures += 1) {
      const headers = offset === 0 ? {} : { range: `bytes=${offset}-` };
      const response = await this.#client.open({
        method: 'GET',
        key: this.#prefix + name,
        headers,
      });
      const isRepeated = offset > 0 && response.headers['content-range'] === undefined;
      const chunks: AsyncIterable<Buffer> = response.body;
      try {
        for await (const chunk of chunks) {
          if (isRepeated) throw new Error('it cannot resume a download');
          offset += chunk.length;
          failures = 0;
          yield chunk;
        }
        return;
      } catch (error) {
        if (failures === ATTEMPTS) throw this.#client.unreachable(error);
      }
    }
  }

  async write(name: string, content: Content): Promise<void> {
    const key = this.#prefix + name;
    const tags: string[] = [];
    let uploadId: string | undefined;
    try {
      for await (const { body, isLast } of partsOf(content)) {
        if (isLast && uploadId === undefined)
          return void (await this.#client.send({ method: 'PUT', key, body }));
        uploadId ??= textOf(
          (await this.#client.send({ method: 'POST', key, query: { uploads: '' } })).xml,
          'UploadId',
        );
        const query = { partNumber: `${tags.length + 1}`, uploadId };
        const { headers } = await this.#client.send({ method: 'PUT', key, query, body });
        tags.push(String(headers['etag']));
        if (isLast) await this.#complete(key, uploadId, tags);
      }
    } catch (error) {
      // If the abort fails too, a lifecycle rule of the bucket has to remove the parts.
      if (uploadId !== undefined)
        await this.#client
          .send({ method: 'DELETE', key, query: { uploadId } })
          .catch(() => undefined);
      throw error;
    }
  }

  async #complete(key: string, uploadId: string, tags: readonly string[]): Promise<void> {
    const parts = tags.map(
      (tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${tag}</ETag></Part>`,
    );
    const body = Buffer.from(
      `<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`,
    );
    const headers = { 'content-type': 'application/xml' };
    const { xml } = await this.#client.send({
      method: 'POST',
      key,
      query: { uploadId },
      headers,
      body,
    });
    if (xml?.name !== 'CompleteMultipartUploadResult')
      throw new StoreError('unavailable', `S3 did not confirm the upload of ${key}`);
  }

  async create(name: string, body: Buffer): Promise<void> {
    const condition = {
      headers: { 'if-none-match': '*' },
      expected: [PRECONDITION_FAILED, NOT_IMPLEMENTED],
    };
    const { statusCode } = await this.#client.send({
      method: 'PUT',
      key: this.#prefix + name,
      body,
      ...condition,
    });
    if (statusCode === NOT_IMPLEMENTED && !(await this.has(name))) await this.write(name, body);
  }

  list(prefix: string, after?: string): AsyncIterable<StoredObject> {
    return listInOrder((start) => this.#entriesIn(start), prefix, after);
  }

  async #entriesIn(prefix: string): Promise<readonly StoredObject[]> {
    const entries: StoredObject[] = [];
    const add = (key: string, bytes: number): void =>
      void entries.push({ name: key.slice(this.#prefix.length), bytes });
    for (let position = {}; ;) {
      const query = {
        'list-type': '2',
        delimiter: '/',
        prefix: this.#prefix + prefix,
        ...position,
      };
      const { xml } = await this.#client.send({ method: 'GET', key: '', query });
      if (xml?.name !== 'ListBucketResult')
        throw new StoreError(
          'refused',
          `the list of ${this.locate(prefix)} did not come from an S3 server`,
          'check AWS_ENDPOINT_URL',
        );
      for (const object of childrenOf(xml, 'Contents'))
        add(textOf(object, 'Key'), Number(textOf(object, 'Size')));
      // Some servers omit the slash at the end of a folder.
      for (const folder of childrenOf(xml, 'CommonPrefixes'))
        add(textOf(folder, 'Prefix').replace(/\/?$/, '/'), 0);
      if (textOf(xml, 'IsTruncated') !== 'true') return entries;
      position = { 'continuation-token': textOf(xml, 'NextContinuationToken') };
    }
  }

  async remove(name: string): Promise<void> {
    await this.#client.send({ method: 'DELETE', key: this.#prefix + name, expected: [404] });
  }
}

/** Cuts the content into parts of exactly equal size, which some servers require. */
async function* partsOf(content: Content): AsyncIterable<{ body: Buffer; isLast: boolean }> {
  let held: Buffer[] = [];
  let heldBytes = 0;
  let parts = 0;
  const partBytes = (): number => PART_BYTES * 2 ** Math.floor(parts / PARTS_OF_A_SIZE);
  for await (const chunk of Buffer.isBuffer(content) ? [content] : content) {
    held.push(chunk);
    for (heldBytes += chunk.length; heldBytes > partBytes(); parts += 1) {
      const all = Buffer.concat(held);
      yield { body: all.subarray(0, partBytes()), isLast: false };
      held = [all.subarray(partBytes())];
      heldBytes -= partBytes();
    }
  }
  yield { body: Buffer.concat(held), isLast: true };
}
