/** What a replica says about its secrets and certificates while it runs. */
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { settingsIn } from '../../src/config/flags.ts';
import { loadConfig, type RunnableConfig } from '../../src/config/config.ts';
import { textsOf } from '../../src/notices/notice.ts';
import { Credentials } from '../../src/process/credentials.ts';
import { openPortWarning } from '../../src/process/open-port.ts';
import { openTls } from '../../src/process/port-certificates.ts';
import type { PeerSecrets } from '../../src/transport/peer-keys.ts';
import { TestCa } from '../support/certificates.ts';
import { makeFolder } from '../support/pipe.ts';

const MEMBERS = [{ id: 1, peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' }];

function configOf(settings: object): RunnableConfig {
  const file = path.join(makeFolder(), 'config.json');
  writeFileSync(
    file,
    JSON.stringify({ replicaId: 1, dataDir: 'd', members: MEMBERS, ...settings }),
  );
  const loaded = loadConfig({ flags: settingsIn(['--config', file]), env: {} });
  if (loaded.type !== 'config') throw new Error(JSON.stringify(loaded));
  return loaded;
}

async function open(loaded: RunnableConfig) {
  const log: string[] = [];
  const write = (text: unknown): void => void log.push(String(text));
  const opened = await openTls(loaded.config);
  if (opened.type === 'refused') throw new Error(opened.problems.join());
  const variables = { secret: undefined, previousSecret: undefined };
  const logger = { info: write, warn: write, error: write };
  return { log, credentials: new Credentials({ loaded, variables, ports: opened.ports, logger }) };
}

test('a certificate that expires soon, or lacks the name of the replica, causes one warning until it is replaced', async () => {
  const ca = await TestCa.create();
  const before = configOf({ tls: { peer: await ca.certify({ from: -2000, until: 24 }) } });
  const { credentials, log } = await open(before);
  expect(log).toEqual([expect.stringMatching(/^tls\.peer\.certFile: .* expires on .*replace it$/)]);
  expect(textsOf(credentials.warnings)).toEqual(log);

  credentials.setAddresses({ peerUrl: 'https://kv.example', clientUrl: 'http://kv.example' });
  credentials.setAddresses({ peerUrl: 'https://kv.example', clientUrl: 'http://kv.example' });
  expect(log.slice(1)).toEqual([expect.stringMatching(/others connect to kv\.example/)]);

  const host = 'kv.example';
  await credentials.reload(configOf({ tls: { peer: await ca.certify({ host }) } }));
  expect(credentials.warnings).toEqual([]);
  expect(log.filter((line) => line.startsWith('resolved: '))).toHaveLength(2);
  expect(log).toContainEqual(expect.stringMatching(/^tls\.peer: using the new certificate/));
});

test('a certificate that works is not replaced by one that has expired', async () => {
  const ca = await TestCa.create();
  const { credentials } = await open(configOf({ tls: { peer: await ca.certify() } }));
  const before = credentials.certificates;
  const expired = await ca.certify({ from: -2, until: -1 });
  await credentials.reload(configOf({ tls: { peer: expired } }));
  expect(credentials.certificates).toEqual(before);
  expect(textsOf(credentials.warnings)).toEqual([
    expect.stringMatching(/expired on .*the port keeps its certificate$/),
  ]);
  await credentials.reload(configOf({ tls: { peer: await ca.certify({ until: 2000 }) } }));
  expect(credentials.certificates).not.toEqual(before);
  expect(credentials.warnings).toEqual([]);
});

test('a reload lets the event loop run between its steps, so that heartbeats continue', async () => {
  const ca = await TestCa.create();
  const configured = async (): Promise<RunnableConfig> =>
    configOf({ tls: { client: await ca.certify(), peer: await ca.certify() } });
  const { credentials } = await open(await configured());
  const renewed = await configured();
  const made = vi.spyOn(process.getBuiltinModule('node:tls'), 'createSecureContext');
  onTestFinished(() => made.mockRestore());
  const contextsByTurn: number[] = [];
  const endTurn = (): void => {
    contextsByTurn.push(made.mock.calls.length);
    made.mockClear();
    next = setImmediate(endTurn);
  };
  let next = setImmediate(endTurn);
  await credentials.reload(renewed);
  clearImmediate(next);
  contextsByTurn.push(made.mock.calls.length);
  // The server of a trial handshake needs two.
  expect(Math.max(...contextsByTurn)).toBe(2);
  // The turn of the signal has read the configuration.
  expect(contextsByTurn[0]).toBe(0);
});

test('a running replica does not wait for a named pipe', async () => {
  const pipe = path.join(makeFolder(), 'pipe');
  execFileSync('mkfifo', [pipe]);
  const peer = await (await TestCa.create()).certify();
  const { credentials } = await open(configOf({ tls: { peer } }));
  await credentials.reload(configOf({ tls: { peer: { ...peer, certFile: pipe } } }));
  expect(textsOf(credentials.warnings)).toEqual([
    expect.stringMatching(/is a pipe.*keeps its certificate$/),
  ]);
  expect(loadConfig({ flags: settingsIn(['--config', pipe]), env: {}, isReload: true })).toEqual({
    type: 'refused',
    problems: [expect.stringContaining('is a pipe')],
  });
  expect(() => configOf({ secretFile: pipe })).toThrow('is not a file');
});

test('a peer certificate that works is not replaced by one without `clientAuth`', async () => {
  const ca = await TestCa.create();
  const peer = { ...(await ca.certify()), requireCertificate: true };
  const { credentials } = await open(configOf({ tls: { peer } }));
  credentials.tls.peer?.onReplaced(() => expect.unreachable());
  const renewed = await ca.certify({ purpose: 'serverAuth' });
  // Until it restarts, the port asks for certificates whatever the setting says now.
  for (const requireCertificate of [true, false]) {
    await credentials.reload(configOf({ tls: { peer: { ...renewed, requireCertificate } } }));
    expect(textsOf(credentials.warnings)).toEqual([
      expect.stringMatching(/lacks the purpose `clientAuth`.*the port keeps its certificate$/),
    ]);
  }
});

test('a port that asks for certificates never falls back to the CAs of the machine', async () => {
  const { caFile, ...own } = await (await TestCa.create()).certify();
  const client = { ...own, caFile, requireCertificate: true };
  const { credentials } = await open(configOf({ tls: { client } }));
  await credentials.reload(configOf({ tls: { client: own } }));
  expect(credentials.tls.client?.context.ca).toContain('BEGIN CERTIFICATE');
  expect(textsOf(credentials.warnings)).toEqual([
    expect.stringContaining('is needed until a restart'),
  ]);
});

test('the metrics have the end of the CA if that comes first', async () => {
  const ca = await TestCa.create('Old', { until: 48 });
  const { credentials } = await open(configOf({ tls: { peer: await ca.certify() } }));
  const { validTo } = new X509Certificate(ca.pem);
  expect(credentials.certificates['peer']?.validUntilMs).toBe(Date.parse(validTo));
});

test('the secret before a change is accepted until every replica uses the new one', async () => {
  const secretFile = path.join(makeFolder(), 'secret');
  const configured = (secret: string): RunnableConfig => {
    writeFileSync(secretFile, secret, { mode: 0o600 });
    return configOf({ secretFile });
  };
  const { credentials, log } = await open(configured('canary-canary-old'));
  const told: PeerSecrets[] = [];
  credentials.follow({ isSecretEverywhere: false, setSecrets: (next) => void told.push(next) });
  await credentials.reload(configured('canary-canary-new'));
  const expected = { secret: 'canary-canary-new', previousSecret: 'canary-canary-old' };
  const texts = told.map((one) => ({
    secret: String(one.secret),
    previousSecret: String(one.previousSecret),
  }));
  expect(texts).toEqual([expected]);
  await credentials.reload(configured('canary-canary-new'));
  expect(told).toHaveLength(1);
  expect(log.join()).toContain('accepting the new one, and the previous one');
  expect(log.join()).not.toContain('canary');
});

test('a certificate that OpenSSL does not take leaves the port as it is', async () => {
  const ca = await TestCa.create();
  const { credentials } = await open(configOf({ tls: { peer: await ca.certify() } }));
  credentials.tls.peer?.onReplaced(() => expect.unreachable());
  await credentials.reload(configOf({ tls: { peer: await ca.certify({ isWeak: true }) } }));
  expect(textsOf(credentials.warnings)).toEqual([
    expect.stringMatching(/OpenSSL .*: ee key too small; the/),
  ]);
});

test('a secret that was changed twice is accepted too, whatever previousSecretFile says', async () => {
  const folder = makeFolder();
  const [secretFile, previousSecretFile] = [path.join(folder, 'a'), path.join(folder, 'b')];
  const configured = (secret: string): RunnableConfig => {
    writeFileSync(secretFile, secret, { mode: 0o600 });
    writeFileSync(previousSecretFile, 'long before that', { mode: 0o600 });
    return configOf({ secretFile, previousSecretFile });
  };
  const { credentials } = await open(configured('the first secret'));
  await credentials.reload(configured('a wrong secret!!'));
  await credentials.reload(configured('the second secret'));
  const { olderSecrets = [], previousSecret, secret } = credentials.peerSecrets;
  expect([secret, previousSecret, ...olderSecrets].map(String)).toEqual([
    'the second secret',
    'a wrong secret!!',
    'the first secret',
    'long before that',
  ]);
});

test.each<[string, object, boolean, RegExp]>([
  ['loopback only', {}, false, /^none$/],
  ['open to all', { host: '0.0.0.0' }, false, /without TLS .* and without access control .*change/],
  ['open with tokens', { host: '0.0.0.0' }, true, /7600, without TLS \(set tls\.client\): whoever/],
])('a client port is reported if it is %s', (_name, client, isAccessControlled, expected) => {
  const { config } = configOf({ listen: { client } });
  expect(openPortWarning(config, isAccessControlled)?.text ?? 'none').toMatch(expected);
});

test('a client port with TLS, its own or that of a proxy, only lacks access control', async () => {
  const listen = { client: { host: '0.0.0.0' } };
  const ca = await TestCa.create();
  const own = configOf({ listen, tls: { client: await ca.certify() } });
  const members = [{ ...MEMBERS[0], clientUrl: 'https://kv.example' }];
  for (const { config } of [own, configOf({ listen, members })]) {
    expect(openPortWarning(config, true)).toBeUndefined();
    expect(openPortWarning(config, false)?.text).toMatch(/7600, without access control/);
  }
});
