/**
 * Makes the clusters in this folder with the builds of the releases. README.md describes them.
 *
 *     node test/released/unapplied/make.ts [CLUSTER...]
 */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { brotliCompressSync, constants } from 'node:zlib';
import type { ReplicaProcess } from '../../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { BOOLEAN_TYPE } from '../../../src/kv/literal-types.ts';
import { isHigher } from '../../../src/paxos/ballot.ts';
import { readSurvivingVotes } from '../../../src/recovery/surviving-log.ts';
import { openLevelDatabase } from '../../../src/storage/database/level-database.ts';
import { readManifest } from '../../../src/storage/engine/manifest.ts';
import { buildRelease } from '../../support/released-build.ts';
import { unpack } from '../archive.ts';
import { replicasIn, start } from '../replicas.ts';
import {
  ADMIN_TOKEN,
  type Call,
  clientViewOf,
  FILLER,
  LAST_KEY,
  MINORITY_KEY,
  send,
  STORED_CALLS,
} from './client-view.ts';
import {
  type Acknowledged,
  CLUSTERS,
  type Expected,
  type Figures,
  FIRST_PORT,
  FOLDER,
  type SlotResult,
} from './clusters.ts';
import { type KilledCluster, readKilled } from './killed-cluster.ts';

/** The build that founds each level. */
const COMMITS = [
  '1af4307',
  'f87dcd2b',
  '73bd81f6',
  'fe121f92',
  'ed42f289',
  '7c04b8f4',
  '9596f204',
  '587d6594',
  'e43089eb',
];
const TTL = '80000h';
/** A cluster is killed before its next flush, and a lone leader waits for the others to start. */
const PATIENT = { timing: { stateFlushMs: 60_000, leaderTimeoutMs: 8_000 } };
const SHORT_LOG = { limits: { logSlots: 1, logChainBytes: 0 } };
/** Without its bundle and on a busy machine, a release needs long for 100,000 keys. */
const START_LIMIT_MS = 120_000;
/** A waiter stays in its queue for this long after its wait. */
const REQUEST_MS = 5_000;
const MAX_TOKENS = 4_096;

/** The costly data is only at the two levels between which its rule changes. */
const hasDeposedLeader = (level: number): boolean => level === 3 || level === 4;
const hasBulkDelete = (level: number): boolean => level === 4 || level === 5;
const hasFullTokenList = (level: number): boolean => level === 6 || level === 7;
const hasTimedOutWaiter = (level: number): boolean => level === 7 || level === 8;

/** In a file of a release's `dist/src`, code to put after a text. */
type Edit = readonly [file: string, text: string, code: string];

/** These leave a step of the migration unfinished, as a disk that hangs would. */
const HANGS_IN_COPY: Edit = [
  'storage/legacy-store/migration/migration.js',
  'step(writtenBytes, done) {',
  'if (this.#steps === 1) return;',
];
const HANGS_IN_CLEANUP: Edit = [
  'storage/legacy-store/migration/legacy-remains.js',
  'step(done) {',
  "if (this.#phase === 'deleting') return;",
];

/** For writes that would start a flush at once: 100,000 keys, and from 0.7.0 a token or a migration. */
function neverFlushing(level: number): Edit {
  return [`${replicaFolderOf(level)}/state-flusher.js`, '#isDue() {', 'return false;'];
}

function replicaFolderOf(level: number): string {
  return level < 8 ? 'replica' : 'replica/state';
}

/** Prints a `SlotResult` for each slot. */
function tracing(level: number): Edit {
  const code = `{
    const { revision, timeMs, ballot, lineage, hash } = this.#options.store;
    const result = { slot, revision, timeMs, ballot, lineage: lineage?.hash };
    if (hash.length === 16) result.hash = hash;
    console.log('applied ' + JSON.stringify(result));
  }`;
  const folder = level < 9 ? replicaFolderOf(level) : 'applier';
  return [`${folder}/applier.js`, 'onApplied(slot, work.system);', code];
}

const scratch = mkdtempSync(join(tmpdir(), 'synod-make-'));

