/** Authors and notes in the CLI and the client, at a real replica with access control. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Client, connect } from '../../src/client/client.ts';
import { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { until } from '../support/until.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const ADMIN = randomBytes(32).toString('hex');
const CI = { type: 'token', name: 'ci', createdRevision: expect.any(Number) };
const folder = mkdtempSync(path.join(tmpdir(), 'synod-authors-'));
let cluster: ReplicaCluster;
let store: Client;
/** With the token `ci`. */
let synod: SynodCommand;
let admin: SynodCommand;

function file(name: string, content: string): string {
  writeFileSync(path.join(folder, name), content, { mode: 0o600 });
  return path.join(folder, name);
}

beforeAll(async () => {
  const settings = { adminTokenFile: file('admin.token', ADMIN) };
  cluster = await ReplicaCluster.create({ replicas: 1, settings, directory: folder });
  cluster.replica(1).start();
  const url = cluster.replica(1).clientUrl;
  store = connect(url, { token: ADMIN, timeoutMs: 60_000, tokenGraceMs: 60_000 });
  await store.put('ready', '');
  const { token } = await store.auth.tokenAdd({
    name: 'ci',
    rules: [{ allow: 'write', keys: '' }],
  });
  synod = new SynodCommand([url], { SYNOD_TOKEN_FILE: file('ci.token', token) });
  admin = new SynodCommand([url], { SYNOD_TOKEN_FILE: settings.adminTokenFile });
});

afterAll(async () => {
  await store.close();
  await cluster.close();
  rmSync(folder, { recursive: true });
});

async function apply(prefix: string, values: object, ...more: string[]): Promise<number> {
  const source = file('source.json', JSON.stringify(values));
  const printed = await synod.output('apply', source, '--prefix', prefix, '--json', ...more);
  return JSON.parse(printed.trimEnd().split('\n').at(-1) ?? '').revision;
}

function auditedCreations(token: string): readonly unknown[] {
  const lines = cluster.replica(1).wholeLog().split('\n');
  return lines
    .filter((line) => line.includes(`"token":"${token}"`))
    .map((line) => JSON.parse(line).tokenCreatedRevision);
}

async function notesOf(prefix: string): Promise<readonly (string | undefined)[]> {
  const notes: (string | undefined)[] = [];
  let cursor: string | undefined;
  do {
    const page = await store.kv.changes({ prefix }, { cursor });
    notes.push(...page.items.map(({ note }) => note));
    cursor = page.next ?? undefined;
  } while (cursor !== undefined);
  return notes;
}

test('history ends each row with the author and the note, as text', async () => {
  const note = 'x\n9\tforged\r\u001b[2J\u202e键';
  await store.put('shown/a', 'brief', { ttlMs: 1 });
  await until(async () => (await store.kv.history('shown/a')).items.length === 2);
  await apply('shown/', { a: '1' }, '--note', note);
  for (const target of [['shown/a'], ['--prefix', 'shown/']]) {
    const rows = (await synod.output('history', ...target)).trimEnd().split('\n');
    expect(rows.map((row) => row.split('\t').slice(-2))).toEqual([
      ['AUTHOR', 'NOTE'],
      ['token ci', String.raw`x\n9\tforged\r\u001b[2J\u202e` + '键'],
      ['expiry', '-'],
      ['token admin', '-'],
    ]);
    const json = await synod.output('history', ...target, '--json', '--limit', '1');
    expect(JSON.parse(json)).toMatchObject({ author: CI, note });
  }
});

test('the client writes a note, and lists it with its author', async () => {
  const shop = store.namespace('shop/');
  const put = { op: 'put', key: 'a', value: '1' } as const;
  await shop.put('a', '0');
  await shop.transaction({ then: [put] }, { note: '"$& \\' });
  await shop.json().transaction({ then: [{ op: 'delete', key: 'a' }] }, { note: 'typed' });
  await store.kv.put('shop/a', '2', { note: 'a+b &c' });
  const author = { type: 'token', name: 'admin' };
  expect(await shop.history('a').toArray()).toEqual(
    ['a+b &c', 'typed', '"$& \\', undefined].map((note) =>
      expect.objectContaining({ author, ...(note && { note }) }),
    ),
  );
  // @ts-expect-error -- a caller without a compiler
  await expect(shop.transaction({ then: [put] }, { note: 7 })).rejects.toThrow(
    'transaction: note must be a string, not 7',
  );
});

