/** Deletes all keys of a store with one request. */
import { z } from 'zod';

import { GrpcWire } from '../../test/harness/etcd-wire/grpc-wire.ts';
import { endOfPrefix, toBytes } from '../../test/harness/etcd-wire/wire.ts';
import type { LoadResult, LoadSpec } from './load.ts';
import { prefixOf } from './requests.ts';

const LIMIT_MS = 120_000;
const MS_PER_S = 1_000;
const responseSchema = z.object({ deleted: z.coerce.number() });

/** Each key counts as a request. Throws unless the response says that all were deleted. */
export async function deleteAll(spec: Omit<LoadSpec, 'operation'>): Promise<LoadResult> {
  const { api, keys, keyShape, url } = spec;
  const startedMs = performance.now();
  const response = await (api === 'v1' ? overV1 : overGrpc)(url, prefixOf(keyShape));
  const ms = performance.now() - startedMs;
  if (responseSchema.safeParse(response).data?.deleted !== keys) {
    throw new Error(`${keys} keys were to be deleted, but ${url} says ${JSON.stringify(response)}`);
  }
  return { requests: keys, perSecond: (keys * MS_PER_S) / ms, p50Ms: ms, p99Ms: ms, failures: 0 };
}

async function overV1(url: string, prefix: string): Promise<unknown> {
  const request = { method: 'DELETE', signal: AbortSignal.timeout(LIMIT_MS) };
  return (await fetch(`${url}/v1/kv?prefix=${encodeURIComponent(prefix)}`, request)).json();
}

async function overGrpc(url: string, prefix: string): Promise<unknown> {
  const wire = new GrpcWire(url);
  const message = { key: toBytes(prefix), range_end: endOfPrefix(prefix) };
  const signal = AbortSignal.timeout(LIMIT_MS);
  let last: unknown;
  for await (const one of wire.exchange({ rpc: 'deleteRange', message, signal })) last = one;
  await wire.close();
  return last;
}
