/** S3, STS, SSO, the container endpoint and the instance metadata service are mocks on loopback. */
import { hash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CredentialCache } from '../../src/backup/stores/credential-cache.ts';
import type { ObjectStore } from '../../src/backup/stores/object-store.ts';
import { readS3Settings } from '../../src/backup/stores/s3-settings.ts';
import { S3_KEYS } from '../support/s3-server.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import {
  type Asked,
  HOUR_MS,
  issue,
  mockS3,
  openS3,
  type Quirk,
  refusal,
  setVariables,
} from './mock-s3.ts';

const ROLE = 'arn:aws:iam::123456789012:role/backup';
const INSTANCE_ROLE = `role_arn=${ROLE}\ncredential_source=Ec2InstanceMetadata`;

const keys = (id: string): string => `aws_access_key_id=${id}\naws_secret_access_key=secret\n`;
const signerOf = (asked?: Asked) =>
  /Credential=([^/]+)/.exec(asked?.headers.authorization ?? '')?.[1];

function freezeClock(): void {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
}

/** A user's machine, on which the SDK's defaults would ask the (mock) metadata service. */
async function machine(quirks: { s3?: Quirk; issuer?: Quirk } = {}) {
  let issued = 0;
  const issuer = await mockS3(
    quirks.issuer ?? ((asked) => issue(asked, `issued-${(issued += 1)}`)),
  );
  const [s3, metadata, home] = [await mockS3(quirks.s3), await mockS3(), temporaryFolder()];
  const write = (name: string, text: string): string => {
    const file = path.join(home, '.aws', name);
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, text);
    return file;
  };
  setVariables({
    HOME: home,
    AWS_ENDPOINT_URL: issuer.url,
    AWS_ENDPOINT_URL_S3: s3.url,
    AWS_EC2_METADATA_SERVICE_ENDPOINT: metadata.url,
    AWS_EC2_METADATA_DISABLED: undefined,
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: undefined,
    AWS_DEFAULTS_MODE: 'auto',
    AWS_MAX_ATTEMPTS: '1',
  });
  onTestFinished(() => expect(metadata.requests).toEqual([]));
  return {
    issuer,
    s3,
    write,
    webIdentity: { AWS_ROLE_ARN: ROLE, AWS_WEB_IDENTITY_TOKEN_FILE: write('token', 'first') },
    container: {
      AWS_CONTAINER_CREDENTIALS_FULL_URI: `${issuer.url}/container`,
      AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: write('token', 'first'),
    },
    signer: async (store: ObjectStore) => store.has('a').then(() => signerOf(s3.requests.at(-1))),
  };
}

test.for(['webIdentity', 'container'] as const)(
  '%s: renewed before the expiry, with the rotated token',
  async (source) => {
    freezeClock();
    const { issuer, s3, signer, write, [source]: variables } = await machine();
    const store = await openS3(variables);
    await Promise.all([store.has('a'), store.has('b')]);
    expect(await signer(store)).toBe('issued-1');
    expect(s3.requests[0]?.headers['x-amz-security-token']).toBe('session');
    write('token', 'second');
    vi.setSystemTime(Date.now() + HOUR_MS - 10_000);
    expect(await signer(store)).toBe('issued-2');
    const tokens = issuer.requests.map(
      ({ body, headers }) =>
        headers.authorization ?? new URLSearchParams(String(body)).get('WebIdentityToken'),
    );
    expect(tokens).toEqual(['first', 'second']);
  },
);

test('a profile may have keys, a role, a web identity, SSO or a process', async () => {
  const { container, issuer, signer, write } = await machine();
  const printed = write('printed', '{"Version":1,"AccessKeyId":"printed","SecretAccessKey":"s"}');
  write('credentials', `[base]\n${keys('base')}`);
  write(
    `sso/cache/${hash('sha1', issuer.url)}.json`,
    '{"accessToken":"t","expiresAt":"2200-01-01T00:00:00Z"}',
  );
  for (const [settings, id] of [
    [keys('own'), 'own'],
    [`role_arn=${ROLE}\nsource_profile=base`, 'issued-1'],
    [`role_arn=${ROLE}\nweb_identity_token_file=${write('token', 't')}`, 'issued-2'],
    [
      `sso_start_url=${issuer.url}\nsso_region=eu-west-1\nsso_account_id=1\nsso_role_name=r`,
      'issued-3',
    ],
    [`credential_process=cat ${printed}`, 'printed'],
  ]) {
    write('config', `[profile work]\n${settings}`);
    expect(await signer(await openS3({ AWS_PROFILE: 'work', ...container }))).toBe(id);
  }
  expect(signerOf(issuer.requests[0])).toBe('base');
  expect(issuer.requests[2]?.query.get('role_name')).toBe('r');
});

test('each source takes precedence over the one before', async () => {
  const { container, signer, webIdentity, write } = await machine();
  write('config', '[default]\nregion=eu-west-1');
  expect(await signer(await openS3(container))).toBe('issued-1');
  write('credentials', `[default]\n${keys('default')}[work]\n${keys('work')}`);
  expect(await signer(await openS3({}))).toBe('default');
  expect(await signer(await openS3(webIdentity))).toBe('issued-2');
  expect(await signer(await openS3({ AWS_PROFILE: 'work' }))).toBe('work');
  expect(await signer(await openS3(S3_KEYS))).toBe('tester');
});

