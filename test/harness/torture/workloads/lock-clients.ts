/**
 * Clients that use locks. Each acquires a lock, perhaps after waiting in the queue, writes with its
 * fence, and renews the lock. Then it releases the lock; or it stays silent until the lock must
 * have expired, and writes with the old fence.
 */
import { z } from 'zod';
import { WrongResponse, type HttpResponse, type Outcome, type Request } from '../client.ts';
import { endingOfWrite, JSON_BODY, jsonOf, kvPath, TEXT_BODY } from './responses.ts';
import { useLibraryLock } from './library-locks.ts';
import { drawPlace, type Pace } from './pace.ts';
import { usePortLock } from './port-locks.ts';
import type { Worker } from './worker.ts';

const LOCKS = 4;
const MIN_TTL_MS = 1_000;
const MAX_TTL_MS = 3_000;
const WAITS = 0.75;
const MAX_WAIT_MS = 2_000;
/** How long the response to an acquisition may take, in addition to its wait. */
const RESPONSE_MS = 3_000;
const MAX_STEPS = 5;
const RENEWALS = 0.3;
const RELEASES = 0.7;
const SILENCES = 0.5;
/** How long a client is silent, as a multiple of the TTL. */
const SILENCE = 1.3;

interface Held {
  readonly name: string;
  readonly fence: number;
  readonly ttlMs: number;
}

const heldSchema = z.looseObject({ fence: z.number() });

/** The names of all locks. */
export function lockNames(workload: string): readonly string[] {
  return Array.from({ length: LOCKS }, (_, place) => `${workload}/lock-${place}`);
}

/** Uses a lock from its acquisition to its end. */
export async function useLock(worker: Worker, name: string, pace: Pace): Promise<void> {
  const { context } = worker;
  const { random } = context;
  const place = drawPlace(random, LOCKS, pace);
  const { via } = worker;
  if (via !== undefined) {
    // Its keys are on leases, so they have the prefix of the keys that must be gone in the end.
    const names = { name: `${name}/lease-lock-${place}`, valueKey: `${name}/fenced-${place}` };
    return usePortLock(worker, { ...names, via });
  }
  const lock = `${name}/lock-${place}`;
  if (worker.library !== undefined) return useLibraryLock(worker, worker.library, lock);
  const held = await acquire(worker, lock);
  if (held === undefined) return;
  for (let steps = random.between(0, MAX_STEPS); steps > 0; steps--) {
    await worker.pause();
    if (worker.isOver) return;
    const outcome = await step(worker, held);
    if (outcome.type === 'refused') return;
  }
  await worker.pause();
  if (worker.isOver) return;
  if (random.chance(RELEASES)) {
    await call(worker, 'release', held, { method: 'DELETE', path: lockPath(held.name) });
  } else if (random.chance(SILENCES)) {
    await context.pause(held.ttlMs * SILENCE);
    if (!worker.isOver) await write(worker, held);
  }
}

async function acquire(worker: Worker, name: string): Promise<Held | undefined> {
  const { random } = worker.context;
  const ttlMs = random.between(MIN_TTL_MS, MAX_TTL_MS);
  const waitMs = random.chance(WAITS) ? random.between(1, MAX_WAIT_MS) : 0;
  const wait = waitMs === 0 ? {} : { wait: `${waitMs}ms` };
  const body = JSON.stringify({ ttl: `${ttlMs}ms`, ...wait });
  const call = { f: 'acquire', key: name, value: { ttlMs, waitMs } };
  const limitMs = waitMs + RESPONSE_MS;
  const request = {
    method: 'POST',
    headers: JSON_BODY,
    body,
    limitMs,
    path: lockPath(name),
  } as const;
  const outcome = await worker.call(call, request, (got) =>
    got.type === 'ok' ? { type: 'ok', value: { fence: fenceOf(got) } } : endingOfWrite(got),
  );
  return outcome.type === 'ok' ? { name, fence: fenceOf(outcome), ttlMs } : undefined;
}

function step(worker: Worker, held: Held): Promise<Outcome> {
  if (!worker.context.random.chance(RENEWALS)) return write(worker, held);
  const request = { method: 'POST', path: `${lockPath(held.name)}/keepalive` } as const;
  return call(worker, 'renew', held, request);
}

function write(worker: Worker, held: Held): Promise<Outcome> {
  const path = kvPath(`${held.name}/value`);
  const body = String(held.fence);
  return call(worker, 'write', held, { method: 'PUT', path, headers: TEXT_BODY, body });
}

/** Sends a request with the fence of the lock. */
function call(worker: Worker, f: string, held: Held, request: Request): Promise<Outcome> {
  const { name, fence } = held;
  const headers = { ...request.headers, fence: `${encodeURIComponent(name)}=${fence}` };
  const what = { f, key: name, value: { fence } };
  return worker.call(what, { ...request, headers }, endingOfWrite);
}

function fenceOf({ body }: HttpResponse): number {
  const held = heldSchema.safeParse(jsonOf(body));
  if (!held.success) throw new WrongResponse(`the response does not contain a fence: ${body}`);
  return held.data.fence;
}

function lockPath(name: string): string {
  return `/v1/locks/${encodeURIComponent(name)}`;
}
