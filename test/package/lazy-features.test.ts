/** What loads its packages only when it is used, run from the installed npm file. */
import { hash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { generateHybridIdentity, generateIdentity, identityToRecipient } from 'age-encryption';
import { beforeAll, expect, test } from 'vitest';
import { SETTINGS, SigningKey } from '../api/jwt/issuer.ts';
import { issue, mockS3 } from '../backup/mock-s3.ts';
import { freeBasePort, makeFolder, runProgram } from '../processes/launcher.ts';
import { SingleReplica, type SingleReplicaOptions } from '../processes/single-replica.ts';
import { startCollector } from '../support/otlp-collector.ts';
import { copyOf, installedProject } from '../support/packed-release.ts';
import { eventually } from '../support/until.ts';

const ROLE = 'arn:aws:iam::123456789012:role/backup';

let folder = '';
beforeAll(() => {
  folder = copyOf(installedProject(), mkdtempSync(path.join(tmpdir(), 'synod-features-')));
  return () => rmSync(folder, { recursive: true, force: true });
});

function write(name: string, text: string): string {
  const file = path.join(folder, name);
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: 0o600 });
  return file;
}

async function synod(words: string, variables: NodeJS.ProcessEnv = {}): Promise<string> {
  const command = `cd '${folder}' && node_modules/.bin/synod ${words}`;
  const env = { ...process.env, HOME: folder, SYNOD_TIMEOUT: '60s', ...variables };
  const { output, status } = await runProgram('sh', ['-c', command], env);
  expect(status, `${words}: ${output}`).toBe(0);
  return output;
}

async function startReplica(options: SingleReplicaOptions = {}): Promise<SingleReplica> {
  const main = path.join(folder, 'node_modules/synod/dist/src/main.js');
  return new SingleReplica(makeFolder(), await freeBasePort(), { main, ...options }).ready();
}

test('YAML, the diff and templates', async () => {
  const endpoints = { SYNOD_ENDPOINTS: (await startReplica()).clientUrl };
  write('a.yaml', 'n: 010');
  write('a.liquid', '{{ "a/n" | key | match: "[0-9]+" }}');
  expect(await synod('diff a.yaml --prefix a/ --show-values || test $? = 9', endpoints)).toContain(
    '+010',
  );
  await synod('apply a.yaml --prefix a/', endpoints);
  expect(await synod('render --prefix a/ --template a.liquid', endpoints)).toContain('010');
});

test('the pretty log, the web UI, the metrics and the API document', async () => {
  const replica = await startReplica({ flags: ['--log-format', 'pretty'] });
  await replica.says('serving clients on');
  expect(replica.lines).toEqual([]);
  for (const page of ['/ui/', '/metrics', '/openapi.json', '/docs'])
    expect([page, (await fetch(replica.clientUrl + page)).status]).toEqual([page, 200]);
});

test.for(['http/protobuf', 'http/json'])('tracing with %s', async (protocol) => {
  const { exports, url } = await startCollector();
  const env = {
    OTEL_EXPORTER_OTLP_ENDPOINT: url,
    OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
    OTEL_BSP_SCHEDULE_DELAY: '10',
  };
  await fetch(`${(await startReplica({ env })).clientUrl}/v1/limits`);
  await eventually(() => exports.length > 0);
  expect(exports[0]?.request.headers['content-type']).toContain(path.basename(protocol));
});

test('the etcd port, and a copy from it', async () => {
  const port = await freeBasePort();
  const source = await startReplica({ flags: ['--listen-etcd-port', `${port}`] });
  const target = { SYNOD_ENDPOINTS: (await startReplica()).clientUrl };
  await synod(`put a copied --endpoints ${source.clientUrl}`);
  await synod(`import --from-etcd http://127.0.0.1:${port}`, target);
  expect(await synod('get a', target)).toBe('copied');
});

