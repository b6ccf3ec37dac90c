/**
 * Files of a replica's state are damaged while it is down, as disks do. The replica notices, does
 * not serve the damaged data, and fetches a new copy by itself. If the state is wrong although all
 * checksums are right, the other replicas notice.
 */
import {
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { openLevelDatabase } from '../../src/storage/database/level-database.ts';
import { Engine } from '../../src/storage/engine/engine.ts';
import { MANIFEST_KEY, readManifest } from '../../src/storage/engine/manifest.ts';
import { flush, openState, write } from '../storage/calls.ts';
import { shortenFirstKey, tablesOf } from '../storage/database/damage-check/database-files.ts';
import { clientOf, clientsOf, sharedCluster } from '../support/cluster.ts';

const LIMIT_MS = 60_000;
const KEYS = 100;
const BLOCK = 4_096;
/** So much is written that the state has a checkpoint, and several segments. */
const BALLAST = { keys: 80, bytes: 256 * 1024 };

const clusterOf = sharedCluster();

function valueOf(at: number): string {
  return `value ${at} `.repeat(100);
}

function stateOf({ plan }: ReplicaProcess): string {
  const names = readdirSync(plan.directory).filter((name) => /^state(-\d+)?$/.test(name));
  return join(plan.directory, names.at(-1) ?? 'state');
}

function filesIn(state: string, ending: '.segment' | '.checkpoint'): readonly string[] {
  const folder = join(state, 'segments');
  const names = readdirSync(folder).filter((name) => name.endsWith(ending));
  return names.toSorted().map((name) => join(folder, name));
}

function largestOf(files: readonly string[]): string {
  const [largest] = files.toSorted((a, b) => statSync(b).size - statSync(a).size);
  if (largest === undefined) throw new Error('no file');
  return largest;
}

function changed(file: string, change: (bytes: Buffer, middle: number) => void): void {
  const bytes = readFileSync(file);
  change(bytes, Math.floor(bytes.length / 2));
  writeFileSync(file, bytes);
}

const FILE_HARMS: readonly (readonly [string, (file: string) => void])[] = [
  ['one bit is flipped', (file) => changed(file, (bytes, at) => flip(bytes, at))],
  [
    'a block is zero',
    (file) => changed(file, (bytes, at) => bytes.subarray(at, at + BLOCK).fill(0)),
  ],
  ['the end is missing', (file) => truncateSync(file, Math.floor(statSync(file).size / 2))],
  ['all is missing', (file) => rmSync(file)],
];

function flip(bytes: Buffer, at: number): void {
  bytes[at] = (bytes[at] ?? 0) ^ 4;
}

type Harm = readonly [string, (state: string) => void | Promise<void>];

const HARMS: readonly Harm[] = [
  ...(['.segment', '.checkpoint'] as const).flatMap((ending) =>
    FILE_HARMS.map(([what, harm]): Harm => [
      `${what} in a ${ending}`,
      (state) => harm(largestOf(filesIn(state, ending))),
    ]),
  ),
  ['the segments are gone', (state) => rmSync(join(state, 'segments'), { recursive: true })],
  [
    'the head is gone',
    async (state) => {
      const database = await openLevelDatabase(state, { compression: false });
      await write(database, [{ key: MANIFEST_KEY }]);
      await database.close();
    },
  ],
  [
    'only the segments are left',
    (state) => {
      for (const name of readdirSync(state)) if (name !== 'segments') rmSync(join(state, name));
    },
  ],
  [
    'a key is too short',
    async (state) => {
      // LevelDB turns its log into a table at the next start. Without a check before that, it would
      // abort at every start.
      await (await openLevelDatabase(state, { compression: false })).close();
      shortenFirstKey(largestOf(tablesOf(state)));
    },
  ],
  [
    'the manifest is cut',
    (state) => {
      const name = readdirSync(state).find((one) => one.startsWith('MANIFEST')) ?? '';
      truncateSync(join(state, name), 10);
    },
  ],
];

/**
 * These need no report. Without `CURRENT`, LevelDB may still find the head and all marks in its
 * journal. Without a directory, the log rebuilds the state.
 */
const QUIET_HARMS: readonly Harm[] = [
  ['CURRENT is gone', (state) => rmSync(join(state, 'CURRENT'))],
  ['the directory is gone', (state) => rmSync(state, { recursive: true })],
];

async function written(cluster: ReplicaCluster): Promise<void> {
  const [client] = clientsOf(cluster);
  for (let at = 0; at < KEYS; at += 1) {
    expect(await client?.put(`key/${at}`, valueOf(at))).toMatchObject({ type: 'ok' });
  }
}

/** A checkpoint counts from the flush after the one that wrote it. */
async function untilCheckpoint(replica: ReplicaProcess): Promise<void> {
  const hasOne = (): true | undefined =>
    filesIn(stateOf(replica), '.checkpoint').length > 0 || undefined;
  await waitFor(hasOne, { what: 'a checkpoint', limitMs: LIMIT_MS });
  await fetch(`${replica.clientUrl}/v1/kv/later`, { method: 'PUT', body: 'a change to flush' });
}

async function localValue(replica: ReplicaProcess, key: string): Promise<string> {
  const answer = await fetch(`${replica.clientUrl}/v1/kv/${key}?consistency=local`);
  return answer.ok ? answer.text() : `status ${answer.status}`;
}

/** Reads all keys until they are right, and returns every wrong answer. */
async function wrongReads(struck: ReplicaProcess): Promise<readonly string[]> {
  const wrong: string[] = [];
  for (let at = 0; at < KEYS; at += 1) {
    const right = async (): Promise<true | undefined> => {
      const value = await localValue(struck, `key/${at}`);
      if (value === valueOf(at)) return true;
      if (!/^status (404|503)$/.test(value)) wrong.push(`key/${at}: ${value}`);
      return undefined;
    };
    await waitFor(right, { what: `key ${at}`, limitMs: LIMIT_MS });
  }
  return wrong;
}

it('a damaged state is replaced without a wrong answer, whatever was damaged', async () => {
  const cluster = clusterOf();
  await written(cluster);
  const [client] = clientsOf(cluster);
  for (let at = 0; at < BALLAST.keys; at += 1) {
    await client?.put(`ballast/${at}`, 'b'.repeat(BALLAST.bytes));
  }
  for (const one of [...HARMS, ...QUIET_HARMS]) {
    const [what, harm] = one;
    const [struck] = await cluster.followers();
    if (struck === undefined) throw new Error('no follower');
    await untilCheckpoint(struck);
    await struck.stop();
    await harm(stateOf(struck));
    const said = struck.wholeLog().length;
    struck.start();
    if (HARMS.includes(one)) await untilNoticed(struck, said, what);
    await struck.becomeReady(LIMIT_MS);
    expect([what, await wrongReads(struck)]).toEqual([what, []]);
    await untilRead(struck);
  }
});

function untilNoticed(replica: ReplicaProcess, said: number, what: string): Promise<true> {
  const isNoticed = (): true | undefined =>
    replica.wholeLog().slice(said).includes('fetching a new copy of the state') || undefined;
  return waitFor(isNoticed, { what: `report that ${what}`, limitMs: LIMIT_MS });
}

it('a record that is damaged while the replica runs is noticed by the read that needs it', async () => {
  const cluster = clusterOf();
  const [struck] = await cluster.followers();
  if (struck === undefined) throw new Error('no follower');
  const value = 'a value that nobody has read yet';
  await clientsOf(cluster)[0]?.put('unread', value);
  const holder = (): string | undefined =>
    filesIn(stateOf(struck), '.segment').find((file) => readFileSync(file).includes(value));
  await waitFor(holder, { what: 'the record on the disk', limitMs: LIMIT_MS });
  // After a start it is in no memory.
  await struck.stop();
  struck.start();
  await struck.becomeReady(LIMIT_MS);
  await untilRead(struck);
  const said = struck.wholeLog().length;
  changed(holder() ?? '', (bytes) => flip(bytes, bytes.lastIndexOf(value)));
  expect(await localValue(struck, 'unread')).toBe('status 503');
  await untilNoticed(struck, said, 'a record is damaged');
  const isRight = async (): Promise<true | undefined> =>
    (await localValue(struck, 'unread')) === value || undefined;
  await waitFor(isRight, { what: 'the right value', limitMs: LIMIT_MS });
});

function untilRead({ plan }: ReplicaProcess): Promise<true> {
  const isRead = (): true | undefined => !existsSync(join(plan.directory, 'reading')) || undefined;
  return waitFor(isRead, { what: 'a state that was read through', limitMs: LIMIT_MS });
}

async function lieAbout(state: string, key: string): Promise<void> {
  const database = await openLevelDatabase(state, { compression: false });
  const head = readManifest(database);
  const engine = head && (await openState(database, head.identity));
  const item = engine?.item(key);
  if (!(engine instanceof Engine) || item === undefined) throw new Error('it is not there');
  engine.importItem(key, { ...item, value: Buffer.from('a lie') });
  await flush(engine);
  await database.close();
}

it('a state that is wrong but has valid checksums is detected by the others and replaced', async () => {
  const cluster = clusterOf();
  await written(cluster);
  const clients = clientsOf(cluster);
  const [struck] = await cluster.followers();
  if (struck === undefined) throw new Error('no follower');
  await struck.stop();
  await lieAbout(stateOf(struck), 'key/7');
  const said = struck.wholeLog().length;
  struck.start();
  const isTold = () => struck.wholeLog().slice(said).includes('its state differs') || undefined;
  await waitFor(isTold, { what: 'contradiction', limitMs: LIMIT_MS });
  await struck.becomeReady(LIMIT_MS);
  const right = async (): Promise<true | undefined> =>
    (await localValue(struck, 'key/7')) === valueOf(7) || undefined;
  await waitFor(right, { what: 'the right value', limitMs: LIMIT_MS });
  expect(await clientOf(clients, struck).get('key/7')).toMatchObject({ body: valueOf(7) });
});
