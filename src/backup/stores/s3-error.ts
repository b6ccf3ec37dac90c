/** What an error response of S3 means, and what to do about it. */
import type { XmlElement } from '@rgrove/parse-xml';
import { StoreError } from './object-store.ts';
import type { S3Settings } from './s3-settings.ts';
import { textOf } from './s3-xml.ts';

interface Exchange {
  readonly method: string;
  readonly key: string;
  /** The address of the bucket. */
  readonly url: string;
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly xml: XmlElement | undefined;
}

export const NOT_IMPLEMENTED = 501;
export const BAD_CREDENTIALS = /AccessKey|Signature|Token/;
/** The codes with which OSS and COS refuse a bucket's name in the path. */
export const NEEDS_VIRTUAL_HOST = /^(SecondLevel|PathStyle)DomainForbidden$/;
const TRANSIENT = /^(RequestTimeout|SlowDown|InternalError|ConditionalRequestConflict|BadDigest)$/;
const FULL = /Quota|StorageFull|InsufficientStorage/;

export class S3Error extends StoreError {
  readonly httpStatus: number;
  /** S3's name for the error. Empty if the response is not S3's XML. */
  readonly code: string;

  constructor(exchange: Exchange, settings: S3Settings) {
    const { key, method, status, url, xml } = exchange;
    const code = textOf(xml, 'Code');
    const kind = kindOf(status, code);
    const why = code === '' ? `from ${url}` : `${code}: ${textOf(xml, 'Message')}`;
    super(
      kind,
      `${method} s3://${settings.bucket}/${key} failed with ${status} ${why}`,
      ...(kind === 'refused' ? adviceFor(code, exchange, settings) : []),
    );
    this.httpStatus = status;
    this.code = code;
  }
}

function kindOf(status: number, code: string): StoreError['kind'] {
  if (code === 'NoSuchKey') return 'missing';
  if (code === 'InvalidObjectState') return 'unreadable';
  if (status === 429 || TRANSIENT.test(code)) return 'unavailable';
  if (status === 507 || FULL.test(code)) return 'full';
  return status >= 500 && status !== NOT_IMPLEMENTED ? 'unavailable' : 'refused';
}

function adviceFor(
  code: string,
  { headers, method, status, xml }: Exchange,
  { credentials, region }: S3Settings,
): readonly string[] {
  const actual = String(headers['x-amz-bucket-region'] ?? textOf(xml, 'Region'));
  if (actual !== '' && actual !== region && status <= 400)
    return [`the bucket is in the region ${actual}: set AWS_REGION=${actual}`];
  if (status < 400) {
    const target = textOf(xml, 'Endpoint') || String(headers['location'] ?? 'another server');
    return [`the redirect to ${target} was not followed: check AWS_REGION and AWS_ENDPOINT_URL`];
  }
  if (status === 401 && code === '') return [`check ${credentials.name}, and AWS_ENDPOINT_URL`];
  if (code === '') return ['check AWS_ENDPOINT_URL'];
  if (code === 'AuthorizationHeaderMalformed') return ["set AWS_REGION to the bucket's region"];
  if (code === 'NoSuchBucket') return ['create the bucket, or check its name and AWS_ENDPOINT_URL'];
  if (code.includes('Skewed') || textOf(xml, 'Message').includes('request time'))
    return ['set the clock of this machine'];
  if (NEEDS_VIRTUAL_HOST.test(code))
    return ['set AWS_S3_ADDRESSING_STYLE=virtual, with a host name in AWS_ENDPOINT_URL'];
  if (code.startsWith('KMS') || /kms:|KMS/.test(textOf(xml, 'Message')))
    return ['the KMS key must be enabled, and allow kms:GenerateDataKey and kms:Decrypt'];
  if (status === 401 || BAD_CREDENTIALS.test(code)) return [`check ${credentials.name}`];
  if (!code.includes('AccessDenied')) return [];
  const rights = `check ${credentials.name}, and the rights to list, read, write and delete there`;
  if (method !== 'PUT' && method !== 'POST') return [rights];
  return [
    rights,
    "if the bucket's policy demands server-side encryption, set AWS_SERVER_SIDE_ENCRYPTION or AWS_SSE_KMS_KEY_ID",
  ];
}
