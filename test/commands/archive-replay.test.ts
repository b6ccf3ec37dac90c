/** Archives of a real replica, written round by round, then damaged and replayed. */
import { fail } from 'node:assert';
import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { beforeEach, expect, test, vi } from 'vitest';
import { checkArchive } from '../../src/backup/archive-check.ts';
import { claimArchive, openArchive } from '../../src/backup/archive-manifest.ts';
import { pruneArchive } from '../../src/backup/archive-retention.ts';
import {
  type ArchiveWriter,
  openWriter,
  type WriterOptions,
} from '../../src/backup/archive-writer.ts';
import type { Archive } from '../../src/backup/archive.ts';
import { withSource } from '../../src/backup/backup-source.ts';
import { ClusterFeed } from '../../src/backup/cluster-feed.ts';
import { encryptionTo } from '../../src/backup/encryption.ts';
import { THIS_MACHINE } from '../../src/backup/machine.ts';
import type { Target } from '../../src/backup/restore-goal.ts';
import { FolderStore } from '../../src/backup/stores/folder-store.ts';
import { collect } from '../../src/backup/stores/object-store.ts';
import { type Client, connect } from '../../src/client/client.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { decodeLogFile, encodeLogFile } from '../../src/storage/log/log-file.ts';
import { withBackup } from '../../src/recovery/backup-streams.ts';
import { sharedCluster, startCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually, until } from '../support/until.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const DAY_MS = 86_400_000;
const clusterOf = sharedCluster({ replicas: 1 });
let url: string;
let client: Client;
let store: FolderStore;
let notes: string[];
const reporter = {
  note: (text: string) => void notes.push(text),
  meter: () => ({ at() {}, end() {} }),
};

beforeEach(() => {
  url = clusterOf().replica(1).clientUrl;
  [client, store, notes] = [connect(url), new FolderStore(temporaryFolder()), []];
});

async function newWriter(options: Partial<WriterOptions> = {}): Promise<ArchiveWriter> {
  const feed = new ClusterFeed([url], (endpoints) => connect(endpoints));
  const writer = await openWriter({
    feed,
    store,
    reporter,
    machine: THIS_MACHINE,
    encryption: await encryptionTo(),
    baseEveryMs: DAY_MS,
    retainMs: DAY_MS,
    ...options,
  });
  await catchUp(writer);
  return writer;
}

async function catchUp(writer: ArchiveWriter): Promise<void> {
  while (await writer.pass());
  await writer.idle();
}

/** Puts a value in a millisecond of its own, and lets the writers archive it. */
async function put(value: string, ...writers: readonly ArchiveWriter[]): Promise<number> {
  const startMs = Date.now();
  await until(() => Date.now() > startMs + 1);
  const { revision } = await client.kv.put('k', value);
  await Promise.all(writers.map(catchUp));
  return revision;
}

function valueAt(target: Target = {}): Promise<string> {
  return withSource(
    { location: store.locate(''), target, identity: undefined, reporter },
    ({ open }) =>
      withBackup(open(), async ({ content }) => {
        const found = (await collect(content.items)).flat().find(({ key }) => key === 'k');
        return Buffer.from(found?.item.value ?? []).toString();
      }),
  );
}

async function archive(): Promise<Archive> {
  return (await openArchive(store)) ?? fail('it is not in the archive');
}

const check = async () => checkArchive(await archive(), reporter, false);

/** The first log file that has this revision. */
async function fileOf(revision: number): Promise<string> {
  const pieces = await collect((await archive()).logAfter(0));
  return store.locate(
    pieces.find((piece) => piece.revision === revision)?.name ?? fail('it is not in the archive'),
  );
}

function stoppedAt(revision: number, why: string): object {
  return {
    message: expect.stringContaining(why),
    instead: [{ revision }],
  };
}

test('every revision can be restored, also in the middle of a slot', async () => {
  const writer = await newWriter();
  const before = await client.cluster.status();
  const written = await Promise.all(
    Array.from({ length: 20 }, (_, at) => client.kv.put('k', `${at}`)),
  );
  expect((await client.cluster.status()).appliedUpTo - before.appliedUpTo).toBeLessThan(20);
  await catchUp(writer);
  for (const [at, { revision }] of written.entries())
    expect(await valueAt({ revision })).toBe(`${at}`);
});

test('a time selects the last write before it, and a moment outside the archive is refused', async () => {
  const writer = await newWriter();
  await put('first');
  const timeMs = Date.now();
  const last = await put('second', writer);
  expect(await valueAt({ timeMs })).toBe('first');
  await catchUp(writer);
  const idleMs = Date.now();
  await catchUp(writer);
  expect(await valueAt({ timeMs: idleMs })).toBe('second');
  await expect(valueAt({ timeMs: timeMs - DAY_MS })).rejects.toThrow('the archive begins later');
  for (const target of [{ timeMs: timeMs + DAY_MS }, { revision: last + 1 }])
    await expect(valueAt(target)).rejects.toMatchObject(
      stoppedAt(last, 'the archive ends earlier'),
    );
});