test('txn passes the note of its input on', async () => {
  const input = JSON.stringify({ note: 'by hand', then: [{ op: 'put', key: 'txn', value: '' }] });
  await synod.run(['txn', '-'], { input });
  expect(await notesOf('txn')).toEqual(['by hand']);
});

test.each(['', '键'.repeat(342)])('apply refuses an empty or too long note', async (note) => {
  const source = file('refused.json', '{"a":"1"}');
  const ended = await synod.run(['apply', source, '--prefix', 'refused/', '--note', note]);
  expect(ended).toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining('--note') });
  expect(await store.count('refused/')).toBe(0);
});

test('every transaction of an apply and of its undo has a note', async () => {
  const values = Object.fromEntries(Array.from({ length: 5001 }, (_, at) => [`k${at}`, '']));
  const note = 'n'.repeat(1024);
  const last = await apply('many/', values, '--batches', '--note', note);
  const range = `${last - 1}..${last}`;
  await synod.output('undo', range, '--yes');
  const undone = `undo of revisions ${range}`;
  expect(await notesOf('many/')).toEqual([undone, undone, note, note]);
});

test('undo and rollback show whose changes they reverse, and say what they reversed', async () => {
  const first = await apply('plan/', { a: '1' });
  const backup = path.join(folder, 'plan.backup');
  const admin = ['--token-file', path.join(folder, 'admin.token')];
  await synod.output('backup', backup, ...admin);
  const second = await apply('plan/', { a: '2' }, '--note', 'commit\n4f2a');
  const line = `\nRevision ${second} by token ci, with the note: commit\\n4f2a\n`;
  const commands = [
    ['undo', `${second}`, '--prefix', 'plan/'],
    ['rollback', 'plan/', '--to', `${first}`],
    ['rollback', 'plan/', '--from', backup],
  ];
  for (const command of commands) {
    const json = await synod.output(...command, '--dry-run', '--json');
    expect(JSON.parse(json.trimEnd().split('\n').at(-1) ?? '').undone).toContainEqual(
      expect.objectContaining({ revision: second, author: CI, note: 'commit\n4f2a' }),
    );
    expect((await synod.run([...command, '--yes'])).stderr).toContain(line);
    await store.put('plan/a', 'changed again');
  }
  expect((await notesOf('plan/')).filter(Boolean)).toEqual([
    `rollback to revision ${first} of a backup`,
    `rollback to revision ${first}`,
    `undo of revision ${second}, in a range of keys`,
    'commit\n4f2a',
  ]);
});

test('an undo that skips keys says so in its note, before the reason', async () => {
  const revision = await apply('part/', { a: '1', b: '1' });
  await store.put('part/b', 'changed again');
  const undo = (reason: string) => synod.run(['undo', `${revision}`, '--yes', '--note', reason]);
  expect(await undo('n'.repeat(901))).toMatchObject({ status: 2, stdout: '' });
  expect(await undo('wrong port')).toMatchObject({ status: 4 });
  expect(await notesOf('part/')).toContain(`undo of revision ${revision}, in part: wrong port`);
});

test('the plan of thousands of revisions lists ten, and counts the rest by author', async () => {
  const { revision: since } = await store.kv.moment();
  const putMany = () => Promise.all(Array.from({ length: 100 }, () => store.put('busy/a', '')));
  for (let round = 0; round < 20; round += 1) {
    if (round === 10) await apply('busy/', { a: 'ci' });
    await putMany();
  }
  for (const command of [
    ['undo', `${since + 1}..now`],
    ['rollback', 'busy/', '--to', `${since}`],
  ]) {
    const { stderr } = await synod.run([...command, '--dry-run']);
    expect(stderr.match(/^Revision \d+ by token admin$/gm)).toHaveLength(10);
    expect(stderr).toMatch(/\n\.\.\. and 1,991 more, 1,990 by token admin, 1 by token ci\n$/);
  }
});

test('history and the audit log tell a removed token from a new one of its name', async () => {
  const created: number[] = [];
  for (const isLast of [false, true]) {
    const rules = [{ allow: 'write', keys: 'twice' }] as const;
    const { revision, token } = await store.auth.tokenAdd({ name: 'twice', rules });
    created.push(revision);
    const own = connect(cluster.replica(1).clientUrl, { token });
    await own.put('twice', 'v');
    await own.close();
    if (!isLast) await store.auth.tokenDelete('twice');
  }
  const rows = (await synod.output('history', 'twice')).trimEnd().split('\n').slice(1);
  expect(rows.map((row) => row.split('\t').at(-2))).toEqual([
    'token twice',
    `removed token twice of revision ${created[0]}`,
  ]);
  await expect.poll(() => auditedCreations('twice')).toEqual(created);
});

