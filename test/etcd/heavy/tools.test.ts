/** What the tools around etcd use: snapshots, probes, metrics, streamed ranges and its lease ids. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { WideId } from '../../../src/etcd/protocol/wide-id.ts';
import { checkBackup } from '../../../src/recovery/backup-streams.ts';
import { ADMIN_TOKEN, bytes, servePort } from '../served-port.ts';

async function* streamOf(file: Buffer): AsyncGenerator<Buffer, void> {
  for (let at = 0; at < file.length; at += 100) yield file.subarray(at, at + 100);
}

const of = (method: string): string =>
  `grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="${method}"`;

test('a snapshot has the trailer that etcdctl checks, and is a backup', async () => {
  const { all, ask, audited, createToken, untilMetric, capacity } = await servePort({
    isGuarded: true,
  });
  const admin = { token: ADMIN_TOKEN };
  await createToken({ name: 'app', rules: [{ allow: 'write', keys: '' }] });
  for (const key of ['a', 'b'])
    await ask('Put', { key: bytes(key), value: Buffer.alloc(1_200_000) }, admin);
  const file = Buffer.concat((await all('Snapshot', {}, admin)).map(({ blob }) => blob));
  expect(file.length % 512).toBe(32);
  expect(createHash('sha256').update(file.subarray(0, -32)).digest()).toEqual(file.subarray(-32));
  expect(await checkBackup(streamOf(file))).toMatchObject({ keys: 2 });
  for (const wrong of [
    file.subarray(0, -1),
    Buffer.concat([file, bytes('\n')]),
    Buffer.concat([file.subarray(0, -1), Buffer.of(~file.readUInt8(file.length - 1))]),
  ]) {
    await expect(checkBackup(streamOf(wrong))).rejects.toThrow('damaged backup');
  }
  expect(audited.at(-1)).toMatchObject({ operation: 'etcd.Snapshot', outcome: 'done' });
  await untilMetric('streams', 0);
  expect(capacity.backups).toBe(0);
  capacity.backups = 2;
  await expect(all('Snapshot', {}, admin)).rejects.toThrow('too many backups');
  await expect(all('Snapshot', {}, { token: 'secret-app' })).rejects.toThrow('permission denied');
});

test('the messages of RangeStream add up to the response of Range', async () => {
  const { all, ask, put } = await servePort({ limits: { transactionOperations: 10_000 } });
  const success = Array.from({ length: 1500 }, (_, at) => ({
    request_put: { key: bytes(`k${at}`), value: bytes('old') },
  }));
  const revision = (await ask('Txn', { success })).header?.revision;
  await put('k1', 'new');
  const range = { key: bytes('k'), range_end: bytes('l') };
  const options = [
    {},
    { limit: 700 },
    { limit: 1500 },
    { revision },
    { keys_only: true },
    { count_only: true },
  ];
  for (const request of [
    ...options.map((more) => ({ ...range, ...more })),
    { key: bytes('k1') },
    { key: bytes('l'), range_end: bytes('k') },
  ]) {
    const parts = (await all('RangeStream', request)).map(({ range_response }) => range_response);
    const { count, header, kvs, more } = await ask('Range', request);
    expect(parts.flatMap((part) => part?.kvs)).toEqual(kvs);
    expect(parts.map((part) => part?.header && [part.header, part.count, part.more])).toEqual([
      ...parts.slice(1).fill(null),
      [header, count, more],
    ]);
  }
  expect((await all('RangeStream', range)).length).toBeGreaterThan(5);
  await expect(all('RangeStream', { ...range, sort_order: 2 })).rejects.toThrow(/^12 .*use Range/);
  await expect(all('RangeStream', { ...range, revision: 99 })).rejects.toThrow('future revision');
  await ask('Compact', { revision: (revision ?? 0) + 1 });
  await expect(all('RangeStream', { ...range, revision })).rejects.toThrow('has been compacted');
});

test.each(['7587848943239472133', '-7587848943239472133', '9007199254740993'])(
  'the lease %s is not found, and its id comes back exactly',
  async (id) => {
    const { ask, post } = await servePort();
    const ID = new WideId(BigInt(id));
    const left = await ask('LeaseTimeToLive', { ID });
    expect([String(left.ID), left.TTL]).toEqual([id, -1]);
    const { decode, encode } = binaryCodecOf('LeaseKeepAliveRequest');
    expect(String(decode(encode({ ID })).ID)).toBe(id);
    for (const body of [`{"ID":"${id}"}`, `{"ID":${id}}`]) {
      expect(await (await post('/v3/lease/keepalive', body)).text()).toContain(`"ID":"${id}"}}`);
      expect(await (await post('/v3/lease/revoke', body)).text()).toContain('lease not found');
    }
    await expect(ask('Lock', { name: bytes('a'), lease: Number(id) })).rejects.toThrow(
      'lease not found',
    );
  },
);

test('the probes tell a replica without a leader from one that is dead', async () => {
  const { isolate, url } = await servePort({ isGuarded: true });
  const probe = async (path: string): Promise<string> => {
    const response = await fetch(url + path);
    return `${response.status} ${await response.text()}`;
  };
  expect(await probe('/readyz')).toBe('200 ok\n');
  expect(await probe('/readyz?verbose&exclude=data_corruption&exclude=non_learner')).toBe(
    '200 [+]serializable_read ok\n[+]linearizable_read ok\nok\n',
  );
  isolate();
  expect(await probe('/livez?verbose')).toBe('200 [+]serializable_read ok\nok\n');
  expect(await probe('/health?serializable=true')).toBe('200 {"health":"true","reason":""}');
  expect(await probe('/readyz/serializable_read')).toBe('200 ok\n');
  expect(await probe('/health')).toMatch(/^503 /);
  expect(await probe('/readyz')).toMatch(/^503 [^]*\[-\]linearizable_read failed: RAFT NO LEADER/);
  expect(await probe('/readyz/other')).toMatch(/^404 /);
});

test("/metrics has etcd's names with their labels", async () => {
  const { ask, put, url } = await servePort();
  await put('a');
  await expect(ask('Range', {})).rejects.toThrow('key is not provided');
  const lines = (await (await fetch(`${url}/metrics`)).text()).split('\n');
  expect(lines).toEqual(
    expect.arrayContaining([
      'etcd_server_has_leader 1',
      'etcd_server_is_leader 0',
      `grpc_server_started_total{${of('Put')}} 1`,
      `grpc_server_handled_total{${of('Put')},grpc_code="OK"} 1`,
      `grpc_server_handled_total{${of('Range')},grpc_code="InvalidArgument"} 1`,
      `grpc_server_handling_seconds_bucket{${of('Put')},le="+Inf"} 1`,
      expect.stringMatching(/^etcd_network_client_grpc_received_bytes_total [1-9]/),
      expect.stringMatching(/^etcd_mvcc_db_total_size_in_bytes \d/),
      'synod_leader 0',
    ]),
  );
});