/** The command that starts a release, or an edited copy of it. */
function commandOf(level: number, edit?: Edit): readonly string[] {
  const { folder, node } = buildRelease(COMMITS[level - 1] ?? '');
  if (edit === undefined) return [node, join(folder, 'dist/src/main.js')];
  const copy = mkdtempSync(join(scratch, 'build-'));
  // Without its bundle, a release runs the files in `dist/src`.
  cpSync(join(folder, 'dist'), join(copy, 'dist'), {
    recursive: true,
    filter: (path) => !/\/dist\/(bundle|test)$/.test(path),
  });
  for (const name of ['node_modules', 'package.json'])
    symlinkSync(join(folder, name), join(copy, name));
  const [file, text, code] = edit;
  const path = join(copy, 'dist/src', file);
  const parts = readFileSync(path, 'utf8').split(text);
  assert.equal(parts.length, 2, `${file} must have "${text}" once`);
  writeFileSync(path, parts.join(text + code));
  return [node, join(copy, 'dist/src/main.js')];
}

class Cluster {
  readonly folder = mkdtempSync(join(scratch, 'cluster-'));
  readonly acknowledged: Acknowledged[] = [];
  replicas: readonly ReplicaProcess[] = [];
  teamToken: string | undefined;
  level: number;
  /** Where requests go. */
  url = `http://127.0.0.1:${FIRST_PORT}`;

  constructor(level: number) {
    this.level = level;
  }

  async start(
    commands: readonly (readonly string[])[],
    { limits = {}, timing = {} } = {},
  ): Promise<void> {
    const requestMs = hasTimedOutWaiter(this.level) ? REQUEST_MS : 30_000;
    this.replicas = replicasIn(this.folder, {
      firstPort: FIRST_PORT,
      hasEtcd: hasFullTokenList(this.level),
      environment: this.level > 1 ? { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN } : {},
      commandOf: (id) => commands[id - 1] ?? commands[0] ?? [],
      settings: { timing: { leaderTimeoutMs: 1_500, requestMs, ...timing }, limits },
    });
    await Promise.all(this.replicas.map((replica) => start(replica, START_LIMIT_MS)));
  }

  async stop(): Promise<void> {
    await Promise.all(this.replicas.map((replica) => replica.stop()));
  }

  async kill(): Promise<void> {
    await Promise.all(this.replicas.map((replica) => replica.kill()));
  }

  /** The leader, to which requests go from now on, and its two followers. */
  async roles(): Promise<readonly [ReplicaProcess, ReplicaProcess, ReplicaProcess]> {
    const isLeading = async () => {
      const statuses = await Promise.all(this.replicas.map(statusOf));
      const isSettled = statuses.every(({ ready }) => ready);
      return this.replicas.find((_, at) => isSettled && statuses[at].role === 'leader');
    };
    const leader = await waitFor(isLeading, { what: 'leader', limitMs: 20_000 });
    const [second, third] = this.replicas.filter((replica) => replica !== leader);
    assert(second && third);
    this.url = leader.clientUrl;
    return [leader, second, third];
  }

  /** Sends a request that must get one of these statuses, and records its response. */
  async ask(call: Call, statuses = [200, 201, 204]) {
    const response = await send(this.url, call);
    const { headers, ok, status } = response;
    const [request, text] = [`${call.method} ${call.path}`, await response.text()];
    assert(statuses.includes(status), `${request}: ${status} ${text}`);
    const revision = Number(headers.get('Synod-Revision'));
    const value = ok && typeof call.body === 'string' ? call.body : undefined;
    this.acknowledged.push({ request, status, revision, value });
    const isJson = headers.get('Content-Type')?.includes('json') === true;
    return { revision, json: isJson ? JSON.parse(text) : undefined };
  }

  post(path: string, body: object, token?: string) {
    return this.ask({ method: 'POST', path, body, token });
  }

  put(key: string, body: string, more: Partial<Call> = {}) {
    return this.ask({ method: 'PUT', path: `/v1/kv/${key}`, body, ...more });
  }

  /** A compare-and-set, which is lost if the slots before it are given other revisions. */
  async chain(value: string): Promise<void> {
    const { revision } = await this.put('chain', `before ${value}`);
    await this.put('chain', value, { headers: { 'If-Match': `"${revision}"` } });
  }
}

async function statusOf({ clientUrl }: ReplicaProcess) {
  return JSON.parse(await (await send(clientUrl, { path: '/v1/cluster' })).text());
}

/** Sends a request whose replica is killed before it can respond. */
async function strand({ clientUrl }: ReplicaProcess, call: Call): Promise<void> {
  send(clientUrl, call).catch(() => undefined);
  await pause(200);
}