test('each command that changes keys takes a note', async () => {
  const { id } = await store.leases.grant('1h');
  await store.put('why/leased', '', { lease: id });
  const put = file('put.json', '{"then":[{"op":"put","key":"why/c","value":""}]}');
  const commands = [
    ['put', 'why/a', '1'],
    ['incr', 'why/b'],
    ['txn', put],
    ['import', file('keys.ndjson', '{"key":"why/d","value":""}\n')],
    ['lease', 'revoke', id],
    ['del', 'why/a'],
    ['del', 'why/b', 'why/c', '--yes'],
    ['del', '--prefix', 'why/', '--yes'],
  ];
  for (const [at, words] of commands.entries()) await admin.output(...words, `--note=因为 ${at}`);
  const notes = commands.map((_, at) => `因为 ${at}`);
  expect((await notesOf('why/')).toReversed()).toEqual([undefined, ...notes]);
});

test('each write of the client takes a note', async () => {
  const keys = store.namespace('noted/');
  await keys.put('a', '', { note: 'put', ttlMs: 3_600_000 });
  await keys.update('a', () => 'b', { note: 'update' });
  await keys.json().put('b', {}, { note: 'json' });
  await keys.increment('c', 1, { note: 'increment' });
  await keys.delete('a', { note: 'delete' });
  await keys.deleteRange({ start: 'b', end: 'c' }, { note: 'range' });
  await keys.deletePrefix('c', { note: 'prefix' });
  expect((await notesOf('noted/')).toReversed().join(' ')).toBe(
    'put update json increment delete range prefix',
  );
});

test('the audit log has the note of a write that makes no revision', async () => {
  const { clientUrl, peerUrl } = cluster.replica(1).plan;
  const member = { id: 1, peerUrl, clientUrl, priority: 7 };
  await store.maintenance.expectBackups('tape', { everyMs: 86_400_000 });
  const commands = [
    ['quota', 'set', 'team/', '--keys', '5'],
    ['quota', 'delete', 'team/'],
    ['access', 'add', 'guest', '--read', 'keys:team/'],
    ['access', 'change', 'guest', '--rate', '5'],
    ['access', 'renew', 'guest'],
    ['access', 'remove', 'guest', '--yes'],
    ['lease', 'renew', (await store.leases.grant('1h')).id],
    ['members', 'priority', '1', '5'],
    ['members', 'apply', file('members.json', JSON.stringify([member]))],
    ['leader', 'transfer', '1'],
    ['quorums', 'set', '1', '1'],
    ['upgrade', 'finish', '--yes'],
    ['log-level', 'info'],
    ['backup', 'retire', 'tape'],
  ];
  for (const words of commands) {
    const note = `为了 ${words.slice(0, 2).join(' ')}`;
    await admin.output(...words, '--note', note);
    await expect.poll(() => cluster.replica(1).wholeLog()).toContain(`"note":"${note}"`);
  }
});

test('a lock has its note in the audit log, beside its process', async () => {
  await admin.output('lock', 'migration', '--note', '工单 312', '--', 'true');
  const replica = cluster.replica(1);
  await expect.poll(() => replica.wholeLog()).toContain('工单 312');
  expect(JSON.parse(/^.*工单 312.*$/m.exec(replica.wholeLog())?.[0] ?? '')).toMatchObject({
    operation: 'acquireLock',
    on: ['migration'],
    note: '工单 312',
    process: expect.stringContaining(' pid '),
  });
});

test('--curl prints the transfer with its note, and never the read that picks a leader', async () => {
  const transfer = ['leader', 'transfer', '--note', 'reboot', '--curl'];
  expect(await admin.run(transfer)).toMatchObject({ status: 2, stdout: '' });
  expect(await admin.output(...transfer, '1')).toContain('/v1/cluster/leader?note=reboot');
});

test('the log escapes what a terminal would obey, also in a file', async () => {
  const note = 'red\u009B31m\u202E';
  await store.maintenance.setLogLevel('info', { note });
  await expect.poll(() => cluster.replica(1).wholeLog()).toContain('"red\\u009b31m\\u202e"');
});

test('the keys of elect and register have their notes', async () => {
  await admin.output('elect', 'kept/leader', '--note', 'elected', '--', 'true');
  const registered = admin.start(['register', 'kept/web', 'here', '--note', 'registered']);
  await registered.printed('registered "kept/web"');
  expect((await notesOf('kept/')).filter(Boolean)).toEqual(['registered', 'elected']);
});
