/** Objects under a path of an S3 bucket. Large ones are streamed as multipart uploads. */
import { createHash, type Hash } from 'node:crypto';
import type { ByteStream } from '../../recovery/backup-streams.ts';
import {
  type Content,
  isMissing,
  filesAmong,
  foldersAmong,
  listInOrder,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from './object-store.ts';
import { ATTEMPTS, S3Client, type S3Request, type S3Response } from './s3-client.ts';
import { NOT_IMPLEMENTED, S3Error } from './s3-error.ts';
import { listFolder } from './s3-listing.ts';
import { MIB, type S3Settings } from './s3-settings.ts';
import { textOf } from './s3-xml.ts';

/** Every server takes this many parts. Most take 10,000. */
const PORTABLE_PARTS = 1_000;
const BAD_REQUEST = 400;
const PRECONDITION_FAILED = 412;
const RANGE_NOT_SATISFIABLE = 416;

export class S3Store implements ObjectStore {
  readonly mayKeepVersions = true;
  readonly #client: S3Client;
  readonly #settings: S3Settings;
  readonly #prefix: string;

  /** `prefix` is empty, or ends with a slash. */
  constructor(settings: S3Settings, prefix: string) {
    this.#client = new S3Client(settings);
    this.#settings = settings;
    this.#prefix = prefix;
  }

  locate(name: string): string {
    return `s3://${this.#settings.bucket}/${this.#prefix}${name}`;
  }

  /** Whether a non-empty object exists. Uses GET, because a failed HEAD has no error details. */
  async has(name: string): Promise<boolean> {
    try {
      const wanted = { headers: { range: 'bytes=0-0' }, expected: [RANGE_NOT_SATISFIABLE] };
      const { body, headers, statusCode } = await this.#get(name, wanted);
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
      const response = await this.#get(name, { headers });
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

  /** Without the right to list the whole bucket, an absent key may give 403 instead of 404. */
  async #get(name: string, options: Pick<S3Request, 'expected' | 'headers'>): Promise<S3Response> {
    try {
      return await this.#client.open({ method: 'GET', key: this.#prefix + name, ...options });
    } catch (error) {
      if (!(error instanceof S3Error && error.code === 'AccessDenied')) throw error;
      // If the rights begin below the name, as with `prod/*` for `prod`, it is a folder.
      const listed =
        (await this.#entriesIn(name).catch(ignoreRefusal)) ??
        (await this.#entriesIn(`${name}/`).catch(ignoreRefusal));
      if (listed === undefined || listed.some((entry) => entry.name === name)) throw error;
      throw new StoreError('missing', `${this.locate(name)} does not exist`);
    }
  }

  async write(name: string, content: Content): Promise<void> {
    const { encryptionHeaders: headers, partBytes } = this.#settings;
    const key = this.#prefix + name;
    const digest = createHash('sha256');
    const tags: string[] = [];
    let uploadId: string | undefined;
    try {
      for await (const { body, isLast } of partsOf(content, partBytes)) {
        digest.update(body);
        if (isLast && uploadId === undefined)
          return await this.#commit(
            name,
            digest,
            this.#client.send({ method: 'PUT', key, headers, body }),
          );
        uploadId ??= textOf(
          (await this.#client.send({ method: 'POST', key, headers, query: { uploads: '' } })).xml,
          'UploadId',
        );
        const query = { partNumber: `${tags.length + 1}`, uploadId };
        const stored = await this.#client.send({ method: 'PUT', key, query, body });
        tags.push(String(stored.headers['etag']));
        if (isLast) await this.#commit(name, digest, this.#complete(key, uploadId, tags));
      }
    } catch (error) {
      if (uploadId === undefined) throw error;
      // If the abort fails too, a lifecycle rule of the bucket has to remove the parts.
      await this.#client
        .send({ method: 'DELETE', key, query: { uploadId } })
        .catch(() => undefined);
      throw uploadFailure(error, tags.length, partBytes);
    }
  }

  /**
   * Waits for the request that creates the object. If its response is lost, the server may refuse
   * the retry: the upload is gone, the key is locked, or the quota is used up. The content decides.
   */
  async #commit(name: string, digest: Hash, request: Promise<unknown>): Promise<void> {
    try {
      await request;
    } catch (error) {
      if (!(error instanceof S3Error) || error.kind === 'unavailable') throw error;
      const stored = await this.#digestOf(name).catch(ignoreRefusal);
      if (stored !== digest.digest('hex')) throw error;
    }
  }

  async #digestOf(name: string): Promise<string> {
    const digest = createHash('sha256');
    for await (const chunk of this.read(name)) digest.update(chunk);
    return digest.digest('hex');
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
    const headers = { 'if-none-match': '*', ...this.#settings.encryptionHeaders };
    const key = this.#prefix + name;
    try {
      await this.#client.send({
        method: 'PUT',
        key,
        headers,
        body,
        expected: [PRECONDITION_FAILED],
      });
    } catch (error) {
      if (!(error instanceof S3Error) || error.kind === 'unavailable') throw error;
      if (await this.has(name)) return;
      // Some servers have no conditional writes. OSS says so with status 400.
      if (error.httpStatus !== NOT_IMPLEMENTED && error.httpStatus !== BAD_REQUEST) throw error;
      await this.write(name, body);
    }
  }

  list(prefix: string, after?: string): AsyncIterable<StoredObject> {
    return listInOrder((start) => this.#entriesIn(start), prefix, after);
  }

  async folders(): Promise<readonly string[]> {
    return foldersAmong(await this.#entriesIn(''));
  }

  async files(): Promise<readonly StoredObject[]> {
    return filesAmong(await this.#entriesIn(''));
  }

  async #entriesIn(prefix: string): Promise<readonly StoredObject[]> {
    const sizes = await listFolder(this.#client, this.#prefix + prefix, this.locate(prefix));
    return [...sizes].map(([key, bytes]) => ({ name: key.slice(this.#prefix.length), bytes }));
  }

  async remove(name: string): Promise<void> {
    await this.#client.send({ method: 'DELETE', key: this.#prefix + name, expected: [404] });
  }
}

/** For a request that only clarifies an earlier error. After an outage, that remains unclear. */
function ignoreRefusal(error: unknown): undefined {
  if (error instanceof StoreError && error.kind !== 'unavailable') return undefined;
  throw error;
}

function uploadFailure(error: unknown, parts: number, partBytes: number): unknown {
  if (!(error instanceof S3Error) || error.kind !== 'refused') return error;
  // The server has dropped the parts, so a new upload can succeed.
  if (error.code === 'NoSuchUpload') return new StoreError('unavailable', error.message);
  if (parts < PORTABLE_PARTS) return error;
  const advice = `if the server takes no more parts, set AWS_S3_PART_MIB above ${partBytes / MIB}`;
  return new StoreError(
    'refused',
    `${error.message} (after ${parts} parts; ${advice})`,
    ...error.hints,
  );
}

/** Cuts the content into equal parts. They share one buffer, so each is valid until the next. */
async function* partsOf(
  content: Content,
  partBytes: number,
): AsyncIterable<{ body: Buffer; isLast: boolean }> {
  let part = Buffer.alloc(0);
  let filled = 0;
  for await (const chunk of Buffer.isBuffer(content) ? [content] : content) {
    const needed = Math.min(filled + chunk.length, partBytes);
    if (needed > part.length) part = Buffer.concat([part], Math.min(4 * needed, partBytes));
    for (let at = 0; at < chunk.length;) {
      if (filled === partBytes) {
        yield { body: part, isLast: false };
        filled = 0;
      }
      const copied = chunk.copy(part, filled, at);
      filled += copied;
      at += copied;
    }
  }
  yield { body: part.subarray(0, filled), isLast: true };
}