test.for([
  ['missing', 1],
  ['missing', 2],
  ['damaged', 1],
  ['damaged', 2],
] as const)(
  'a %s log file (%i of 0 to 2) is named, with the last revision before it',
  async ([harm, at]) => {
    const writer = await newWriter();
    const revisions = [await put('0', writer), await put('1', writer), await put('2', writer)];
    const timeMs = Date.now();
    const [good = 0, lost = 0] = revisions.slice(at - 1);
    const file = await fileOf(lost);
    if (harm === 'missing') rmSync(file);
    else truncateSync(file, 200);
    const why = harm === 'missing' ? 'no intact log file has slot' : file;
    for (const target of [{}, { revision: lost }, { timeMs }])
      await expect(valueAt(target)).rejects.toMatchObject(stoppedAt(good, why));
    expect(await valueAt({ revision: good })).toBe(`${at - 1}`);
    const { periods, problems } = await check();
    expect(periods).toMatchObject([{ to: { revision: good } }]);
    expect(problems.join()).toContain(why);
  },
);

test('a writer that starts on a log with a hole takes a new base', async () => {
  const writer = await newWriter();
  rmSync(await fileOf(await put('lost', writer)));
  await put('kept', writer);
  await newWriter();
  expect(notes.join()).toContain('the archive has a gap');
  expect(await valueAt()).toBe('kept');
  expect(
    await new SynodCommand([]).run(['backup', 'verify', '--replay', store.locate('')]),
  ).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/replayed\n.*replayed\n/),
    stderr: expect.stringContaining('this is in the past'),
  });
});

test('a writer that starts on a truncated base takes a new one', async () => {
  await put('kept', await newWriter());
  truncateSync(store.locate((await (await archive()).bases())[0]?.name ?? ''), 100);
  await newWriter();
  expect(notes.join()).toContain('has 100 bytes instead of');
  expect(await valueAt()).toBe('kept');
});

test('a lost archive.json is named with its content, and no other cluster takes its place', async () => {
  await put('kept', await newWriter());
  const manifest = readFileSync(store.locate('archive.json'), 'utf8').trim();
  rmSync(store.locate('archive.json'));
  await expect(valueAt()).rejects.toMatchObject({
    message: expect.stringContaining('archive.json is missing'),
    hints: expect.arrayContaining([expect.stringContaining(manifest)]),
  });
  await expect(claimArchive(store, 'f'.repeat(32), await encryptionTo())).rejects.toThrow(
    'is the archive of cluster',
  );
});

test('a folder with an archive and a newer backup is refused, and either can be named', async () => {
  const synod = new SynodCommand([url]);
  await put('archived', await newWriter());
  await put('newer');
  const [backup = ''] = (await synod.output('backup', store.locate(''))).split('\t');
  const refused = await synod.run(['get', 'k', '--from', store.locate('')]);
  expect(refused).toMatchObject({ status: 2, stderr: expect.stringContaining(backup) });
  expect(await synod.output('get', 'k', '--from', backup)).toBe('newer');
  expect(await synod.output('get', 'k', '--from', store.locate('archive.json'))).toBe('archived');
});

test('unfit recipients are refused for a new archive, and get a warning for an existing one', async () => {
  const encryption = { ...(await encryptionTo()), problem: 'nobody can decrypt it' };
  await expect(newWriter({ encryption })).rejects.toMatchObject({ problem: 'unfit-recipients' });
  expect(await collect(store.list(''))).toEqual([]);
  await newWriter();
  await newWriter({ encryption });
  expect(notes).toContain('Warning: nobody can decrypt it');
});

test('without latest.json, the latest moment is not guessed', async () => {
  const revision = await put('last', await newWriter());
  rmSync(store.locate((await archive()).latestName));
  await expect(valueAt()).rejects.toMatchObject(stoppedAt(revision, 'latest.json is missing'));
});

test('a log that leads to another state than the cluster had is refused', async () => {
  const writer = await newWriter();
  const good = await put('good', writer);
  const file = await fileOf(await put('right', writer));
  const bytes = readFileSync(file);
  const log = decodeLogFile(bytes);
  bytes.write('wrong', bytes.indexOf('right'));
  writeFileSync(file, encodeLogFile(log, NEWEST_LEVEL));
  await expect(valueAt()).rejects.toMatchObject(stoppedAt(good, 'does not lead to the state'));
  const verify = ['backup', 'verify', store.locate('')];
  expect(await new SynodCommand([]).output(...verify)).toContain('verified');
  expect(await new SynodCommand([]).run([...verify, '--replay'])).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/does not lead to the state[^]*newest writes cannot be restored/),
  });
});

