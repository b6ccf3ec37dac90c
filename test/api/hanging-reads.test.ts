/** Both ports of a replica on the engine, while its disk answers no read. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { MemoryFiles } from '../harness/memory-storage/memory-files.ts';
import { RecordCache } from '../../src/storage/engine/record-cache.ts';
import { bytes, servePort, text } from '../etcd/served-port.ts';
import { startHttp } from '../http/http-fixture.ts';
import { until } from '../support/until.ts';

/** The time of the simulated cluster runs fast. */
const LIMITS = { requestMs: 3_600_000 };
const LEASE = 7;
const LIFETIME = { type: 'lease', lease: LEASE } as const;

/** Reads that do not block wait for `resume`. */
function hangReads() {
  const held: (() => void)[] = [];
  const blocking = vi.spyOn(MemoryFiles.prototype, 'readNow');
  const waiting = vi.spyOn(MemoryFiles.prototype, 'read');
  waiting.mockImplementation(function (this: MemoryFiles, ...read) {
    held.push(() => this.read(...read));
  });
  onTestFinished(() => void vi.restoreAllMocks());
  const resume = (): void => {
    waiting.mockRestore();
    for (const read of held.splice(0)) read();
  };
  return { blocking, held, resume };
}

async function coldReplica() {
  const port = await servePort({ limits: LIMITS });
  const replica = port.cluster.host(port.id);
  const http = await startHttp(LIMITS, { replica });
  onTestFinished(() => http.server.close());
  // As if everything had left the cache since.
  const caching = vi.spyOn(RecordCache.prototype, 'add').mockReturnValue();
  // A put over a value that is as short as a boolean reads its type.
  const put = {
    type: 'put',
    value: bytes('the old value'),
    contentType: 'text/plain',
    prev: false,
  } as const;
  await port.write({ type: 'leaseGrant', ttlMs: 3_600_000, lease: LEASE });
  await port.write({ ...put, key: 'leased', lifetime: LIFETIME });
  await port.write({ ...put, key: 'key' });
  const acquire = {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: '{"ttl":"1h"}',
  };
  expect((await fetch(`${http.url}/v1/locks/lock`, acquire)).ok).toBe(true);
  const get = async (path: string) => (await fetch(`${http.url}/v1/${path}`)).text();
  // Afterwards this follower has applied all writes.
  await get('kv/absent');
  await until(() => replica.store?.flushedRevision === replica.revision);
  caching.mockRestore();
  return { ...port, replica, get };
}

type Cold = Awaited<ReturnType<typeof coldReplica>>;

const RANGE = { key: bytes('key') };
const READS: Readonly<Record<string, readonly [(at: Cold) => Promise<unknown>, RegExp]>> = {
  'a get': [({ get }) => get('kv/key'), /old/],
  'a local get': [({ get }) => get('kv/key?consistency=local'), /old/],
  'a key with its lease': [({ get }) => get('kv/leased?meta'), /"ttl":"[1-9]/],
  'a list with leases': [({ get }) => get('kv?prefix=leased'), /"ttl":"[1-9]/],
  'a history with leases': [({ get }) => get('history/leased'), /"ttl":"[1-9]/],
  'a lease': [({ get }) => get(`leases/${LEASE}`), /"keys":\["leased"\]/],
  'a lock': [({ get }) => get('locks/lock'), /"fence"/],
  Range: [async ({ ask }) => text((await ask('Range', RANGE)).kvs[0]?.value), /old/],
  'a Txn that reads': [
    async ({ ask }) => {
      const { responses } = await ask('Txn', { success: [{ request_range: RANGE }] });
      return text(responses[0]?.response_range?.kvs[0]?.value);
    },
    /old/,
  ],
  LeaseTimeToLive: [
    async ({ ask }) => (await ask('LeaseTimeToLive', { ID: LEASE })).grantedTTL,
    /^3600$/,
  ],
};

test('no read blocks the replica, which goes on taking writes', async () => {
  const cold = await coldReplica();
  const disk = hangReads();
  const ended: string[] = [];
  const reads = Object.entries(READS).map(async ([name, [read, expected]]) => {
    const result = String(await read(cold));
    ended.push(name);
    return expected.test(result) ? [] : [`${name}: ${result}`];
  });
  await until(() => cold.replica.replica?.waiting.reads === 7 && disk.held.length >= 4);
  const { header } = await cold.put('other', 'new');
  await until(() => cold.replica.revision === header?.revision);
  expect(ended).toEqual([]);
  disk.resume();
  expect((await Promise.all(reads)).flat()).toEqual([]);
  expect(disk.blocking).not.toHaveBeenCalled();
});

test('a get that has waited shows the item of the revision that it names', async () => {
  const cold = await coldReplica();
  const disk = hangReads();
  const range = cold.ask('Range', RANGE);
  await until(() => cold.replica.replica?.waiting.reads === 1 && disk.held.length > 0);
  const written = await cold.put('key', 'v2');
  await until(() => cold.replica.revision === written.header?.revision);
  disk.resume();
  const { header, kvs } = await range;
  expect([header?.revision, text(kvs[0]?.value)]).toEqual([written.header?.revision, 'v2']);
});

test('a get ends at its deadline', async () => {
  const cold = await coldReplica();
  hangReads();
  expect(await cold.get('kv/key?timeout=500ms')).toContain('"code":"deadline"');
});
