/** Commands and programs that keep running while their JWT expires, and its file is replaced. */
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SignJWT } from 'jose';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { layOutCluster } from '../support/cluster.ts';
import { ProjectedToken } from '../support/projected-token.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';

const ADMIN = 'a'.repeat(43);
const TTL_MS = 9_000;
const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });

/** About 8 kB, as with an identity that is in many groups. */
function jwtFor(time: string): Promise<string> {
  return new SignJWT({ iss: 'issuer', aud: 'synod', sub: 'pod', groups: 'g'.repeat(6_000) })
    .setProtectedHeader({ alg: 'ES256' })
    .setExpirationTime(time)
    .sign(privateKey);
}

const stays = (text: string) => ['--', 'sh', '-c', `echo ${text}; exec sleep 600`];

test('streams, locks and leases continue with the next JWT, also if that is late', async () => {
  const folder = temporaryFolder();
  const [adminTokenFile, keysFile] = [join(folder, 'admin'), join(folder, 'keys')];
  const rendered = join(folder, 'app.json');
  writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
  writeFileSync(keysFile, publicKey.export({ type: 'spki', format: 'pem' }));
  const rules = [{ subject: 'pod', token: 'app' }];
  const jwt = { issuers: [{ issuer: 'issuer', audience: 'synod', keysFile, rules }] };
  const cluster = await layOutCluster({ replicas: 1, settings: { adminTokenFile, jwt } });
  cluster.replica(1).start();
  const url = cluster.replica(1).clientUrl;
  const admin = connect(url, { token: ADMIN });
  onTestFinished(() => admin.close());
  await eventually(async () => (await admin.auth.self()).enabled);
  const rights = [{ keys: '' }, { locks: '' }, { ownLeases: true }] as const;
  await admin.auth.tokenAdd({
    name: 'app',
    rules: rights.map((one) => ({ allow: 'write', ...one })),
  });
  const { revision } = await admin.put('app/step', 'first');

  const token = new ProjectedToken(await jwtFor('1h'));
  const synod = new SynodCommand([url], { SYNOD_TOKEN_FILE: token.file });
  const watch = synod.start(['watch', 'app/step', '--initial']);
  const exec = synod.start([
    'exec',
    '--prefix',
    'app/',
    '--restart',
    '--spread=0s',
    ...stays('$step'),
  ]);
  const render = synod.start(['render', '--prefix', 'app/', '--to', rendered, '--follow']);
  const lock = synod.start(['lock', 'cli', '--ttl', `${TTL_MS}ms`, ...stays('held')]);
  await Promise.all([watch.printed('first'), exec.printed('first'), lock.printed('held')]);

  vi.stubEnv('SYNOD_ENDPOINTS', url).stubEnv('SYNOD_TOKEN_FILE', token.file);
  const store = connect();
  vi.unstubAllEnvs();
  onTestFinished(() => store.close());
  const [lost, seen]: [unknown[], unknown[]] = [[], []];
  const mirror = await store.mirror('app/');
  const options = { ttlMs: TTL_MS };
  await store.register('me', 'up', { onLost: (why) => lost.push(why), ...options });
  const held = [
    await store.lock('own', options),
    await store.elect('leader', 'me', options),
    await store.lease(options),
  ];
  void (async () => {
    for await (const { item } of store.watch({ prefix: 'app/', since: revision }))
      seen.push(item?.text);
  })().catch((error: unknown) => lost.push(error));

  const written: string[] = [];
  const write = async (text: string): Promise<void> => {
    written.push(text);
    await admin.put('app/step', text);
  };
  const shown = async (text: string): Promise<void> => {
    await Promise.all([watch.printed(text), exec.printed(text)]);
    await eventually(() => readFileSync(rendered, 'utf8').includes(text));
    await eventually(() => seen.at(-1) === text && mirror.get('app/step')?.text === text);
  };
  const refusals = () => cluster.replica(1).wholeLog().split('"outcome":"refused"').length;
  for (const mode of [0o640, 0o644]) {
    // It lasts long enough for the streams to move to it, and for each lease to be renewed.
    const short = await jwtFor('5s');
    token.replace(short, mode);
    const headers = { authorization: `Bearer ${short}` };
    await eventually(
      async () => (await fetch(`${url}/v1/access/self`, { headers })).status === 401,
    );
    const before = refusals();
    await write(`between-${mode}`);
    await eventually(() => refusals() > before + 10);
    token.replace(await jwtFor('1h'), mode);
    await shown(`between-${mode}`);
    await write(`after-${mode}`);
    await shown(`after-${mode}`);
  }

  expect([seen, lost, held.map(({ signal }) => signal.reason)]).toEqual([
    written,
    [],
    [undefined, undefined, undefined],
  ]);
  await expect(admin.lock('cli', { waitMs: 0 })).rejects.toMatchObject({ code: 'lock_held' });
  const commands = [watch, exec, render, lock];
  for (const command of commands) command.signal('SIGTERM');
  const ended = await Promise.all(commands.map((command) => command.ended));
  expect(ended[0]?.stdout.match(/first|(between|after)-\d+/g)).toEqual(['first', ...written]);
  expect(ended.map(({ stderr }) => stderr).join()).not.toMatch(/not allowed|expired|lost/);
});