test('a JWT', async () => {
  const key = new SigningKey('first');
  const issuers = [{ ...SETTINGS, keysUrl: undefined, keysFile: write('sa.pub', key.pem) }];
  const admin = write('admin.token', 'the-admin-token-of-this-test');
  const flags = ['--jwt-issuers', JSON.stringify(issuers), '--admin-token-file', admin];
  const main = path.join(folder, 'node_modules/synod/dist/src/main.js');
  const replica = new SingleReplica(makeFolder(), await freeBasePort(), { main, flags });
  const variables = { SYNOD_ENDPOINTS: replica.clientUrl };
  await replica.says('serving clients on');
  await synod(`access add web --write keys --token-file ${admin}`, variables);
  const jwt = write('jwt', key.sign({ exp: Date.now() / 1000 + 600 }));
  await synod(`put a 1 --token-file ${jwt}`, variables);
  expect(await synod(`get a --token-file ${jwt}`, variables)).toBe('1');
});

test('certificates and completion', async () => {
  await synod('init 127.0.0.1', { XDG_CONFIG_HOME: folder });
  await synod('serve --config synod-cluster/127.0.0.1/config.json --check');
  expect(await synod('complete -- sta')).toContain('status');
});

test('encrypted backups, with both kinds of key', async () => {
  const variables = { SYNOD_ENDPOINTS: (await startReplica()).clientUrl };
  await synod('put a saved', variables);
  for (const identity of [await generateIdentity(), await generateHybridIdentity()]) {
    await synod(
      `backup a.age --force --encrypt-to ${await identityToRecipient(identity)}`,
      variables,
    );
    expect(await synod(`backup verify a.age --identity ${write('key', identity)}`)).toContain(
      '1 key',
    );
  }
});

test('S3 with each source of credentials', async () => {
  const [s3, issuer] = [await mockS3(), await mockS3((asked) => issue(asked, 'issued'))];
  const places = {
    SYNOD_ENDPOINTS: (await startReplica()).clientUrl,
    AWS_ENDPOINT_URL: issuer.url,
    AWS_ENDPOINT_URL_S3: s3.url,
  };
  const printed = write('printed', '{"Version":1,"AccessKeyId":"issued","SecretAccessKey":"s"}');
  const session = '{"accessToken":"t","expiresAt":"2200-01-01T00:00:00Z"}';
  write(`.aws/sso/cache/${hash('sha1', issuer.url)}.json`, session);
  write('.aws/credentials', '[base]\naws_access_key_id=base\naws_secret_access_key=s');
  const profiles = [
    `role_arn=${ROLE}\nsource_profile=base`,
    `sso_start_url=${issuer.url}\nsso_region=eu-west-1\nsso_account_id=1\nsso_role_name=r`,
    `credential_process=cat ${printed}`,
  ];
  const sources = [
    { AWS_ACCESS_KEY_ID: 'issued', AWS_SECRET_ACCESS_KEY: 's' },
    { AWS_ROLE_ARN: ROLE, AWS_WEB_IDENTITY_TOKEN_FILE: write('token', 't') },
    { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${issuer.url}/container` },
    ...profiles.map((text, at) => ({ AWS_CONFIG_FILE: write(`aws-${at}`, `[default]\n${text}`) })),
  ];
  for (const [at, source] of sources.entries()) {
    await synod(`backup s3://backups/${at}.backup`, { ...places, ...source });
    expect(s3.requests.at(-1)?.headers.authorization).toContain('Credential=issued/');
  }
  expect(s3.objects.size).toBe(sources.length);
});

test("a user's type check passes without skipLibCheck, and finds a mistake", async () => {
  const pages = ['README.md', 'docs/guide/embedding.md'].map((page) => readFileSync(page, 'utf8'));
  const examples = [...pages.join('').matchAll(/^```ts\n([^]*?)^```$/gm)];
  expect(examples).not.toEqual([]);
  const mistaken = `import { connect } from 'synod/client';
    // @ts-expect-error: a key is not a boolean
    void connect().get(true);`;
  const files = [
    ...examples.map(([, text = ''], at) => write(`example-${at}.mts`, text)),
    ...['mts', 'cts'].map((extension) => write(`mistaken.${extension}`, mistaken)),
  ];
  const flags = '--ignoreConfig --noEmit --strict --module nodenext --lib es2023,esnext.disposable';
  const types = ['--typeRoots', path.resolve('node_modules/@types'), '--types', 'node'];
  const args = [...flags.split(' '), ...types, ...files];
  expect(await runProgram('node_modules/.bin/tsc', args)).toEqual({ status: 0, output: '' });
});
