/** How to reach a bucket, from AWS's variables and then from the profile. */
import type { LookupFunction } from 'node:net';
import { readFileText } from '../../config/text-encoding.ts';
import { messageOf } from '../../runtime/errors.ts';
import { type Send, senderWith } from './aws-network.ts';
import { awsVariable, readProfile } from './aws-profile.ts';
import { type CredentialSource, findProvider, keysInEnvironment } from './credential-sources.ts';
import { StoreError } from './object-store.ts';

interface BucketAddress {
  readonly url: string;
  /** The address to use instead, if the server refuses a bucket's name in the path. */
  readonly virtualUrl?: string;
}

export interface S3Settings extends BucketAddress {
  readonly bucket: string;
  readonly region: string;
  readonly credentials: CredentialSource;
  readonly send: Send;
  /** For the requests that create an object. Servers refuse them on reads and on parts. */
  readonly encryptionHeaders: Readonly<Record<string, string>>;
  readonly partBytes: number;
}

export const MIB = 1024 * 1024;
/**
 * R2 needs parts of equal size, and a stream's length is unknown, so this limits an object: to
 * 31 GiB with Scaleway's 1,000 parts, and to 312 GiB with the usual 10,000.
 */
const PART_MIB = { usual: 32, min: 5, max: 1024 };
/** The regional endpoints of Alibaba's OSS and Tencent's COS. */
const VIRTUAL_ONLY = /^((s3\.)?oss-[\w-]+\.aliyuncs|cos\.[\w-]+\.myqcloud)\.com$/;

export async function readS3Settings(bucket: string, lookup?: LookupFunction): Promise<S3Settings> {
  const keys = keysInEnvironment();
  // The default profile may describe another server than the one that these keys are for.
  const profile =
    keys !== undefined && awsVariable('PROFILE') === '' ? {} : (await readProfile()).settings;
  const inProfile = (name: string): string => profile?.[name] ?? '';
  const region =
    awsVariable('REGION') || awsVariable('DEFAULT_REGION') || inProfile('region') || 'us-east-1';
  const endpoint =
    awsVariable('ENDPOINT_URL_S3') ||
    awsVariable('ENDPOINT_URL') ||
    inProfile('s3.endpoint_url') ||
    inProfile('endpoint_url');
  const style = awsVariable('S3_ADDRESSING_STYLE') || inProfile('s3.addressing_style') || 'auto';
  const caFile = awsVariable('CA_BUNDLE') || inProfile('ca_bundle');
  const send = senderWith({
    ...(caFile !== '' && { ca: readCa(caFile) }),
    ...(lookup && { lookup }),
  });
  return {
    bucket,
    region,
    send,
    ...addressOf(
      bucket,
      endpoint === '' ? amazonEndpoint(region) : endpoint,
      style,
      endpoint === '',
    ),
    encryptionHeaders: encryptionHeaders(),
    partBytes: partBytes(),
    credentials: keys ?? (await findProvider(region, send)),
  };
}

function amazonEndpoint(region: string): string {
  if (!/^[a-z\d-]+$/.test(region)) throw invalid(`AWS_REGION: "${region}" is not a region`);
  return `https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
}

/** Unknown servers get path-style URLs first, which need no DNS name for each bucket. */
function addressOf(
  bucket: string,
  endpoint: string,
  style: string,
  isAmazon: boolean,
): BucketAddress {
  if (!/^https?:\/\/[^@?#]+$/i.test(endpoint) || !URL.canParse(endpoint))
    throw invalid('AWS_ENDPOINT_URL must be a URL such as https://s3.example.com');
  const root = endpoint.replace(/\/+$/, '');
  const [url, virtualUrl] = [`${root}/${bucket}`, root.replace('://', `://${bucket}.`)];
  const hasHostName = URL.canParse(virtualUrl);
  switch (style) {
    case 'path':
      return { url };
    case 'virtual':
      if (hasHostName) return { url: virtualUrl };
      throw invalid(
        'virtual-host addresses need a host name in AWS_ENDPOINT_URL, not an IP address',
      );
    case 'auto':
      // A wildcard certificate does not cover a bucket name with dots.
      if (!hasHostName || !/^[a-z\d-]+$/.test(bucket)) return { url };
      return isAmazon || VIRTUAL_ONLY.test(new URL(root).hostname)
        ? { url: virtualUrl }
        : { url, virtualUrl };
    default:
      throw invalid(`AWS_S3_ADDRESSING_STYLE must be auto, path or virtual, not "${style}"`);
  }
}

function encryptionHeaders(): Record<string, string> {
  const key = awsVariable('SSE_KMS_KEY_ID');
  const method = awsVariable('SERVER_SIDE_ENCRYPTION') || (key === '' ? '' : 'aws:kms');
  if (method === '') return {};
  if (!['AES256', 'aws:kms', 'aws:kms:dsse'].includes(method))
    throw invalid('AWS_SERVER_SIDE_ENCRYPTION must be AES256, aws:kms or aws:kms:dsse');
  if (key !== '' && method === 'AES256')
    throw invalid('AWS_SSE_KMS_KEY_ID requires AWS_SERVER_SIDE_ENCRYPTION=aws:kms');
  return {
    'x-amz-server-side-encryption': method,
    ...(key !== '' && { 'x-amz-server-side-encryption-aws-kms-key-id': key }),
  };
}

function partBytes(): number {
  const { max, min, usual } = PART_MIB;
  const size = Number(awsVariable('S3_PART_MIB') || usual);
  if (Number.isInteger(size) && size >= min && size <= max) return size * MIB;
  throw invalid(`AWS_S3_PART_MIB must be a whole number from ${min} to ${max}`);
}

function readCa(file: string): Buffer {
  try {
    return Buffer.from(readFileText(file));
  } catch (error) {
    throw new StoreError('refused', `cannot read AWS_CA_BUNDLE: ${messageOf(error)}`);
  }
}

function invalid(message: string): StoreError {
  return new StoreError('misconfigured', message);
}