test('the default profile gives the region and the server, but not to keys from variables', async () => {
  const { write } = await machine();
  setVariables({ AWS_ENDPOINT_URL: undefined, AWS_ENDPOINT_URL_S3: undefined });
  for (const server of ['endpoint_url', 'services=own\n[services own]\ns3=\n endpoint_url']) {
    write(
      'config',
      `[default]\n${keys('a')}region=r\ns3=\n addressing_style=virtual\n${server}=http://s3.test`,
    );
    expect(await readS3Settings('b')).toMatchObject({ region: 'r', url: 'http://b.s3.test' });
  }
  setVariables(S3_KEYS);
  expect(await readS3Settings('b')).toMatchObject({ region: 'us-east-1' });
});

test('a profile is read and checked again when S3 rejects its keys', async () => {
  let valid = 'old';
  const { signer, write } = await machine({
    s3: (asked) => (signerOf(asked) === valid ? undefined : refusal(400, 'ExpiredToken')),
  });
  write('credentials', `[default]\n${keys('old')}`);
  const store = await openS3({});
  expect(await signer(store)).toBe('old');
  valid = 'new';
  await expect(store.has('a')).rejects.toMatchObject({
    hints: ['check the AWS profile "default"'],
  });
  write('credentials', `[default]\n${INSTANCE_ROLE}`);
  await expect(store.has('a')).rejects.toThrow('never asks');
  write('credentials', `[default]\n${keys('new')}`);
  expect(await signer(store)).toBe('new');
});

test.for([
  [401, 'Unauthorized'],
  [401, ''],
  [403, 'AccessDenied'],
] as const)('new keys are read after %i %s', async ([status, code]) => {
  const { signer, write } = await machine({
    s3: (asked) => (signerOf(asked) === 'new' ? undefined : refusal(status, code)),
  });
  write('credentials', `[default]\n${keys('old')}`);
  const store = await openS3({});
  await expect(store.has('a')).rejects.toThrow(`${status}`);
  write('credentials', `[default]\n${keys('new')}`);
  expect(await signer(store)).toBe('new');
});

test.for(['AccessDenied', 'SignatureDoesNotMatch'])(
  'after %s, temporary credentials are replaced at once, and then once a minute',
  async (code) => {
    freezeClock();
    const { container, issuer } = await machine({ s3: () => refusal(403, code) });
    const store = await openS3(container);
    for (const fetched of [2, 3]) {
      for (const name of 'abc') await expect(store.has(name)).rejects.toThrow(code);
      expect(issuer.requests).toHaveLength(fetched);
      vi.setSystemTime(Date.now() + 60_000);
    }
  },
);

test.for([
  ['S3 needs credentials', '', {}],
  ['no profile "typo"', `[default]\n${keys('a')}`, { AWS_PROFILE: 'typo' }],
  ['requires AWS_ROLE_ARN', '', { AWS_WEB_IDENTITY_TOKEN_FILE: 'token' }],
  ['never asks', `[default]\n${INSTANCE_ROLE}`, {}],
  [
    'Ec2InstanceMetadata',
    `[default]\nrole_arn=${ROLE}\nsource_profile=b\n[profile b]\n${INSTANCE_ROLE}`,
    {},
  ],
] as const)('refused at the start: %s', async ([message, config, variables]) => {
  (await machine()).write('config', config);
  await expect(openS3(variables)).rejects.toMatchObject({
    kind: 'misconfigured',
    message: expect.stringContaining(message),
  });
});

test.for(['webIdentity', 'container'] as const)(
  '%s: an outage is told from a refusal',
  async (source) => {
    let reply: ReturnType<Quirk>;
    setVariables((await machine({ issuer: () => reply }))[source]);
    const cache = new CredentialCache((await readS3Settings('b')).credentials);
    for (const [given, kind] of [
      [refusal(403, 'AccessDenied'), 'refused'],
      [[503, 'busy'], 'unavailable'],
      ['lost', 'unavailable'],
    ] as const) {
      reply = given;
      await expect(cache.current()).rejects.toMatchObject({ kind });
    }
  },
);

test('while renewals fail, credentials are used until they expire', async () => {
  freezeClock();
  const expiration = new Date(Date.now() + HOUR_MS);
  const held = { accessKeyId: 'a', secretAccessKey: 's', expiration };
  const fetch = vi
    .fn<() => Promise<typeof held>>()
    .mockResolvedValueOnce(held)
    .mockRejectedValue(new Error('ECONNREFUSED'));
  const cache = new CredentialCache({ name: 'the source', fetch });
  for (const [leftSeconds, calls] of [
    [3_600, 1],
    [301, 1],
    [299, 2],
    [298, 2],
    [10, 3],
  ] as const) {
    vi.setSystemTime(expiration.getTime() - 1_000 * leftSeconds);
    expect(await cache.current()).toBe(held);
    await nextTurn();
    expect(fetch).toHaveBeenCalledTimes(calls);
  }
  vi.setSystemTime(expiration);
  await expect(cache.current()).rejects.toThrow('cannot get credentials for S3: ECONNREFUSED');
});
