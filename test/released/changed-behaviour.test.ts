/**
 * Requests that a release answered in another way. Its OpenAPI document cannot show this. A client
 * that relied on one of these responses has to change.
 *
 * Also: a replica that applied its log again served old values and accepted revoked tokens
 * (test/repair/damaged-storage.test.ts, test/host/access.test.ts). A transfer of leadership to a
 * replica that could not campaign was tried, and is now refused at once
 * (test/http/cluster-and-log.test.ts, test/etcd/cluster.test.ts). `synod access add` and `renew`
 * changed a token although they could not write `--output` (test/cli/access.test.ts).
 *
 * Results of 0.4.0 that need a cluster to show:
 * - Leases that expired together shared one revision (test/etcd/watch/response-size.test.ts).
 * - A range delete was refused for the size of its values (test/replica/heavy/bulk-deletes.test.ts).
 * - `Defragment` freed nothing (test/storage/engine/reclaimer.test.ts).
 * - A replica that had diverged served its own state again (test/repair/diverged.test.ts).
 * - A follower that was far behind was ready (test/replica/reads/read-readiness.test.ts).
 * - A lock was released without aborting its signal, and `observe` showed a key that no holder of the
 *   lock stood behind (test/client/locks.test.ts).
 * - `synod/paxos` ignored what it did not understand (test/embed/paxos.test.ts).
 * - A certificate outlasted its date and its CA (test/certificates/tls-server.test.ts). On the etcd
 *   port, one of no user got "user name is empty" (test/processes/client-certificates.test.ts).
 * - Any user listed all leases, any user could get a password, and the same password or a wider rule
 *   ended calls (test/etcd/heavy/user-service.test.ts).
 * - gRPC-Web was applied (test/etcd/listener/metadata.test.ts).
 * - `synod health` passed over two clusters (test/processes/embed.test.ts) and over a replica that was
 *   not ready, and `init --renew` served removed machines (test/processes/command-init.test.ts).
 * - `synod backup` refused a folder, and `--every` kept running when it was too old for its cluster
 *   (test/processes/archive.test.ts). `synod history` had no time (test/processes/undo.test.ts).
 *
 * Results of 0.5.0:
 * - etcd watches got progress notifications that they had not asked for
 *   (test/etcd/watch/watch-stream.test.ts).
 * - A key of 1,025 bytes was too long even to read (test/cluster/long-keys.test.ts).
 * - A replica that could not serve took gRPC calls (test/etcd/listener/grpc-gate.test.ts), kept
 *   watches with `require-leader` (test/http/outage.test.ts), and passed `synod health` and
 *   `etcdctl endpoint health --cluster` (test/cluster/sick-replica/synod.test.ts).
 * - A removed replica kept its clients' connections (test/http/removed-replica.test.ts), and failed
 *   gRPC calls that are now resent (test/etcd/listener/grpc-gate.test.ts).
 * - A burst was refused instead of queued (test/api/admission/request-queues.test.ts).
 * - A state that came into doubt was still sent as a backup (test/replica/state/backup.test.ts).
 * - A replica that had diverged kept its watches open (test/cluster/copied-directory.test.ts).
 * - `--keep` and `--retain` deleted good backups, `--to TIME` restored the wrong moment, and a folder
 *   with several clusters was a source (test/harness/simulator/tests/backups.test.ts).
 * - An archive won over a newer backup beside it, and could be begun with recipients that nobody can
 *   decrypt for (test/processes/archive-replay.test.ts).
 * - `undo` and `rollback` changed leased keys and parts of transactions (test/cli/undo-model.test.ts),
 *   and said "ok" after skipping keys (test/cli/undo-failures.test.ts).
 * - An ambiguous time was resolved silently (test/cli/prefix-history.test.ts,
 *   test/cli/moment-argument.test.ts).
 * - An interrupted restore left its files (test/processes/restore.test.ts). A restored cluster, or a
 *   backup from the future, was not overdue (test/config/alerts.test.ts).
 * - An S3 quota, a 501 and an invalid proxy had other statuses (test/backup/s3-providers.test.ts).
 * - `putJson` wrote bytes as an object, and values such as a `RegExp` or an invalid `Date` as `{}` or
 *   `null` (test/client/arguments.test.ts).
 * - A JSON body with a byte order mark was refused (test/http/strict-json.test.ts).
 * - In Bun and Deno, a write was sent twice or wrongly reported as not applied, if its connection broke
 *   (test/package/client-runtimes.test.ts).
 * - `synod access` changed a token although it could not write `--output` (test/cli/access.test.ts).
 * - `synod watch` passed on an inherited `SYNOD_VALUE` (test/processes/command.test.ts).
 * - Clock and disk faults reported success without taking effect (test/dev/shim/preload.test.ts).
 *
 * Results of 0.6.0 in a cluster:
 * - A joining replica was ready (test/host/joining-readiness.test.ts).
 * - A transfer was tried although no election could succeed
 *   (test/replica/membership/election-check.test.ts).
 * - A rejoin changed the quorum sizes, and a promotion could lower that of phase 1
 *   (test/replica/membership/rejoin-settings.test.ts).
 * - `synod status` reported an outage if only elections were impossible, `leader transfer` ignored
 *   priorities, and `--json` printed no refusal (test/commands/declared-members.test.ts).
 * - A recorded request between replicas was carried out again (test/transport/replay-guard.test.ts).
 *
 * Results of 0.6.0 for teams and clients:
 * - A quota with one limit was refused, a 403 named no right, and expired tokens blocked new ones
 *   (test/http/access/teams.test.ts).
 * - Any backup cleared the alarm of a dead schedule (test/processes/archive.test.ts).
 * - A watch with `Prefer: progress` went on after its rights had widened, and one with `initial` kept
 *   keys that it could no longer read (test/client/changing-access.test.ts).
 * - `update` wrote a lost registered key without a lease (test/client/registration.test.ts), and a
 *   typed one rounded large numbers (test/client/json-store.test.ts).
 * - Replicas of different clusters had the same instance id (test/processes/tracing.test.ts).
 * - `/v1/log` showed a backup's report as `firstRevision` (test/processes/archive.test.ts).
 *
 * Results of 0.6.0 in repairs:
 * - `recover` and restores kept records that contradicted each other, and revoked rights
 *   (test/recovery/damaged-records.test.ts). `verify --replay` passed such a state
 *   (test/processes/unsound-state.test.ts).
 * - `recover` mixed the histories of a fork (test/recovery/surviving-directory.test.ts).
 * - `undo` and `rollback` brought released etcd locks back, and stopped at a full quota
 *   (test/cli/undo-features.test.ts).
 *
 * Results of 0.6.0 on the etcd port:
 * - A graceful stop failed a running `RangeStream` or `Snapshot` (test/etcd/heavy/go-client.test.ts).
 * - Half-closed streams without a watch used up the limit of streams (test/etcd/stream-consumers.test.ts).
 *
 * Results of 0.7.0:
 * - A member that could not vote was promoted, and a dry run passed what the change would refuse
 *   (test/replica/membership/roll-calls.test.ts).
 * - A serializable read called a revision under way "future" (test/processes/early-events.test.ts).
 * - A member's `lag` counted the slots since its last report (test/replica/replica.test.ts).
 * - After `import --from-etcd`, revisions went back. Where raising them costs others their history, a
 *   script now needs `--yes` or `--keep-revision` (test/compatibility/import-etcd.test.ts).
 * - A restore gave revisions that Lua cannot print (test/processes/restore.test.ts).
 * - A starting replica exported 0 as its revision, and probes and crashed peers were counted as
 *   failures (test/http/metrics.test.ts, test/transport/peer-server.test.ts).
 * - `import` rewrote unchanged keys, and took keys from their leases
 *   (test/processes/command-config.test.ts).
 * - Renewing a lease or a lock made a revision (test/replica/state/renewals.test.ts).
 * - Streams and plain text named no charset (test/http).
 * - `systemctl restart` returned before the replica served (test/package/package-servers.test.ts).
 * - A leader of `synod/paxos` waited forever for votes on trimmed slots (test/embed/paxos.test.ts).
 */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { readCommandLine } from '../../src/process/command-line/word-reader.ts';
