/** Signed requests to one S3 bucket, with retries. */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { XmlElement } from '@rgrove/parse-xml';
import { AwsV4Signer } from 'aws4fetch';
import type { Dispatcher } from 'undici';
import { messageOf } from '../../runtime/errors.ts';
import { SILENCE_MS } from './aws-network.ts';
import { CredentialCache } from './credential-cache.ts';
import type { Credentials } from './credential-sources.ts';
import { StoreError } from './object-store.ts';
import { BAD_CREDENTIALS, NEEDS_VIRTUAL_HOST, S3Error } from './s3-error.ts';
import type { S3Settings } from './s3-settings.ts';
import { xmlOf } from './s3-xml.ts';

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
  /** Error statuses that the caller handles itself. */
  readonly expected?: readonly number[];
}

export type S3Response = Dispatcher.ResponseData;

/** Maximum attempts per request. With backoff, they cover an outage of about six seconds. */
export const ATTEMPTS = 7;
const BACKOFF_MS = 100;
const SLICE_BYTES = 64 * 1024;
/** This much of a body may still be in buffers when it counts as sent, and drain at 30 kB/s. */
const BUFFERED_BYTES = 8 * 1024 * 1024;
const SLOWEST_BYTES_PER_MS = 30;

export class S3Client {
  readonly #settings: S3Settings;
  readonly #credentials: CredentialCache;
  readonly #signingKeys = new Map<string, ArrayBuffer>();
  #url: string;

  constructor(settings: S3Settings) {
    this.#settings = settings;
    this.#credentials = new CredentialCache(settings.credentials);
    this.#url = settings.url;
  }

  /** Sends a request, and returns the response with its body unread. */
  open(wanted: S3Request): Promise<S3Response> {
    return this.#retried(wanted, async (response) => response);
  }

  /** Sends a request whose response is empty or XML. */
  send(wanted: S3Request): Promise<S3Response & { readonly xml: XmlElement | undefined }> {
    return this.#retried(wanted, async (response) => {
      const xml = xmlOf(await response.body.text());
      // S3 can report the failure of a multipart upload with status 200.
      if (xml?.name === 'Error' && response.statusCode === 200)
        throw this.#refusal(wanted, { ...response, statusCode: 500 }, xml);
      return { ...response, xml };
    });
  }

  /** The error for a broken or refused connection. */
  unreachable(error: unknown): StoreError {
    const why = messageOf(error instanceof AggregateError ? error.errors[0] : error);
    const message = `no response from S3 at ${this.#url}: ${why}`;
    return why.includes('certificate')
      ? new StoreError('refused', message, 'name the CA of the server in AWS_CA_BUNDLE')
      : new StoreError('unavailable', message);
  }

  async #retried<Result>(
    wanted: S3Request,
    take: (response: S3Response) => Promise<Result>,
  ): Promise<Result> {
    const untilMs = performance.now() + 2 * SILENCE_MS;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await take(await this.#attempt(wanted));
      } catch (error) {
        const failure = error instanceof StoreError ? error : this.unreachable(error);
        const isLast = attempt === ATTEMPTS || (attempt > 1 && performance.now() > untilMs);
        if (failure.kind !== 'unavailable' || isLast) throw failure;
      }
      await sleep(Math.random() * BACKOFF_MS * 2 ** attempt);
    }
  }

  /** Repeats the request once if the server wants another address, or newer credentials exist. */
  async #attempt(wanted: S3Request): Promise<S3Response> {
    const used = await this.#credentials.current();
    try {
      return await this.#sendSigned(wanted, used);
    } catch (error) {
      if (!(error instanceof S3Error)) throw error;
      const { virtualUrl } = this.#settings;
      if (NEEDS_VIRTUAL_HOST.test(error.code) && virtualUrl !== undefined) {
        this.#url = virtualUrl;
        return this.#sendSigned(wanted, used);
      }
      const fresh = await this.#credentialsAfter(error, used);
      if (isDeepStrictEqual(fresh, used)) throw error;
      return this.#sendSigned(wanted, fresh);
    }
  }

  /** Many servers answer a revoked key like a missing right, or without any code. */
  async #credentialsAfter({ code, httpStatus }: S3Error, used: Credentials): Promise<Credentials> {
    if (BAD_CREDENTIALS.test(code)) return this.#credentials.afterRefusal();
    if (httpStatus !== 401 && httpStatus !== 403) return used;
    // If the keys are not the cause, a failure to read them must not hide it.
    return this.#credentials.afterRefusal().catch(() => used);
  }

  async #sendSigned(wanted: S3Request, credentials: Credentials): Promise<S3Response> {
    const { region, send } = this.#settings;
    const { body = null, expected = [], key, method, query = {} } = wanted;
    const search = Object.entries(query).map(([name, value]) => `${name}=${escaped(value)}`);
    const url = `${this.#url}/${key.split('/').map(escaped).join('/')}?${search.join('&')}`;
    // The server checks these digests, so damage on the way is refused. Object Lock needs the MD5.
    const headers = {
      ...wanted.headers,
      'x-amz-content-sha256': hash('sha256', body ?? ''),
      ...(body && { 'content-md5': hash('md5', body, 'base64') }),
    };
    // Each day and each renewal adds a signing key.
    if (this.#signingKeys.size > 1) this.#signingKeys.clear();
    const signing = { service: 's3', region, cache: this.#signingKeys, ...credentials };
    const signed = await new AwsV4Signer({ method, url, headers, ...signing }).sign();
    const response = await send(url, {
      method,
      headers: {
        ...Object.fromEntries(signed.headers),
        ...(body && { 'content-length': `${body.length}` }),
      },
      headersTimeout:
        SILENCE_MS + Math.floor(Math.min(body?.length ?? 0, BUFFERED_BYTES) / SLOWEST_BYTES_PER_MS),
      body: body && Readable.from(slicesOf(body)),
    });
    const { statusCode } = response;
    if (statusCode < 300 || expected.includes(statusCode)) return response;
    throw this.#refusal(wanted, response, xmlOf(await response.body.text()));
  }

  #refusal(
    { key, method }: S3Request,
    { headers, statusCode: status }: S3Response,
    xml: XmlElement | undefined,
  ): S3Error {
    return new S3Error({ method, key, url: this.#url, status, headers, xml }, this.#settings);
  }
}

/** Splits a request body into chunks. Each resets the idle timeout, so slow uploads can finish. */
function* slicesOf(body: Buffer): Iterable<Buffer> {
  for (let at = 0; at < body.length; at += SLICE_BYTES) yield body.subarray(at, at + SLICE_BYTES);
}

function escaped(text: string): string {
  return encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
