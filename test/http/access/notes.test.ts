/** Every change takes a note, and none is dropped because access control is off. */
import { expect, onTestFinished, test } from 'vitest';
import type { AuditEntry } from '../../../src/api/access/audit.ts';
import { connect } from '../../../src/client/client.ts';
import { MAX_NOTE_BYTES } from '../../../src/kv/authorship.ts';
import { ROUTES } from '../all-routes.ts';
import { startHttp } from '../http-fixture.ts';

test('every route that changes something takes a note', () => {
  const changes = ROUTES.filter(({ method }) => !['GET', 'HEAD', 'OPTIONS'].includes(method));
  const without = changes.filter(({ spec }) => !('note' in spec.query));
  expect(changes.length).toBeGreaterThan(30);
  expect(without.map(({ spec }) => spec.id)).toEqual([]);
});

async function withoutAccessControl() {
  const entries: Partial<AuditEntry>[] = [];
  const info = (entry: object) => void entries.push(entry);
  const http = await startHttp({}, { logger: { info, error() {} } });
  const store = connect(http.url);
  onTestFinished(async () => {
    await store.close();
    await http.server.close();
  });
  return { store, audited: () => entries.filter(({ audit }) => audit) };
}

test('without access control, a note that no history keeps is logged', async () => {
  const { audited, store } = await withoutAccessControl();
  await store.put('a', '', { note: 'the history has it' });
  await store.locks.acquire('silent', '1h', { process: 'web-1', trace: true });
  await store.cluster.moveLeader(2, { dryRun: true, note: 'no change' });
  await store.locks.acquire('jobs', '1h', { process: 'web-1', note: '夜间任务' });
  await store.leases.keepAlive((await store.leases.grant('1h')).id, { note: 'longer' });
  await store.cluster.moveLeader(2, { note: 'reboot' });
  await expect(store.cluster.memberRemove(3, { note: 'retired' })).rejects.toThrow(/./);
  const told = audited().map((entry) => [
    entry.operation,
    entry.outcome,
    entry.note,
    entry.process,
  ]);
  expect(told).toEqual([
    ['acquireLock', 'done', '夜间任务', 'web-1'],
    ['renewLease', 'done', 'longer', undefined],
    ['transferLeadership', 'done', 'reboot', undefined],
    ['removeMember', 'refused', 'retired', undefined],
  ]);
});

test("a lock's note does not become its process", async () => {
  const { store } = await withoutAccessControl();
  await store.locks.acquire('jobs', '1h', { note: 'why' });
  expect(await store.locks.get('jobs')).not.toHaveProperty('process');
});

test('a handle is released with a note, and stays held after a bad one', async () => {
  const { audited, store } = await withoutAccessControl();
  const longest = 'x'.repeat(MAX_NOTE_BYTES);
  const lock = await store.lock('jobs');
  for (const handle of [lock, await store.lease(), await store.register('web/1', 'up')]) {
    await expect(handle.release({ note: `${longest}x` })).rejects.toThrow(TypeError);
    await handle.release({ note: longest });
  }
  expect(audited().map(({ note, operation }) => [operation, note])).toEqual(
    ['releaseLock', 'revokeLease', 'revokeLease'].map((operation) => [operation, longest]),
  );
});

test('each value of a registration has its own note', async () => {
  const { store } = await withoutAccessControl();
  const me = await store.register('web/1', 'up', { note: 'started' });
  await me.set('busy');
  await me.set('draining', { note: 'deploy' });
  const notes: unknown[] = [];
  for await (const { note } of store.history('web/1')) notes.push(note);
  expect(notes).toEqual(['deploy', undefined, 'started']);
});

test.each(['', 'x'.repeat(MAX_NOTE_BYTES + 1)])(
  'a bad note is refused, also in a dry run',
  async (note) => {
    const { store } = await withoutAccessControl();
    const refused = { code: 'invalid_parameter', message: expect.stringContaining('note') };
    await expect(store.locks.acquire('jobs', '1h', { note })).rejects.toMatchObject(refused);
    await expect(store.cluster.moveLeader(2, { note })).rejects.toMatchObject(refused);
    await expect(store.cluster.memberRemove(3, { note, dryRun: true })).rejects.toMatchObject(
      refused,
    );
    await expect(store.maintenance.setLogLevel('info', { note })).rejects.toMatchObject(refused);
    expect((await store.locks.list()).items).toEqual([]);
  },
);
