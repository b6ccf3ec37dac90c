/** A real replica with an issuer: the start, SIGHUP, warnings, and the real clock. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Agent, fetch, type RequestInit, type Response } from 'undici';
import { expect, onTestFinished, test } from 'vitest';
import { passesProbe } from '../../src/dev/processes/replica-status.ts';
import { jwksOf, SETTINGS, SigningKey, SUBJECT } from '../api/jwt/issuer.ts';
import { serveKeys } from '../api/jwt/key-server.ts';
import { makeFolder as makePlace } from '../support/pipe.ts';
import { eventually } from '../support/until.ts';
import { freeBasePort, makeFolder, runProgram } from '../processes/launcher.ts';
import { SingleReplica } from '../processes/single-replica.ts';

const ADMIN = 'the-admin-token-of-this-test';
const KEY = new SigningKey('first');
const { keysUrl: _, ...BASE } = SETTINGS;

function jwtFor(seconds: number): string {
  return KEY.sign({ exp: Date.now() / 1000 + seconds });
}

function write(text: string, file = path.join(makePlace(), 'file')): string {
  writeFileSync(file, text);
  return file;
}

/** What arrives until the replica cuts the stream off. */
async function untilCut({ body }: Response): Promise<string> {
  let text = '';
  const read = async (): Promise<void> => {
    for await (const piece of body ?? []) text += Buffer.from(piece).toString();
  };
  await expect(read()).rejects.toThrow('terminated');
  return text;
}

async function start(issuers: readonly object[], env: Record<string, string>) {
  const config = write(JSON.stringify({ jwt: { issuers } }));
  const options = { flags: ['--config', config], env };
  const replica = new SingleReplica(makeFolder(), await freeBasePort(), options);
  await eventually(() => passesProbe(replica.clientUrl));
  // The global dispatcher may be that of Node 20, which does not report a stream that was cut off.
  const dispatcher = new Agent();
  onTestFinished(() => dispatcher.destroy());
  const send = (token: string, route: string, init: RequestInit = {}) => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    return fetch(replica.clientUrl + route, { dispatcher, headers, ...init });
  };
  const body = JSON.stringify({ name: 'web', rules: [{ allow: 'write', keys: '' }] });
  await send(ADMIN, '/v1/access/tokens', { method: 'POST', body });
  return {
    replica,
    send,
    statusOf: async (jwt: string) => (await send(jwt, '/v1/access/self')).status,
    cluster: async () => (await send(ADMIN, '/v1/cluster')).text(),
    reload: (...next: readonly object[]): void => {
      write(JSON.stringify({ jwt: { issuers: next } }), config);
      replica.signal('SIGHUP');
    },
  };
}

test('a replica starts while its issuer is down, warns, and ends a watch with its JWT', async () => {
  const issuer = { status: 500 };
  const served = await serveKeys((_request, response) => {
    response.writeHead(issuer.status).end(jwksOf(KEY));
  });
  const { cluster, replica, send, statusOf } = await start([{ ...BASE, ...served }], {
    SYNOD_ADMIN_TOKEN: ADMIN,
    SYNOD_LOG_LEVEL: 'debug',
  });
  const jwt = jwtFor(600);
  expect(await statusOf(jwt)).toBe(503);
  await replica.says('cannot be loaded: the status is 500');
  expect(await cluster()).toContain('jwt_keys_unavailable');
  issuer.status = 200;
  await eventually(async () => !(await cluster()).includes('jwt_keys_unavailable'));
  expect((await send(jwt, '/readyz?verbose')).status).toBe(403);
  expect((await send(jwt, '/v1/kv/a', { method: 'PUT', body: '1' })).status).toBe(201);
  const [untilMs, short] = [Date.now() + 3000, jwtFor(3)];
  expect(await untilCut(await send(short, '/v1/watch?prefix=a'))).toMatch(/^id: /);
  expect(Date.now()).toBeGreaterThanOrEqual(untilMs);
  expect(await statusOf(short)).toBe(401);
  await replica.says('"jwtRefused":"it has expired"');
  expect(replica.lines).toContainEqual(expect.objectContaining({ subject: SUBJECT, status: 201 }));
  for (const part of [jwt, short].flatMap((one) => one.split('.')))
    expect(replica.wholeLog()).not.toContain(part);
});

test('SIGHUP loads jose with the first issuer, survives a wrong file, and removes a rule', async () => {
  const loaded = write('');
  const hook = `const { prototype } = require('node:module');
    const load = prototype.require;
    prototype.require = function (name) {
      if (name.startsWith('jose')) require('node:fs').appendFileSync('${loaded}', name);
      return load.call(this, name);
    };`;
  const { cluster, reload, replica, send, statusOf } = await start([], {
    SYNOD_ADMIN_TOKEN: ADMIN,
    NODE_OPTIONS: `--require ${write(hook)}`,
  });
  const [jwt, issuer] = [jwtFor(600), { ...BASE, keysFile: write(KEY.pem) }];
  expect([await statusOf(jwt), readFileSync(loaded, 'utf8')]).toEqual([401, '']);
  reload(issuer);
  await replica.says('jwt.issuers is reloaded');
  const modules = readFileSync(loaded, 'utf8');
  expect(modules).not.toBe('');
  expect([await statusOf(jwt), readFileSync(loaded, 'utf8')]).toEqual([200, modules]);
  const watch = untilCut(await send(jwt, '/v1/watch?prefix=a'));
  reload({ ...issuer, rules: [], keysFile: write('half a key') });
  await replica.says('keeps its issuers');
  expect(await cluster()).toContain('jwt_not_reloaded');
  expect(await statusOf(jwt)).toBe(200);
  reload({ ...issuer, rules: [] });
  expect(await watch).toMatch(/^id: /);
  expect(await statusOf(jwt)).toBe(401);
  expect(await cluster()).not.toMatch(/jwt_not_reloaded|restart_needed/);
});

test('an issuer without access control is warned of', async () => {
  const { cluster, replica } = await start([{ ...BASE, keysFile: write(KEY.pem) }], {});
  await replica.says('jwt.issuers is set, but access control is off');
  expect(await cluster()).toContain('jwt_unused');
});

test('a wrong file of keys fails --check, and the start', async () => {
  const keysFile = write('half a key');
  const members = [{ id: 1, peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' }];
  const jwt = { issuers: [{ ...BASE, keysFile }] };
  const config = write(JSON.stringify({ replicaId: 1, dataDir: makeFolder(), members, jwt }));
  const args = ['dist/src/main.js', '--config', config];
  for (const flags of [['--check'], []])
    expect(await runProgram(process.execPath, [...args, ...flags])).toMatchObject({
      status: 2,
      output: expect.stringContaining(`jwt.issuers.0: keysFile ${keysFile}: it is neither`),
    });
});