/** Leaves room for two more tokens. The first one expires. */
async function fillTokenList(cluster: Cluster): Promise<void> {
  await cluster.start([commandOf(cluster.level)], SHORT_LOG);
  await cluster.roles();
  const create = (name: string, more = {}) =>
    cluster.post('/v1/access/tokens', { name, rules: [], ...more });
  await create('expired', { ttl: '1s' });
  const names = Array.from({ length: MAX_TOKENS - 3 }, (_, at) => FILLER + at.toString(36));
  while (names.length > 0) await Promise.all(names.splice(0, 32).map((name) => create(name)));
  // The history has every version of the list. A compaction frees it once it is 5 s old.
  const { revision } = await cluster.put('chain', 'tokens');
  await cluster.post('/v1/compact', { revision });
  await pause(6_000);
  await cluster.chain('compacted');
  for (const { etcdUrl } of cluster.replicas) {
    const request = { method: 'POST', body: '{}', headers: { Authorization: ADMIN_TOKEN } };
    assert((await fetch(`${etcdUrl}/v3/maintenance/defragment`, request)).ok);
  }
  await cluster.stop();
}

/** What the states on disk hold. */
async function found(cluster: Cluster, largeValues = 0): Promise<void> {
  await cluster.start([commandOf(cluster.level)]);
  await cluster.roles();
  await cluster.put('stock', '10');
  await cluster.put('taken', 'theirs');
  await cluster.chain('durable');
  for (let at = 0; at < largeValues; at += 1)
    await cluster.put(`large/${at}`, String(at).repeat(1_000_000));
  if (cluster.level > 1) await cluster.post('/v1/access/tokens', { name: 'old', rules: [] });
  await cluster.stop();
  cluster.acknowledged.length = 0;
}

/** Restarts a replica, and returns the round in which it leads. */
async function leadAlone(replica: ReplicaProcess): Promise<number> {
  await replica.kill();
  replica.start();
  const roundOf = async () => {
    const { ballot, role } = await statusOf(replica);
    return role === 'leader' ? Number(/\d+/.exec(JSON.stringify(ballot))?.[0]) : undefined;
  };
  const round = await waitFor(roundOf, { what: 'lone leader', limitMs: 20_000 });
  await pause(200);
  return round;
}

/**
 * Gets a deposed leader's batches and no-op chosen after its successor's no-op, between two stops.
 * With a quorum of one in phase 1, a replica that runs alone leads, and only it accepts its slots.
 */
async function deposeLeader(cluster: Cluster): Promise<void> {
  const setQuorums = (phase1: number, phase2: number) =>
    cluster.ask({ method: 'PUT', path: '/v1/cluster/quorums', body: { phase1, phase2 } });
  await cluster.roles();
  await setQuorums(1, 3);
  await cluster.chain('all three vote');
  const [deposed, successor, third] = await cluster.roles();
  await Promise.all([successor.kill(), third.kill()]);
  for (let at = 0; at < 7; at += 1)
    await strand(deposed, { method: 'PUT', path: `/v1/kv/deposed/${at}`, body: 'x' });
  const round = await leadAlone(deposed);
  await deposed.kill();
  // The deposed leader may campaign once more when it starts, and must lose.
  while ((await leadAlone(successor)) <= round + 1);
  await Promise.all(cluster.replicas.map((replica) => start(replica)));
  await cluster.roles();
  await cluster.post('/v1/cluster/leader', { to: deposed.id });
  await cluster.roles();
  await cluster.chain('inherited');
  await setQuorums(2, 2);
  await cluster.chain('majorities');
}

/** One key more than a range delete may remove below level 5. */
async function deleteInBulk(cluster: Cluster): Promise<void> {
  const keys = Array.from({ length: 100_001 }, (_, at) => `bulk/${at % 2 === 0 ? 'a' : 'b'}${at}`);
  for (let at = 0; at < keys.length; at += 1_000) {
    const then = keys.slice(at, at + 1_000).map((key) => ({ op: 'put', key, value: '' }));
    await cluster.post('/v1/txn', { then });
  }
  const remove = (prefix: string, statuses?: number[]) =>
    cluster.ask({ method: 'DELETE', path: `/v1/kv?prefix=${prefix}` }, statuses);
  await remove('bulk/', cluster.level < 5 ? [409, 413, 422] : [200]);
  await cluster.chain('bulk delete');
  await remove('bulk/a');
  await remove('bulk/b');
}

