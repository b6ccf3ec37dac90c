/** An S3 server in memory, on loopback, to which a test adds the quirks of a provider. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { onTestFinished, vi } from 'vitest';
import { openStore } from '../../src/backup/stores/locations.ts';
import type { ObjectStore } from '../../src/backup/stores/object-store.ts';
import { startFakeServer } from '../support/fake-server.ts';

export interface Asked {
  readonly method: string;
  readonly key: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export type Reply = readonly [
  status: number,
  body?: string | Buffer,
  headers?: OutgoingHttpHeaders,
];

/** `lost` carries out the request, and then breaks the connection. */
export type Quirk = (
  asked: Asked,
  objects: ReadonlyMap<string, Buffer>,
) => Reply | 'lost' | undefined;

export interface MockS3 {
  readonly url: string;
  readonly objects: Map<string, Buffer>;
  readonly requests: Asked[];
}

export function refusal(status: number, code: string, message = code): Reply {
  return [status, `<Error><Code>${code}</Code><Message>${message}</Message></Error>`];
}

export function page(keys: readonly string[], more = ''): Reply {
  const rows = keys.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`);
  return [200, `<ListBucketResult>${more}${rows.join('')}</ListBucketResult>`];
}

export const HOUR_MS = 3_600_000;

/** Responds like STS, SSO or the endpoint of a container, with credentials for an hour. */
export function issue({ body, key }: Asked, id: string): Reply {
  const expiration = Date.now() + HOUR_MS;
  const fields = {
    AccessKeyId: id,
    SecretAccessKey: 'secret',
    Expiration: new Date(expiration).toISOString(),
  };
  if (key === '/container') return [200, JSON.stringify({ Token: 'session', ...fields })];
  if (key === '/federation/credentials') {
    const roleCredentials = {
      accessKeyId: id,
      secretAccessKey: 'secret',
      sessionToken: 'session',
      expiration,
    };
    return [200, JSON.stringify({ roleCredentials })];
  }
  const action = new URLSearchParams(String(body)).get('Action');
  const xml = Object.entries({ SessionToken: 'session', ...fields }).map(
    ([name, value]) => `<${name}>${value}</${name}>`,
  );
  return [
    200,
    `<${action}Response><${action}Result><Credentials>${xml.join('')}</Credentials></${action}Result></${action}Response>`,
  ];
}

export async function mockS3(quirk: Quirk = () => undefined): Promise<MockS3> {
  const objects = new Map<string, Buffer>();
  const requests: Asked[] = [];
  const uploads = new Map<string, Buffer[]>();
  const upload = ({ body, key, method, query }: Asked): Reply => {
    const parts = uploads.get(key);
    if (parts === undefined) return refusal(404, 'NoSuchUpload');
    if (method === 'PUT') parts[Number(query.get('partNumber')) - 1] = body;
    else uploads.delete(key);
    if (method !== 'POST') return [200, '', { etag: 'tag' }];
    objects.set(key, Buffer.concat(parts));
    return [200, '<CompleteMultipartUploadResult/>'];
  };
  const serve = (asked: Asked): Reply => {
    const { body, key, method, query } = asked;
    if (key === '')
      return page([...objects.keys()].filter((name) => name.startsWith(query.get('prefix') ?? '')));
    if (query.has('uploadId')) return upload(asked);
    if (query.has('uploads')) {
      uploads.set(key, []);
      return [200, '<Result><UploadId>1</UploadId></Result>'];
    }
    if (method === 'PUT') objects.set(key, body);
    const object = objects.get(key);
    return object === undefined ? refusal(404, 'NoSuchKey') : [200, method === 'GET' ? object : ''];
  };
  const url = await startFakeServer((request, response) => {
    const { headers, method = '' } = request;
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://localhost');
    const key = pathname.replace(headers.host?.startsWith('backups.') ? '/' : '/backups/', '');
    void buffer(request).then((body) => {
      const asked = { method, key, query, headers, body };
      requests.push(asked);
      const odd = quirk(asked, objects);
      const [status, content, more] = typeof odd === 'object' ? odd : serve(asked);
      return odd === 'lost' ? response.destroy() : response.writeHead(status, more).end(content);
    });
  });
  return { url, objects, requests };
}

/** Sets variables until the test ends. */
export function setVariables(variables: NodeJS.ProcessEnv): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

export function openS3(variables: NodeJS.ProcessEnv, place = 'backups'): Promise<ObjectStore> {
  setVariables(variables);
  return openStore(`s3://${place}`);
}
