/** Signed requests to one S3 bucket, with retries. Configured by AWS's usual variables. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseXml, XmlElement } from '@rgrove/parse-xml';
import { AwsV4Signer } from 'aws4fetch';
import { Agent, type Dispatcher, EnvHttpProxyAgent, request } from 'undici';
import { isLoopback } from '../../config/loopback.ts';
import { messageOf } from '../../config/unknown-values.ts';
import { StoreError } from './object-store.ts';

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
const SILENCE_MS = 30_000;
const SLICE_BYTES = 64 * 1024;
const TRANSIENT = /^(RequestTimeout|SlowDown|InternalError|ConditionalRequestConflict|BadDigest)$/;
const FULL = /Quota|StorageFull|InsufficientStorage/;
const OF_ONE_OBJECT = new Map<string, StoreError['kind']>([
  ['NoSuchKey', 'missing'],
  ['InvalidObjectState', 'unreadable'],
]);
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    /AccessKey|Signature|Token/,
    'check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN',
  ],
  [/AccessDenied/, 'check AWS_ACCESS_KEY_ID, and that it may list, read, write and delete there'],
  [/NoSuchBucket/, 'create the bucket, or check its name and AWS_ENDPOINT_URL'],
  [/Redirect|AuthorizationHeaderMalformed/, "set AWS_REGION to the bucket's region"],
  [/Skewed/, 'set the clock of this machine'],
  [/certificate/, 'name the CA of the server in AWS_CA_BUNDLE'],
];

export class S3Client {
  readonly #bucket: string;
  readonly #url: string;
  readonly #signing: Omit<ConstructorParameters<typeof AwsV4Signer>[0], 'url'>;
  readonly #dispatcher: Dispatcher;

  constructor(bucket: string, environment: NodeJS.ProcessEnv) {
    const read = (name: string): string => environment[`AWS_${name}`]?.trim() ?? '';
    const [accessKeyId, secretAccessKey] = [read('ACCESS_KEY_ID'), read('SECRET_ACCESS_KEY')];
    if (accessKeyId === '' || secretAccessKey === '') {
      throw new StoreError(
        'misconfigured',
        'S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment',
        'for one command with a profile or a role:  eval "$(aws configure export-credentials --format env)"',
      );
    }
    const region = read('REGION') || read('DEFAULT_REGION') || 'us-east-1';
    this.#signing = {
      service: 's3',
      region,
      accessKeyId,
      secretAccessKey,
      sessionToken: read('SESSION_TOKEN'),
      cache: new Map(),
    };
    this.#bucket = bucket;
    this.#url = bucketUrl(bucket, region, read('ENDPOINT_URL_S3') || read('ENDPOINT_URL'));
    const tls = read('CA_BUNDLE') === '' ? {} : { ca: readFileSync(read('CA_BUNDLE')) };
    this.#dispatcher = isLoopback(new URL(this.#url).hostname)
      ? new Agent({ connect: tls })
      : new EnvHttpProxyAgent({ connect: tls, requestTls: tls });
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
        throw this.#refusal(wanted, 500, xml);
      return { ...response, xml };
    });
  }

  /** The error for a broken or refused connection. */
  unreachable(error: unknown): StoreError {
    const why = messageOf(error instanceof AggregateError ? error.errors[0] : error);
    const kind = why.includes('certificate') ? 'refused' : 'unavailable';
    return new StoreError(kind, `no response from S3 at ${this.#url}: ${why}`, ...adviceFor(why));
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

  async #attempt(wanted: S3Request): Promise<S3Response> {
    const { body = null, expected = [], key, method, query = {} } = wanted;
    const search = Object.entries(query).map(([name, value]) => `${name}=${escaped(value)}`);
    const url = `${this.#url}/${key.split('/').map(escaped).join('/')}?${search.join('&')}`;
    // The server checks these digests, so damage on the way is refused. Object Lock needs the MD5.
    const headers = {
      ...wanted.headers,
      'x-amz-content-sha256': hash('sha256', body ?? ''),
      ...(body && { 'content-md5': hash('md5', body, 'base64') }),
    };
    const signed = await new AwsV4Signer({ method, url, headers, ...this.#signing }).sign();
    const response = await request(url, {
      method,
      headers: {
        ...Object.fromEntries(signed.headers),
        ...(body && { 'content-length': `${body.length}` }),
      },
      body: body && Readable.from(slicesOf(body)),
      dispatcher: this.#dispatcher,
      headersTimeout: SILENCE_MS,
      bodyTimeout: SILENCE_MS,
    });
    const { statusCode } = response;
    if (statusCode < 300 || expected.includes(statusCode)) return response;
    throw this.#refusal(wanted, statusCode, xmlOf(await response.body.text()));
  }

  #refusal({ key, method }: S3Request, status: number, xml: XmlElement | undefined): StoreError {
    const code = textOf(xml, 'Code');
    const isTransient = status >= 500 || status === 429 || TRANSIENT.test(code);
    const kind =
      status === 507 || FULL.test(code)
        ? 'full'
        : (OF_ONE_OBJECT.get(code) ?? (isTransient ? 'unavailable' : 'refused'));
    const why = code === '' ? `from ${this.#url}` : `${code}: ${textOf(xml, 'Message')}`;
    const advice = code === '' && !isTransient ? ['check AWS_ENDPOINT_URL'] : adviceFor(code);
    return new StoreError(
      kind,
      `${method} s3://${this.#bucket}/${key} failed with ${status} ${why}`,
      ...advice,
    );
  }
}

/** Custom endpoints get path-style URLs, which need no DNS name for each bucket. */
export function bucketUrl(bucket: string, region: string, endpoint: string): string {
  if (endpoint !== '') {
    if (/^https?:\/\/[^@?#]+$/i.test(endpoint) && URL.canParse(endpoint))
      return `${endpoint.replace(/\/+$/, '')}/${bucket}`;
    throw new StoreError(
      'misconfigured',
      'AWS_ENDPOINT_URL must be a URL such as https://s3.example.com',
    );
  }
  if (!/^[a-z\d-]+$/.test(region))
    throw new StoreError('misconfigured', `AWS_REGION: "${region}" is not a region`);
  const host = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  // Amazon's wildcard certificate does not cover a bucket name with dots.
  return /^[a-z\d-]+$/.test(bucket) ? `https://${bucket}.${host}` : `https://${host}/${bucket}`;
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

function adviceFor(text: string): readonly string[] {
  return ADVICE.filter(([pattern]) => pattern.test(text)).map(([, advice]) => advice);
}

/** `undefined` if the text is not XML, such as the error page of a proxy. */
function xmlOf(text: string): XmlElement | undefined {
  try {
    return text === '' ? undefined : (parseXml(text.trimStart()).root ?? undefined);
  } catch {
    return undefined;
  }
}

export function childrenOf(parent: XmlElement | undefined, name: string): readonly XmlElement[] {
  const elements = parent?.children.filter((child) => child instanceof XmlElement) ?? [];
  return elements.filter((child) => child.name === name);
}

export function textOf(parent: XmlElement | undefined, name: string): string {
  return childrenOf(parent, name)[0]?.text ?? '';
}