/** Requests that the levels apply differently. Kills the replicas one after the other. */
async function workAndKill(cluster: Cluster): Promise<void> {
  const { level } = cluster;
  const [leader, follower, behind] = await cluster.roles();
  const waitForLock = (replica: ReplicaProcess, wait: string) =>
    strand(replica, { method: 'POST', path: '/v1/locks/office', body: { ttl: TTL, wait } });
  const { fence } = (await cluster.post('/v1/locks/office', { ttl: TTL })).json;
  await waitForLock(behind, '1s');
  await behind.kill();

  for (const call of STORED_CALLS) await cluster.ask(call, [200, 412]);
  await cluster.chain('stored responses');
  await cluster.ask({ method: 'DELETE', path: '/v1/kv/taken' });

  if (level > 1) {
    const leases = level < 7 ? { leases: true } : { ownLeases: true };
    const rules = [
      { allow: 'write', keys: 'team/' },
      { allow: 'write', ...leases },
    ];
    cluster.teamToken = (
      await cluster.post('/v1/access/tokens', { name: 'team', rules })
    ).json.token;
    // If the list is full now, level 6 refuses this token, and level 7 drops the expired one.
    const another = {
      method: 'POST',
      path: '/v1/access/tokens',
      body: { name: 'another', rules: [] },
    };
    await cluster.ask(another, level === 6 ? [409, 413, 422, 429] : [201]);
    await cluster.ask({ method: 'DELETE', path: '/v1/access/tokens/old' });
  }
  if (level >= 6)
    await cluster.ask({
      method: 'PUT',
      path: '/v1/quotas?prefix=team/',
      body: { maxKeys: 9, maxBytes: 999 },
    });

  const token = cluster.teamToken;
  const { id } = (await cluster.post('/v1/leases', { ttl: TTL }, token)).json;
  await cluster.put(`team/leased?lease=${id}`, 'x', { token });
  await cluster.ask({ method: 'POST', path: `/v1/leases/${id}/keepalive`, token });
  await cluster.ask({
    method: 'POST',
    path: '/v1/locks/office/keepalive',
    headers: { Fence: `office=${fence}` },
  });
  await cluster.chain('renewals');
  if (level >= 8) {
    const headers = { 'Content-Type': BOOLEAN_TYPE };
    for (const value of ['false', 'auto', 'n/a']) {
      await cluster.put('flag', 'true', { headers });
      await cluster.put('flag', value);
    }
  }
  if (hasBulkDelete(level)) await deleteInBulk(cluster);

  // The first waiter's replica is dead, and cannot take it from the queue.
  await pause(1_500 + (hasTimedOutWaiter(level) ? REQUEST_MS : 0));
  await waitForLock(leader, '60s');
  await cluster.put(LAST_KEY, 'last', { token });

  await follower.kill();
  await strand(leader, { method: 'PUT', path: `/v1/kv/${MINORITY_KEY}`, body: 'x' });
  await leader.kill();
}

async function makeLevel(cluster: Cluster): Promise<void> {
  const { level } = cluster;
  if (hasFullTokenList(level)) await fillTokenList(cluster);
  await found(cluster);
  await cluster.start(
    [commandOf(level, hasBulkDelete(level) || level >= 7 ? neverFlushing(level) : undefined)],
    PATIENT,
  );
  if (hasDeposedLeader(level)) await deposeLeader(cluster);
  await workAndKill(cluster);
}

async function makeMigrating(cluster: Cluster): Promise<void> {
  await found(cluster, 5);
  cluster.level = 8;
  await cluster.start([
    commandOf(8, neverFlushing(8)),
    commandOf(8, HANGS_IN_COPY),
    commandOf(8, HANGS_IN_CLEANUP),
  ]);
  await cluster.roles();
  await cluster.chain('level 3');
  await pause(1_000);
  await cluster.ask({ method: 'POST', path: '/v1/cluster/level' });
  const hasMigrated = () => cluster.replicas[2]?.wholeLog().includes('has migrated') || undefined;
  await waitFor(hasMigrated, { what: 'migration', limitMs: 20_000 });
  await pause(1_000);
  cluster.acknowledged.length = 0;
  await workAndKill(cluster);
}

async function storeOf(root: string): Promise<Figures['store']> {
  const copy = mkdtempSync(join(scratch, 'state-'));
  cpSync(join(root, 'state'), copy, { recursive: true });
  const database = await openLevelDatabase(copy);
  const manifest = readManifest(database);
  // The meta record of a legacy store, and the mark that replaces it until the rest is deleted.
  const hasLegacy = ['m', 'w'].some((key) => database.get(Buffer.from(key)) !== undefined);
  await database.close();
  if (manifest === undefined) return 'legacy';
  if (manifest.progress !== undefined) return 'half copied';
  return hasLegacy ? 'engine with legacy remains' : 'engine';
}

