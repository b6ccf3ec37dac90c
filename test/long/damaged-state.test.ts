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
import { ContentSum } from '../../src/storage/state/content-sum.ts';
import type { DatabaseWrite } from '../../src/storage/database/database.ts';
import {
  type LevelDatabase,
  openLevelDatabase,
} from '../../src/storage/database/level-database.ts';
import { META_KEY, parseMeta, writeMeta } from '../../src/storage/state/state-meta.ts';
import { currentKey, decodeValue, sealItem } from '../../src/storage/old-state/state-records.ts';
import { shortenFirstKey, tablesOf } from '../storage/database/damage-check/database-files.ts';
import { clientOf, clientsOf, sharedCluster } from '../support/cluster.ts';

const LIMIT_MS = 60_000;
const KEYS = 300;
const BLOCK = 4_096;

const clusterOf = sharedCluster();

function valueOf(at: number): string {
  return `value ${at} `.repeat(100);
}

function stateOf({ plan }: ReplicaProcess): string {
  const names = readdirSync(plan.directory).filter((name) => /^state(-\d+)?$/.test(name));
  return join(plan.directory, names.at(-1) ?? 'state');
}

/** The largest file contains most of the state. */
function largestIn(folder: string): string {
  return largestOf(readdirSync(folder).map((name) => join(folder, name)));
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

const HARMS: readonly (readonly [string, (state: string) => void | Promise<void>])[] = [
  [
    'one bit is flipped',
    (state) => {
      changed(largestIn(state), (bytes, middle) => {
        bytes[middle] = (bytes[middle] ?? 0) ^ 4;
      });
    },
  ],
  [
    'a block is zero',
    (state) => changed(largestIn(state), (bytes, at) => bytes.fill(0, at, at + BLOCK)),
  ],
  [
    'a block is random',
    (state) => {
      changed(largestIn(state), (bytes, at) => {
        for (let i = at; i < at + BLOCK; i += 1) bytes[i] = (i * 7919) % 251;
      });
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
    'the end is missing',
    (state) => {
      const file = largestIn(state);
      truncateSync(file, Math.floor(statSync(file).size / 2));
    },
  ],
  ['CURRENT is gone', (state) => rmSync(join(state, 'CURRENT'))],
  [
    'the manifest is cut',
    (state) => {
      const name = readdirSync(state).find((one) => one.startsWith('MANIFEST')) ?? '';
      truncateSync(join(state, name), 10);
    },
  ],
  ['the directory is gone', (state) => rmSync(state, { recursive: true })],
];

async function written(cluster: ReplicaCluster): Promise<void> {
  const [client] = clientsOf(cluster);
  for (let at = 0; at < KEYS; at += 1) {
    expect(await client?.put(`key/${at}`, valueOf(at))).toMatchObject({ type: 'ok' });
  }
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
  for (const [what, harm] of HARMS) {
    const [struck] = await cluster.followers();
    if (struck === undefined) throw new Error('no follower');
    await struck.stop();
    await harm(stateOf(struck));
    struck.start();
    await struck.becomeReady(LIMIT_MS);
    expect([what, await wrongReads(struck)]).toEqual([what, []]);
    const mark = join(struck.plan.directory, 'reading');
    const isRead = (): true | undefined => (existsSync(mark) ? undefined : true);
    await waitFor(isRead, { what: 'a state that was read through', limitMs: LIMIT_MS });
  }
  const logs = cluster.replicas.map((replica) => replica.wholeLog()).join('\n');
  expect(logs).toContain('fetching a new copy of the state');
});

async function lieAbout(state: LevelDatabase, key: string): Promise<void> {
  const recordKey = currentKey(key);
  const before = state.get(recordKey);
  const stored = state.get(META_KEY);
  if (before === undefined || stored === undefined) throw new Error('it is not there');
  const item = { ...decodeValue(before), value: Buffer.from('a lie') };
  const after = sealItem(recordKey, item);
  const { identity, meta } = parseMeta(stored);
  const sum = new ContentSum(meta.contentSum);
  sum.subtract(recordKey, before);
  sum.add(recordKey, after);
  const writes: DatabaseWrite[] = [
    { key: recordKey, value: after },
    writeMeta(identity, { ...meta, contentSum: sum.hex }),
  ];
  await new Promise<void>((resolve, reject) => {
    state.write(writes, { sync: true }, (error) =>
      error === undefined ? resolve() : reject(error),
    );
  });
  await state.close();
}

it('a state that is wrong but has valid checksums is detected by the others and replaced', async () => {
  const cluster = clusterOf();
  await written(cluster);
  const clients = clientsOf(cluster);
  const [struck] = await cluster.followers();
  if (struck === undefined) throw new Error('no follower');
  await struck.stop();
  await lieAbout(await openLevelDatabase(stateOf(struck), { compression: false }), 'key/7');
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
