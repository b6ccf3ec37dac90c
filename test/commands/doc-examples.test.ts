/**
 * Runs each `@example` of the client. It starts with no keys or leases, the token `web` and a quota
 * on `shop/`. Replica 1 is the only voter, so no election can interrupt it. Replica 2 is a
 * non-voting member, and replicas 3 and 4 have only addresses.
 */
import { rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { format } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { type Client, connect, pagesOf } from '../../src/client/client.ts';
import { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { addressOf } from '../support/members.ts';
import { eventually } from '../support/until.ts';
import {
  compile,
  type CompiledExample,
  createProject,
  publicMembers,
  statedOutput,
} from './doc-examples.ts';

const ADMIN = 'a-token-of-the-admin';

const members = await publicMembers();
const examples = members.flatMap(({ examples, name }) => examples.map((text) => ({ name, text })));
let folder: string;
let cluster: ReplicaCluster;
let compiled: readonly CompiledExample[];

beforeAll(async () => {
  folder = createProject();
  cluster = await ReplicaCluster.create({ replicas: 4, founders: 1, directory: folder });
  const texts = examples.map(({ text }) => onCluster(text));
  compiled = await compile(folder, texts);
  const admin = connectAsAdmin();
  await startReplicas(admin);
  await admin.close();
  vi.stubEnv('SYNOD_ENDPOINTS', cluster.replica(1).clientUrl);
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await cluster.close();
  rmSync(folder, { recursive: true, force: true });
});

function connectAsAdmin(): Client {
  return connect(cluster.replica(1).clientUrl, { token: ADMIN, timeoutMs: 60_000 });
}

async function startReplicas(admin: Client): Promise<void> {
  cluster.replica(1).environment = { SYNOD_ADMIN_TOKEN: ADMIN };
  for (const id of [1, 2]) cluster.replica(id).start();
  await eventually(async () => (await admin.auth.status()).enabled);
  await admin.auth.disable();
  const member = { role: 'nonVoting', ...addressOf(cluster, 2) } as const;
  // The leader refuses the new member until its peer port is open.
  await eventually(async () => (await admin.cluster.memberAdd(member)).after.nonVoting.includes(2));
  await eventually(() => hasCaughtUp(admin));
}

/** Replaces the addresses of `synod dev` with those of this cluster, and refuses any other URL. */
function onCluster(text: string): string {
  return text.replaceAll(/https?:[^']*/g, (url) => {
    const [, at, port] = /^http:\/\/127\.0\.0\.1:76([0-3])([01])$/.exec(url) ?? [];
    if (at === undefined) throw new Error(`${url}: use an address of synod dev in an example`);
    const { clientUrl, peerUrl } = addressOf(cluster, Number(at) + 1);
    return port === '0' ? clientUrl : peerUrl;
  });
}

/** Undoes what an earlier example may have done. */
async function reset(store: Client): Promise<void> {
  const { enabled, tokens } = await store.auth.status();
  if (enabled) await store.auth.disable();
  if (!tokens.some(({ name }) => name === 'web')) {
    await store.auth.tokenAdd({ name: 'web', rules: [{ allow: 'read', keys: '' }] });
  }
  for (const { id } of (await store.leases.list()).items) await store.leases.revoke(id);
  await store.deletePrefix('', { all: true });
  await store.quotas.set('shop/', { maxKeys: 100, maxBytes: null });
}

async function hasCaughtUp(store: Client): Promise<boolean> {
  const status = await store.cluster.status();
  return status.members.every(({ lag, reachable }) => reachable && lag === 0);
}

test('every public call has an example that makes this call', () => {
  const store = connectAsAdmin();
  onTestFinished(() => store.close());
  const routes = Object.entries(store).flatMap(([group, methods]) =>
    Object.keys(methods).map((name) => `${group}.${name}`),
  );
  const calls = members.filter(({ isCall }) => isCall);
  expect(calls.map(({ name }) => name)).toEqual(
    expect.arrayContaining(['connect', 'pagesOf', 'JsonStore.put', 'Mirror.has', ...routes]),
  );
  const lacking = calls.filter(({ examples, name }) => {
    const call = new RegExp(String.raw`\b${name.replace(/^[A-Z]\w*\./, '')}[(<]`);
    return !examples.some((text) => call.test(text));
  });
  expect(lacking.map(({ name }) => name)).toEqual([]);
});

test.for(examples)('the example of $name runs, and prints what it states', async (example) => {
  const store = connectAsAdmin();
  onTestFinished(() => store.close());
  await reset(store);
  if (example.name === 'cluster.memberPromote') await eventually(() => hasCaughtUp(store));
  const printed: string[] = [];
  const run = compiled[examples.indexOf(example)];
  if (run === undefined) throw new Error('the example was not compiled');
  await run({
    connect,
    pagesOf,
    store,
    z,
    writeFile: (name: string, data: string) => writeFile(path.join(folder, name), data),
    console: { log: vi.fn<Console['log']>(), warn: vi.fn<Console['warn']>() },
    stated: (...values: unknown[]) => printed.push(format(...values)),
  });
  expect(printed).toEqual(statedOutput(example.text));
});
