/**
 * Clients that use leases. Each gets a lease, attaches keys, keeps the lease alive, and checks that
 * the keys exist. Then it revokes the lease, or stays silent until the lease must have expired.
 */
import { z } from 'zod';
import { WrongResponse, type HttpResponse, type Outcome } from '../client.ts';
import { leaseSeconds } from '../etcd/requests.ts';
import { endingOfRead, endingOfWrite, JSON_BODY, jsonOf, kvPath, TEXT_BODY } from './responses.ts';
import { shareOf, type Pace } from './pace.ts';
import type { Worker } from './worker.ts';

/**
 * Only a few steps of a client at the usual pace. So most leases need renewals, and many expire
 * while they are checked.
 */
const MIN_TTL_MS = 300;
const MAX_TTL_MS = 1_000;
/** The leases of the etcd port are longer, and so are the pauses: up to this part of the TTL. */
const PORT_PAUSE = 0.3;
const MS_PER_S = 1_000;
const MAX_KEYS = 3;
const MAX_STEPS = 12;
const KEEPALIVES = 0.4;
const REVOKES = 0.5;
/** How long a client is silent, as a multiple of the TTL. */
const SILENCE = 1.3;

interface Lease {
  /** The name in the history. */
  readonly name: string;
  readonly path: string;
  readonly ttlMs: number;
  /** Keys that were certainly attached to the lease. */
  readonly keys: string[];
}

const leaseSchema = z.looseObject({ id: z.string() });

/** Uses one lease from its grant to its end. `name` is its unique name in the history. */
export async function useLease(worker: Worker, name: string, pace: Pace): Promise<void> {
  const { context } = worker;
  const { random } = context;
  const lease = await grant(worker, name, pace);
  if (lease === undefined) return;
  const keys = random.between(1, MAX_KEYS);
  for (let number = 0; number < keys && !worker.isOver; number++) {
    await attach(worker, lease, `${name}/${number}`);
  }
  for (let steps = random.between(0, MAX_STEPS); steps > 0; steps--) {
    if (worker.via === undefined) await worker.pause();
    else await context.pause(random.next() * PORT_PAUSE * lease.ttlMs);
    if (worker.isOver) return;
    if (!random.chance(KEEPALIVES)) await look(worker, lease);
    else if ((await keepAlive(worker, lease)).type === 'refused') return look(worker, lease);
  }
  if (random.chance(REVOKES)) await revoke(worker, lease);
  else await context.pause(lease.ttlMs * SILENCE);
  if (!worker.isOver) await look(worker, lease);
  if (!worker.isOver) await keepAlive(worker, lease);
}

async function grant(worker: Worker, name: string, pace: Pace): Promise<Lease | undefined> {
  const usualMs = worker.context.random.between(MIN_TTL_MS, MAX_TTL_MS);
  const wantedMs = Math.round(usualMs / shareOf(pace));
  const ttlMs = worker.via === undefined ? wantedMs : leaseSeconds(wantedMs) * MS_PER_S;
  const body = JSON.stringify({ ttl: `${ttlMs}ms` });
  const request = { method: 'POST', path: '/v1/leases', headers: JSON_BODY, body } as const;
  const call = { f: 'grant', key: name, value: { ttlMs } };
  const outcome = await worker.call(call, request, endingOfWrite);
  if (outcome.type !== 'ok') return undefined;
  return { name, path: `/v1/leases/${idOf(outcome)}`, ttlMs, keys: [] };
}

async function attach(worker: Worker, { name, path, keys }: Lease, key: string): Promise<void> {
  const id = path.slice(path.lastIndexOf('/') + 1);
  const request = { method: 'PUT', path: kvPath(key, `lease=${id}`), headers: TEXT_BODY } as const;
  const call = { f: 'attach', key: name, value: key };
  const outcome = await worker.call(call, { ...request, body: name }, endingOfWrite);
  if (outcome.type === 'ok') keys.push(key);
}

/** Checks whether one of its keys exists. */
async function look(worker: Worker, { name, keys }: Lease): Promise<void> {
  if (keys.length === 0) return;
  const key = worker.context.random.pick(keys);
  const request = { method: 'GET', path: kvPath(key) } as const;
  await worker.call({ f: 'present', key: name, value: key }, request, (outcome) => {
    const ending = endingOfRead(outcome, ({ body }) => body);
    return ending.type === 'ok' ? { type: 'ok', value: ending.value !== null } : ending;
  });
}

function keepAlive(worker: Worker, { name, path }: Lease): Promise<Outcome> {
  const request = { method: 'POST', path: `${path}/keepalive` } as const;
  return worker.call({ f: 'keepalive', key: name, value: null }, request, endingOfWrite);
}

function revoke(worker: Worker, { name, path }: Lease): Promise<Outcome> {
  const request = { method: 'DELETE', path } as const;
  return worker.call({ f: 'revoke', key: name, value: null }, request, endingOfWrite);
}

function idOf({ body }: HttpResponse): string {
  const lease = leaseSchema.safeParse(jsonOf(body));
  if (!lease.success) throw new WrongResponse(`the response does not contain a lease: ${body}`);
  return lease.data.id;
}