test('a damaged base is replaced by the one before it, and retention keeps a whole period', async () => {
  await put('first', await newWriter());
  const second = await put('second');
  await newWriter({ baseEveryMs: 0 });
  await put('third');
  await newWriter({ baseEveryMs: 0 });
  const { clusterMs = 0, wallMs } = (await (await archive()).bases())[1] ?? fail('no second base');
  const dayLater = { clusterMs: clusterMs + DAY_MS, wallMs: wallMs + DAY_MS };
  await pruneArchive(await archive(), dayLater, DAY_MS, new AbortController().signal);
  expect((await check()).problems).toEqual([]);
  await newWriter();
  expect(await check()).toMatchObject({
    periods: [{ from: { revision: second }, to: { revision: second + 1 } }],
    problems: [],
  });
  const [oldest, newest] = await (await archive()).bases();
  expect((await collect((await archive()).logAfter(0)))[0]?.slot).toBeGreaterThan(
    oldest?.slot ?? NaN,
  );
  truncateSync(store.locate(newest?.name ?? ''), 100);
  expect(await valueAt()).toBe('third');
  expect(notes.at(-1)).toContain(newest?.name);
});

test('files that retention deletes during a check are not reported as damage', async () => {
  await put('first', await newWriter());
  await newWriter({ baseEveryMs: 0 });
  const [checked, later] = [await archive(), { clusterMs: DAY_MS, wallMs: Date.now() + DAY_MS }];
  const listed = await checked.bases();
  await pruneArchive(checked, later, 1, new AbortController().signal);
  vi.spyOn(checked, 'bases').mockResolvedValueOnce(listed);
  await expect(checkArchive(checked, reporter, false)).rejects.toThrow('as retention does');
});

test('the files of two writers overlap, and stand in for each other', async () => {
  const [one, other] = await Promise.all([newWriter(), newWriter()]);
  const first = await put('0', one);
  for (const [at, writers] of [[other], [one, other], [other], [one]].entries())
    await put(`${at + 1}`, ...writers);
  expect(await check()).toMatchObject({ periods: [{ to: { revision: first + 4 } }], problems: [] });
  truncateSync(await fileOf(first), 10);
  for (const at of [0, 1, 2, 3, 4]) expect(await valueAt({ revision: first + at })).toBe(`${at}`);
});

test('another cluster, or other keys, cannot write to an archive', async () => {
  await newWriter();
  const { clusterId } = await archive();
  await expect(claimArchive(store, 'f'.repeat(32), await encryptionTo())).rejects.toThrow(
    `archive of cluster ${clusterId}`,
  );
  await expect(
    claimArchive(store, clusterId, { recipients: ['age1other'], problem: undefined }),
  ).rejects.toThrow('is not encrypted');
});

test('a cluster whose disks were rolled back cannot add its new history', async () => {
  const cluster = await startCluster({ replicas: 1 });
  const [replica, image] = [cluster.replica(1), temporaryFolder()];
  [url, client] = [replica.clientUrl, connect(replica.clientUrl)];
  const copy = async (from: string, to: string): Promise<void> => {
    await replica.stop();
    rmSync(to, { recursive: true });
    cpSync(from, to, { recursive: true });
    await cluster.start();
  };
  await copy(replica.plan.directory, image);
  const stalled = await newWriter();
  await put('lost', stalled);
  await copy(image, replica.plan.directory);
  for (const value of 'abc') await put(value);
  await expect(newWriter()).rejects.toThrow('rolled back');
  await expect(stalled.pass()).rejects.toThrow('rolled back');
  expect(await valueAt()).toBe('lost');
});

test('a writer that is far behind catches up in several files', async () => {
  const writer = await newWriter();
  for (let at = 0; at < 12; at += 1) await put('x'.repeat(1_000_000));
  await put('last', writer);
  expect((await collect((await archive()).logAfter(0))).length).toBeGreaterThan(2);
  expect(await valueAt()).toBe('last');
});

test('a writer that has fallen behind the log takes a new base, and reports the gap', async () => {
  url = (
    await startCluster({ replicas: 1, settings: { limits: { logSlots: 10, logChainBytes: 0 } } })
  ).replica(1).clientUrl;
  client = connect(url);
  const writer = await newWriter();
  const before = await put('before', writer);
  const { appliedUpTo } = await client.cluster.status();
  await eventually(
    async () => (await put('missed')) > 0 && (await client.cluster.status()).floor > appliedUpTo,
  );
  const resumed = await put('resumed', writer);
  await put('after', writer);
  expect(notes.join()).toContain(`no longer has the log after revision ${before}`);
  expect(await check()).toMatchObject({
    periods: [{ to: { revision: before } }, { from: { revision: resumed } }],
    problems: [expect.stringContaining(`after revision ${before}`)],
  });
  expect(await valueAt()).toBe('after');
  await expect(valueAt({ revision: before + 1 })).rejects.toMatchObject(
    stoppedAt(before, 'no intact log file'),
  );
});
