import { expect, test } from 'vitest';

import { type RequestSpec, requestsOf } from '../../../scripts/bench/requests.ts';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';

const SPEC = { host: 'h', keys: 1_000, keyShape: 'short', valueBytes: 300 } as const;

function drawn(spec: Pick<RequestSpec, 'api' | 'operation'> & Partial<RequestSpec>, count = 1) {
  const next = requestsOf({ ...SPEC, ...spec });
  return Array.from({ length: count }, () => next().toString('latin1'));
}

function keysIn(request = ''): readonly string[] {
  return request.match(/k\d{11}/g) ?? [];
}

test('a put over gRPC is a PutRequest with a key of the store and a new value', () => {
  const puts = drawn({ api: 'grpc', operation: 'put', keys: 1 }, 2);
  for (const put of puts) {
    expect([put.slice(0, 17), put.length]).toEqual(['\n\fk00000000000\u0012\u00AC\u0002', 317]);
  }
  expect(puts[0]).not.toBe(puts[1]);
});

test.each(['grpc', 'v1'] as const)('a transaction over %s has 100 keys, in no order', (api) => {
  const keys = keysIn(drawn({ api, operation: 'transaction' })[0]);
  expect(new Set(keys).size).toBe(100);
  expect(keys).not.toEqual(keys.toSorted());
});

test('a guarded transaction puts a key if its mod revision is greater than 0', () => {
  const [request = ''] = drawn({ api: 'grpc', operation: 'guarded' });
  const key = Buffer.from(keysIn(request)[0] ?? '');
  expect(binaryCodecOf('TxnRequest').decode(Buffer.from(request, 'latin1'))).toMatchObject({
    compare: [{ key, result: 1, target: 2, mod_revision: 0 }],
    success: [{ request_put: { key } }],
  });
});

test('a fill puts every key, and no other', () => {
  const keys = drawn({ api: 'grpc', operation: 'fill', keys: 250 }, 3).flatMap(keysIn);
  expect([new Set(keys).size, keys.toSorted().at(-1)]).toEqual([250, 'k00000000249']);
});

test('every API names the same long key', () => {
  const spec = { operation: 'get', keys: 1, keyShape: 'datascale' } as const;
  const key = `/etcdctl-check-datascale/000000000${'\0'.repeat(503)}`;
  expect(drawn({ ...spec, api: 'grpc' })).toEqual([`\n\u0099\u0004${key}`]);
  expect(drawn({ ...spec, api: 'v1' })[0]).toContain(`GET /v1/kv/${encodeURIComponent(key)} `);
  expect(drawn({ ...spec, api: 'json' })[0]).toContain(`{"key":"${btoa(key)}"}`);
});

test.each(['v1', 'json'] as const)('a body over %s is JSON of the announced length', (api) => {
  const [head, body = ''] = drawn({ api, operation: 'transaction' })[0]?.split('\r\n\r\n') ?? [];
  expect(head).toContain(`Content-Length: ${body.length}`);
  expect(Object.values(JSON.parse(body))[0]).toHaveLength(100);
});
