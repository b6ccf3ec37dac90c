/** The ways in which real S3 servers and their policies differ. All hosts resolve to loopback. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, type LookupFunction } from 'node:net';
import { pipeline, Readable } from 'node:stream';
import { describe, expect, onTestFinished, test } from 'vitest';
import { collect } from '../../src/backup/stores/object-store.ts';
import { readS3Settings } from '../../src/backup/stores/s3-settings.ts';
import { S3Store } from '../../src/backup/stores/s3-store.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { S3_KEYS } from '../support/s3-server.ts';
import {
  type Asked,
  mockS3,
  page,
  type Quirk,
  refusal,
  type Reply,
  setVariables,
} from './mock-s3.ts';

const PART_BYTES = 10;
const [SMALL, LARGE] = [randomBytes(5), randomBytes(35)];
const DENIED = refusal(403, 'AccessDenied');
const TRUNCATED = '<IsTruncated>true</IsTruncated>';

const toLoopback: LookupFunction = (_name, { all }, done) =>
  all === true ? done(null, [{ address: '127.0.0.1', family: 4 }]) : done(null, '127.0.0.1', 4);

async function provider(quirk?: Quirk, variables: NodeJS.ProcessEnv = {}) {
  const s3 = await mockS3(quirk);
  setVariables({
    ...S3_KEYS,
    AWS_ENDPOINT_URL: s3.url.replace('127.0.0.1', 's3.test'),
    ...variables,
  });
  const settings = await readS3Settings('backups', toLoopback);
  return { ...s3, store: new S3Store({ ...settings, partBytes: PART_BYTES }, '') };
}

const advising = (text: string) => ({
  kind: 'refused',
  hints: expect.arrayContaining([expect.stringContaining(text)]),
});
const completes = ({ method, query }: Asked): boolean => method === 'POST' && query.has('uploadId');

describe('policies', () => {
  test('with rights below prod/ only, prod is no object, and other paths are refused', async () => {
    const { store } = await provider(({ key, query }) =>
      (query.get('prefix') ?? key).startsWith('prod/') ? undefined : DENIED,
    );
    expect(await store.has('prod')).toBe(false);
    await expect(store.has('other')).rejects.toMatchObject(advising('rights'));
  });

  test('after a 403, the list tells an absent object from a forbidden one', async () => {
    const { objects, store } = await provider(({ key }) =>
      key === ''
        ? undefined
        : refusal(403, 'AccessDenied', 'not authorized to perform: kms:Decrypt'),
    );
    objects.set('ab', SMALL);
    await expect(collect(store.read('a'))).rejects.toMatchObject({ kind: 'missing' });
    await expect(store.has('ab')).rejects.toMatchObject(advising('kms:GenerateDataKey'));
  });

  test.for([
    [{ AWS_SERVER_SIDE_ENCRYPTION: 'AES256' }, 'AES256'],
    [{ AWS_SSE_KMS_KEY_ID: 'alias/a' }, 'aws:kms,alias/a'],
  ] as const)(
    '%o goes with the requests that create an object, and no others',
    async ([variables, wanted]) => {
      const policy: Quirk = ({ headers, method, query }) => {
        const sent = Object.keys(headers).filter((name) => name.includes('server-side'));
        const creates = method !== 'GET' && !query.has('uploadId');
        return sent.map((name) => headers[name]).join() === (creates ? wanted : '')
          ? undefined
          : DENIED;
      };
      await expect((await provider(policy)).store.create('a', SMALL)).rejects.toMatchObject(
        advising('AWS_SERVER_SIDE_ENCRYPTION'),
      );
      const { store } = await provider(policy, variables);
      await store.create('a', SMALL);
      await store.write('b', SMALL);
      await store.write('c', LARGE);
      for (const name of 'abc') expect(await store.has(name)).toBe(true);
    },
  );
});

describe('addresses', () => {
  test.for(['SecondLevelDomainForbidden', 'PathStyleDomainForbidden'])(
    '%s leads to the virtual host',
    async (code) => {
      const quirk: Quirk = ({ headers }) =>
        headers.host?.startsWith('backups.s3.test:') ? undefined : refusal(403, code);
      const { requests, store } = await provider(quirk);
      await store.write('a', SMALL);
      expect(await store.has('a')).toBe(true);
      expect(requests).toHaveLength(3);
      const fixed = await provider(quirk, { AWS_S3_ADDRESSING_STYLE: 'path' });
      await expect(fixed.store.has('a')).rejects.toMatchObject(advising('STYLE=virtual'));
    },
  );

  test.for([
    ['https://b.s3.eu-west-1.amazonaws.com', 'b', { AWS_REGION: 'eu-west-1' }],
    ['https://s3.cn-north-1.amazonaws.com.cn/b.c', 'b.c', { AWS_REGION: 'cn-north-1' }],
    [
      'https://b.oss-cn-beijing.aliyuncs.com',
      'b',
      { AWS_ENDPOINT_URL: 'https://oss-cn-beijing.aliyuncs.com/' },
    ],
    [
      'https://b.cos.ap-beijing.myqcloud.com',
      'b',
      { AWS_ENDPOINT_URL: 'https://cos.ap-beijing.myqcloud.com' },
    ],
    [
      'http://b.s3.test',
      'b',
      { AWS_ENDPOINT_URL: 'http://s3.test', AWS_S3_ADDRESSING_STYLE: 'virtual' },
    ],
  ] as const)('%s is worked out without a request', async ([url, bucket, variables]) => {
    setVariables({ ...S3_KEYS, ...variables });
    expect(await readS3Settings(bucket, toLoopback)).toMatchObject({ url });
  });

  test('a redirect is not followed, and names the region or its target', async () => {
    const other = await mockS3();
    const replies: (readonly [Reply, string])[] = [
      [
        [301, '', { location: other.url, 'x-amz-bucket-region': 'eu-west-1' }],
        'AWS_REGION=eu-west-1',
      ],
      [[400, '<Error><Region>eu-west-2</Region></Error>'], 'AWS_REGION=eu-west-2'],
      [[307, '', { location: other.url }], other.url],
    ];
    for (const [reply, advice] of replies)
      await expect((await provider(() => reply)).store.has('a')).rejects.toMatchObject(
        advising(advice),
      );
    expect(other.requests).toEqual([]);
  });

  test('a proxy needs no scheme, and an invalid one is named without its password', async () => {
    const [port] = await freePorts(1);
    const { store, url } = await provider(undefined, { HTTP_PROXY: `127.0.0.1:${port}` });
    const tunnels: unknown[] = [];
    const proxy = createServer().on('connect', (request, socket) => {
      tunnels.push(request.url);
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      pipeline(socket, connect(Number(new URL(url).port), '127.0.0.1'), socket, () => undefined);
    });
    await once(proxy.listen(port, '127.0.0.1'), 'listening');
    onTestFinished(() => void proxy.close());
    expect(await store.has('a')).toBe(false);
    expect(tunnels).toEqual([`s3.test:${new URL(url).port}`]);
    const wrong = await provider(undefined, { HTTP_PROXY: 'me:secret@127.0.0.1:port' });
    await expect(wrong.store.has('a')).rejects.toMatchObject({
      kind: 'misconfigured',
      message: 'HTTP_PROXY must be a URL such as http://proxy:3128',
    });
  });
});

describe('uploads', () => {
  test.for([400, 501])('If-None-Match may be refused with %i', async (status) => {
    const { objects, store } = await provider(({ headers }) =>
      'if-none-match' in headers ? refusal(status, 'NotImplemented') : undefined,
    );
    await store.create('a', SMALL);
    await store.create('a', LARGE);
    expect(objects.get('a')).toEqual(SMALL);
  });

  test('parts are equal, however the content arrives', async () => {
    const { objects, requests, store } = await provider();
    const chunks = [1, 0, 5, 4, 23, 7].map((bytes) => randomBytes(bytes));
    await store.write('a', Readable.from(chunks));
    expect(objects.get('a')).toEqual(Buffer.concat(chunks));
    expect(
      requests.filter(({ method }) => method === 'PUT').map(({ body }) => body.length),
    ).toEqual([10, 10, 10, 10]);
  });

  test('1,000 parts hold 31 GiB, and a server that takes no more is explained', async () => {
    const { requests, store } = await provider(({ query }) =>
      Number(query.get('partNumber')) > 1_000 ? refusal(400, 'InvalidArgument') : undefined,
    );
    expect((await readS3Settings('backups')).partBytes * 1_000).toBeGreaterThan(31 * 2 ** 30);
    await expect(store.write('a', Buffer.alloc(1_001 * PART_BYTES))).rejects.toThrow(
      /after 1000 parts.*AWS_S3_PART_MIB/,
    );
    expect(requests.at(-1)?.method).toBe('DELETE');
  });

  test('NoSuchUpload is a success only if the object has the content', async () => {
    const replies: ReturnType<Quirk>[] = ['lost', undefined, refusal(404, 'NoSuchUpload')];
    const { objects, store } = await provider((asked) =>
      completes(asked) ? replies.shift() : undefined,
    );
    await store.write('a', LARGE);
    expect(objects.get('a')).toEqual(LARGE);
    await expect(store.write('a', randomBytes(LARGE.length))).rejects.toMatchObject({
      kind: 'unavailable',
    });
  });

  test.for(['write', 'create'] as const)(
    '%s survives a lost response in a bucket that locks its keys',
    async (call) => {
      const { store } = await provider(({ key, method }, objects) => {
        if (method !== 'PUT') return undefined;
        return objects.has(key) ? DENIED : 'lost';
      });
      await store[call]('a', SMALL);
      await expect(store.write('a', randomBytes(SMALL.length))).rejects.toThrow('AccessDenied');
    },
  );

  test.for([
    [403, 'QuotaExceeded'],
    [507, 'XMinioStorageFull'],
  ] as const)('%i %s means full', async ([status, code]) => {
    const { store } = await provider(({ method }) =>
      method === 'PUT' ? refusal(status, code) : undefined,
    );
    await expect(store.write('a', LARGE)).rejects.toMatchObject({ kind: 'full' });
    await expect(store.create('a', SMALL)).rejects.toMatchObject({ kind: 'full' });
  });
});

const withToken = (token: number): string =>
  `${TRUNCATED}<NextContinuationToken>${token}</NextContinuationToken>`;

describe('a truncated list', () => {
  test.for(['start-after', 'marker'])('without a token is continued by %s', async (parameter) => {
    const { store } = await provider(({ query }) =>
      query.get(parameter) === 'b' ? page(['c']) : page(['a', 'b'], TRUNCATED),
    );
    expect((await collect(store.list(''))).map(({ name }) => name)).toEqual(['a', 'b', 'c']);
  });

  test.for<readonly [string, Quirk]>([
    ['the same page', () => page(['a'], TRUNCATED)],
    ['an empty page', () => page([], TRUNCATED)],
    ['the same token', () => page([], withToken(1))],
    ['new tokens for one page', () => page(['a'], withToken(Math.random()))],
    ['no order', ({ query }) => (query.has('marker') ? page([]) : page(['c', 'a'], TRUNCATED))],
  ])('with %s is an error', async ([, quirk]) => {
    await expect(collect((await provider(quirk)).store.list(''))).rejects.toThrow('is truncated');
  });
});

test.for<NodeJS.ProcessEnv>([
  { AWS_ENDPOINT_URL: 'localhost:9000' },
  { AWS_ENDPOINT_URL: 'http://127.0.0.1', AWS_S3_ADDRESSING_STYLE: 'virtual' },
  { AWS_S3_ADDRESSING_STYLE: 'host' },
  { AWS_S3_PART_MIB: '4' },
  { AWS_S3_PART_MIB: '64MB' },
  { AWS_SERVER_SIDE_ENCRYPTION: 'true' },
  { AWS_SSE_KMS_KEY_ID: 'a', AWS_SERVER_SIDE_ENCRYPTION: 'AES256' },
  { AWS_SECRET_ACCESS_KEY: '' },
])('%o is refused by name', async (variables) => {
  await expect(provider(undefined, variables)).rejects.toMatchObject({
    kind: 'misconfigured',
    message: expect.stringContaining(String(Object.keys(variables)[0])),
  });
});