import { ImportFile } from '../../src/cli/keys/import-file.ts';
import { buildProgram } from '../../src/cli/program.ts';
import { FIRST_LEVEL, NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { firstVersionOf } from '../../src/replica/membership/level-versions.ts';
import { firstRevision } from '../../src/storage/directory/unused-numbers.ts';
import type { MembershipOutcome } from '../../src/transport/membership-request.ts';
import { ADMIN_TOKEN, bytes, servePort } from '../etcd/served-port.ts';
import { addToken, bearer, creationOf, turnOn } from '../http/access/tokens.ts';
import { type HttpFixture, startHttp } from '../http/http-fixture.ts';
import { JsonCalls } from '../http/json-calls.ts';
import { call, sendRaw } from '../http/raw-client.ts';
import { MemoryReplica } from '../http/memory-replica.ts';
import { CalmWorld, Pending } from '../replica/calm-world.ts';

let http: HttpFixture;

beforeAll(async () => {
  http = await startHttp();
});
afterAll(() => http.server.close());

const lists = (length: number) => Array.from({ length }, () => ({ op: 'list' }));

/** The statuses before and after the upgrade is finished. */
async function statusesOf(...request: Parameters<JsonCalls['ask']>): Promise<readonly number[]> {
  const statuses: number[] = [];
  for (const level of [FIRST_LEVEL, NEWEST_LEVEL]) {
    http.replica.level = level;
    statuses.push((await new JsonCalls(http).ask(...request)).status);
  }
  return statuses;
}

const withLists = (first: number, second: number) =>
  statusesOf('POST', '/v1/txn', { then: lists(first), else: lists(second) });

test('`transactionRanges` was 16 in both branches together, and is 256 in the longer one', async () => {
  expect(await new JsonCalls(http).get('/v1/limits')).toMatchObject({ transactionRanges: 256 });
  expect(await withLists(8, 8)).toEqual([200, 200]);
  expect(await withLists(8, 9)).toEqual([409, 200]);
  expect(await withLists(256, 256)).toEqual([409, 200]);
  expect(await withLists(257, 0)).toEqual([413, 413]);
});

test('a lease with an `id` was a 400', async () => {
  expect(await statusesOf('POST', '/v1/leases', { ttl: '1s', id: '7' })).toEqual([409, 201]);
});

test.each(['start=a&end=b', 'prefix=a&prev'])('DELETE /v1/kv?%s was a 400', async (query) => {
  expect(await statusesOf('DELETE', `/v1/kv?${query}`)).toEqual([409, 200]);
});

test('etcd port: a token without a right to any key could use a range without keys', async () => {
  const { ask, createToken } = await servePort({ isGuarded: true });
  await createToken({ name: 'none', rules: [] });
  const request = { key: bytes('b'), range_end: bytes('a') };
  for (const name of ['Range', 'DeleteRange'] as const) {
    await expect(ask(name, request, { token: 'secret-none' })).rejects.toThrow('permission denied');
  }
});

test('etcd port: a call that needs no token could have 1.5 MiB', async () => {
  const { ask } = await servePort({ isGuarded: true });
  await expect(ask('Authenticate', { password: 'x'.repeat(20_000) })).rejects.toThrow('too large');
});

test('etcd port: a lease id beyond 2^53 was an invalid argument, and the version was 3.5.21', async () => {
  const { ask } = await servePort();
  await expect(ask('LeaseRevoke', { ID: 2 ** 60 })).rejects.toThrow('lease not found');
  expect((await ask('Status', {})).version).toBe('3.5.30');
});

test('etcd port: `RangeStream` sent its revision, `count` and `more` after the last keys', async () => {
  const { all, put } = await servePort();
  await put('a');
  const { header } = await put('b');
  expect(
    await all('RangeStream', { key: bytes('a'), range_end: bytes('c'), limit: 1 }),
  ).toMatchObject([
    { range_response: { header, kvs: [{ key: bytes('a') }], count: 2, more: true } },
  ]);
});

test('etcd port: the admin could not authenticate while access control was off', async () => {
  const { ask, write } = await servePort({ isGuarded: true });
  await write({ type: 'accessSwitch', isOn: false });
  expect(await ask('Authenticate', { name: 'admin', password: ADMIN_TOKEN })).toMatchObject({
    token: ADMIN_TOKEN,
  });
});

test('a replica without a leader refused at once, and now does so only if the client prefers it', async () => {
  const write = vi.spyOn(http.replica, 'write');
  for (const headers of [{}, { Prefer: 'wait=1, require-leader' }]) {
    const calls = new JsonCalls(http, headers);
    await calls.put(['a', '1']);
    await calls.get('/v1/kv/a?meta');
  }
  const reads = http.replica.readOptions.slice(-2);
  expect(write.mock.calls.map(([, options]) => options.requiresLeader)).toEqual([false, true]);
  expect(reads.map((options) => options.requiresLeader)).toEqual([false, true]);
  write.mockRestore();
});

test('a watch that requires a leader stayed open at a replica that cannot serve', async () => {
  const headers = { Prefer: 'require-leader' };
  const watch = () => fetch(`http://127.0.0.1:${http.port}/v1/watch?key=a`, { headers });
  const open = await watch();
  http.replica.ready = false;
  await open.text();
  const { status } = await watch();
  http.replica.ready = true;
  expect([open.status, status]).toEqual([200, 503]);
});

test('a write whose own replica stopped was a `leader_lost` or `stepped_down`', async () => {
  http.replica.plannedWrites.push({ type: 'unknown', reason: 'interrupted' });
  const response = await new JsonCalls(http).ask('DELETE', '/v1/kv/a');
  expect(response).toMatchObject({ status: 504, code: 'interrupted', outcome: 'unknown' });
});

test('after a restore, revisions began 1,000,000,000 higher, and lease ids where they were', () => {
  // test/processes/released-data.test.ts restores the backups of the releases.
  expect(firstRevision({ revision: 7, level: 7 }, Date.UTC(2027, 0, 1)).revision).toBe(
    220_924_800_000_000,
  );
});

test.each(['lease revoke 1 2', 'put k v --ttl 1s --ttl 2s', 'put k -Vx7q', 'put k -h'])(
  'synod %s ignored a word and ended with 0',
  (line) => {
    const program = buildProgram();
    // Its commands share these settings.
    Object.assign(program.configureOutput(), {
      writeOut: vi.fn<() => void>(),
      writeErr: vi.fn<() => void>(),
    });
    expect(() => readCommandLine(program, line.split(' '))).toThrow(
      /ignored|twice|unknown|nothing/,
    );
  },
);

test('synod import dropped a field that it did not know', async () => {
  const keys = new ImportFile().keys([Buffer.from('{"key":"a","value":"1","note":"b"}')]);
  await expect(keys.next()).rejects.toThrow('line 1: unknown field "note"');
});

test('etcd port: any service was SERVING, and a stream under overload got `ResourceExhausted`', async () => {
  // test/etcd/heavy/go-client.test.ts has all codes.
  const port = await servePort({ limits: { heldBodyBytes: 100 } });
  await expect(port.ask('Check', { service: 'x' })).rejects.toThrow('5 unknown service');
  expect((await port.post('/v3/watch', ' '.repeat(200))).status).toBe(503);
});

test('a replica that had not read its tokens yet called each of them invalid', async () => {
  const replica = await MemoryReplica.open();
  vi.spyOn(replica.access(), 'isOn', 'get').mockReturnValue(true);
  const starting = await startHttp({}, { replica });
  const watch = (headers = {}) => new JsonCalls(starting, headers).get('/v1/watch?prefix=');
  expect(await watch({ Authorization: 'Bearer any' })).toMatchObject({ code: 'not_ready' });
  expect(await watch()).toMatchObject({ status: 401 });
  await starting.server.close();
});

test('the examples of /docs and /openapi.json named 127.0.0.1:7600 wherever they were served', async () => {
  for (const path of ['/docs', '/openapi.json']) {
    expect(await (await fetch(`${http.url}${path}`)).text()).toContain(`${http.url}/v1/kv/`);
  }
});

test('a browser was served under any name', async () => {
  const head = 'GET /v1/kv HTTP/1.1\r\nHost: page.example\r\n';
  expect((await sendRaw(http.port, `${head}Accept-Language: en\r\n\r\n`)).status).toBe(421);
  expect((await sendRaw(http.port, `${head}\r\n`)).status).toBe(200);
});

test('`idempotencyKey` in the log began with the name of the token, for every reader', async () => {
  const { port, replica, server } = await startHttp();
  await addToken(replica, 'app', [
    { allow: 'write', keys: '' },
    { allow: 'read', cluster: true },
  ]);
  await turnOn(replica);
  const headers = bearer('app');
  await call(port, 'PUT', '/v1/kv/a', {
    body: '',
    headers: { ...headers, 'Idempotency-Key': 'k' },
  });
  const { body } = await call(port, 'GET', '/v1/log', { headers });
  await server.close();
  expect(body).toContain('"idempotencyKey":"k"');
});

test('a new token got a 401 from a replica that had not applied it yet', async () => {
  const { port, replica, server } = await startHttp();
  await turnOn(replica);
  replica.unapplied.push(creationOf('app', [{ allow: 'read', keys: '' }]));
  const { status } = await call(port, 'GET', '/v1/kv', { headers: bearer('app') });
  await server.close();
  expect(status).toBe(200);
});

test('`/v1/locks` without a name got a 404, and so did a browser at `/`', async () => {
  expect((await call(http.port, 'GET', '/v1/locks')).status).toBe(200);
  expect((await call(http.port, 'POST', '/v1/locks')).status).toBe(405);
  expect((await call(http.port, 'GET', '/', { headers: { Accept: 'text/html' } })).status).toBe(
    302,
  );
  expect((await call(http.port, 'GET', '/')).status).toBe(404);
});

test('an upgrade could be finished just after a replica had died', () => {
  const world = new CalmWorld(3, {}, 0, '0.3.0').start();
  for (const replica of world.replicas) {
    replica.crash();
    replica.version = firstVersionOf(NEWEST_LEVEL);
    replica.start();
  }
  world.runMs(5_000);
  world.replica(world.followers[0] ?? 0).crash();
  const finished = new Pending<MembershipOutcome>();
  const order = { type: 'level', level: NEWEST_LEVEL } as const;
  world.host(world.leader).changeMembership(order, false, (outcome) => finished.settle(outcome));
  expect(world.answered(finished)).toMatchObject([
    { type: 'refused', reason: expect.stringContaining('does not answer') },
  ]);
});