/** Reads the directories, and checks that they are what the tests need. */
async function inspect({ chosen, read }: KilledCluster, cluster: Cluster): Promise<Figures[]> {
  const figures: Figures[] = [];
  for (const { directory } of read.survivors) {
    assert(directory.log && directory.summary);
    const { highestSlot } = await readSurvivingVotes(directory.log, { above: 0, maxVotes: 1_000 });
    const { appliedUpTo } = directory.summary;
    figures.push({ store: await storeOf(directory.root), appliedUpTo, logEnd: highestSlot });
  }
  const [behind = 0, majority = 0, minority] = figures
    .map(({ logEnd }) => logEnd)
    .toSorted((a, b) => a - b);
  assert(behind + 10 <= majority, 'one replica is behind');
  assert.equal(minority, majority + 1, 'only a minority has the last slot');
  assert.equal(chosen.at(-1)?.slot, majority, 'all other slots are chosen');
  const durable = read.best?.meta.revision ?? Infinity;
  const writes = cluster.acknowledged.filter(({ value }) => value !== undefined);
  assert(
    writes.every(({ revision }) => revision > durable),
    'no state has an acknowledged put',
  );
  if (hasDeposedLeader(cluster.level)) {
    const hasLateNoop = chosen.some(({ command: early }, at) =>
      chosen
        .slice(at)
        .some(
          ({ command: late }) =>
            early.type === 'noop' &&
            late.type === 'noop' &&
            isHigher(early.ballot, late.ballot) &&
            late.timeMs > early.timeMs,
        ),
    );
    assert(hasLateNoop, "a deposed leader's no-op follows its successor's");
  }
  return figures;
}

function pack(folder: string, archive: string): void {
  const words = [
    '--format=ustar',
    '--exclude=reserve',
    '-cC',
    folder,
    'replica-1',
    'replica-2',
    'replica-3',
  ];
  const tar = execFileSync('tar', words, { maxBuffer: 2 ** 30 });
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(archive, brotliCompressSync(tar, { params }));
}

/** Starts a copy with the release that wrote it, and records the result. */
async function reopen(
  archive: string,
  { level, teamToken }: Cluster,
  { chosen }: KilledCluster,
): Promise<Pick<Expected, 'view' | 'slots'>> {
  const copy = new Cluster(level);
  unpack(archive, copy.folder);
  try {
    await copy.start([commandOf(level, tracing(level))]);
    await copy.roles();
    // In a migration, only replica 3 applies all slots in the engine. A legacy store drops authors.
    const view = await clientViewOf(copy.replicas[2]?.clientUrl ?? '', teamToken);
    const results = copy.replicas
      .flatMap((replica) => [...replica.wholeLog().matchAll(/^applied (.+)/gm)])
      .map(([, json = '']): SlotResult => JSON.parse(json));
    const slots = chosen.map(({ slot }) => {
      const all = results.filter((result) => result.slot === slot);
      const result = all.find(({ hash }) => hash !== undefined) ?? all[0];
      assert(result, `the release has applied slot ${slot}`);
      return result;
    });
    return { view, slots };
  } finally {
    await copy.kill();
  }
}

async function make(name: string): Promise<void> {
  assert(CLUSTERS.includes(name), `the clusters are ${CLUSTERS.join(', ')}`);
  const isMigrating = name === 'migrating';
  const cluster = new Cluster(isMigrating ? 3 : Number(name.at(-1)));
  try {
    await (isMigrating ? makeMigrating : makeLevel)(cluster);
  } finally {
    await cluster.kill();
  }
  const archive = `${FOLDER}/${name}.tar.br`;
  pack(cluster.folder, archive);
  const killed = await readKilled(cluster.folder);
  const { acknowledged, teamToken } = cluster;
  const replicas = await inspect(killed, cluster);
  const expected: Expected = {
    replicas,
    teamToken,
    acknowledged,
    ...(await reopen(archive, cluster, killed)),
  };
  await killed.close();
  writeFileSync(`${FOLDER}/${name}.json`, `${JSON.stringify(expected, undefined, 1)}\n`);
  console.log(name, replicas);
}

for (const name of process.argv.length > 2 ? process.argv.slice(2) : CLUSTERS) await make(name);
rmSync(scratch, { recursive: true });
