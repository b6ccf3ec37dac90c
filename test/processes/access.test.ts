/** Access control in a cluster of real replicas: one admin token, and tokens that all of them know. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { layOutCluster } from '../support/cluster.ts';

const ADMIN = 'the-admin-token-of-this-test';
const PAGE = 'docs/guide/access-control.md';
const LIMIT_MS = 20_000;

interface Asked {
  readonly token?: string;
  readonly body?: string | object;
}

function ask({ clientUrl }: ReplicaProcess, method: string, path: string, asked: Asked = {}) {
  const { body, token } = asked;
  const isJson = typeof body === 'object';
  return fetch(`${clientUrl}${path}`, {
    method,
    headers: {
      ...(token === undefined ? {} : { Authorization: `Bearer ${token}` }),
      ...(isJson ? { 'Content-Type': 'application/json' } : {}),
    },
    ...(body === undefined ? {} : { body: isJson ? JSON.stringify(body) : body }),
  });
}

async function ready(replicas: readonly ReplicaProcess[]): Promise<void> {
  for (const replica of replicas) {
    const isReady = async (): Promise<true | undefined> => {
      const answer = await ask(replica, 'GET', '/readyz').catch(() => undefined);
      return answer?.status === 200 || undefined;
    };
    await waitFor(isReady, { what: `replica ${replica.id} is ready`, limitMs: LIMIT_MS });
  }
}

test('every replica asks for tokens, and a revoked one is refused and cut off', async () => {
  const { replicas } = await layOutCluster();
  const [first, second, third] = replicas;
  if (first === undefined || second === undefined || third === undefined) throw new Error('three');
  // The third one has no admin token.
  for (const replica of [first, second]) replica.environment = { SYNOD_ADMIN_TOKEN: ADMIN };
  for (const replica of replicas) replica.start();
  await ready(replicas);
  // Access control begins when a replica with an admin token leads.
  const leads = async (): Promise<true | undefined> =>
    (await ask(first, 'POST', '/v1/cluster/leader', { token: ADMIN, body: { to: first.id } })).ok ||
    undefined;
  await waitFor(leads, { what: 'replica 1 leads', limitMs: LIMIT_MS });
  const isGuarded = async (): Promise<true | undefined> =>
    (await ask(third, 'GET', '/v1/kv/app/1')).status === 401 || undefined;
  await waitFor(isGuarded, { what: 'access control on replica 3', limitMs: LIMIT_MS });

  const rules = [{ allow: 'write', keys: 'app/' }];
  const created = await ask(first, 'POST', '/v1/access/tokens', {
    token: ADMIN,
    body: { name: 'web', rules },
  });
  expect(created.status).toBe(201);
  const { token, ...rest }: { token: string } = JSON.parse(await created.text());
  expect(rest).toMatchObject({ name: 'web' });
  const firstUses = await Promise.all(
    replicas.map((replica) => ask(replica, 'PUT', '/v1/kv/app/1', { token, body: 'secret' })),
  );
  expect(firstUses.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([200, 200, 201]);
  for (const replica of replicas) {
    expect((await ask(replica, 'PUT', '/v1/kv/other', { token, body: 'x' })).status).toBe(403);
    expect((await ask(replica, 'PUT', '/v1/kv/app/1', { body: 'x' })).status).toBe(401);
    expect((await ask(replica, 'GET', '/v1/cluster', { token })).status).toBe(403);
  }

  const [block = ''] = /(?<=```sh admin\n)[^]*?(?=```)/.exec(readFileSync(PAGE, 'utf8')) ?? [];
  const script = block.replaceAll('http://127.0.0.1:7600', first.clientUrl);
  const cwd = temporaryFolder();
  writeFileSync(`${cwd}/admin.token`, `${ADMIN}\n`, { mode: 0o600 });
  const printed = execFileSync('sh', ['-euc', script], { cwd, encoding: 'utf8', stdio: 'pipe' });
  expect(printed).toContain('"key":"app/name"');

  const watches = await Promise.all(
    replicas.map((replica) => ask(replica, 'GET', '/v1/watch?prefix=app/', { token })),
  );
  const ends = watches.map((watch) => watch.text().catch(() => 'cut off'));
  const revoked = await ask(second, 'DELETE', '/v1/access/tokens/web', { token: ADMIN });
  expect(revoked.status).toBe(200);
  expect(await Promise.all(ends)).toHaveLength(3);
  for (const replica of replicas) {
    expect((await ask(replica, 'PUT', '/v1/kv/app/1', { token, body: 'x' })).status).toBe(401);
  }

  const log = replicas.map((replica) => replica.wholeLog()).join('');
  const lines = log.split('\n').filter((line) => line.includes('"audit":true'));
  const changes = lines.map((line) => JSON.parse(line)).filter(({ outcome }) => outcome === 'done');
  const told = changes.map((line) => [line.token, line.operation, line.on.join()]);
  expect(told).toContainEqual(['web', 'putKey', 'app/1']);
  expect(told.some(([who, , what]) => who === 'admin' && what === 'web')).toBe(true);
  expect(log).not.toMatch(/secret|synod_web_/);

  // A replica without the setting asks for tokens from its start on.
  await third.stop();
  third.start();
  const answer = async (): Promise<number | undefined> =>
    (await ask(third, 'GET', '/v1/cluster').catch(() => undefined))?.status;
  expect(await waitFor(answer, { what: 'a response of replica 3', limitMs: LIMIT_MS })).toBe(401);
});
