/**
 * Clients of etcd's lock service. A holder has a key on its lease, and the create revision of that
 * key is its fence. It writes in transactions that compare the fence, and renews the lease. Then it
 * releases the lock; or it stays silent until the lease must have expired, and writes again.
 */
import { type EtcdApi, toBytes } from '../../etcd-wire/wire.ts';
import { type Failure, refusal } from '../etcd/failures.ts';
import type { PortClient } from '../etcd/port-client.ts';
import { isCreatedAt, putOp } from '../etcd/requests.ts';
import type { Ending } from '../recorder.ts';
import { endingOfWrite } from './responses.ts';
import type { Worker } from './worker.ts';

export interface PortLock {
  readonly name: string;
  /** The key that its holders write. It must not lie under the name. */
  readonly valueKey: string;
  readonly via: EtcdApi;
}

interface Held extends PortLock {
  readonly lease: string;
  readonly key: string;
  readonly fence: number;
  readonly ttlMs: number;
  /** When the last grant or renewal that succeeded began. */
  renewedUs: number;
}

type Done = { readonly type: 'ok' } | Failure;

const MIN_TTL_S = 2;
const MAX_TTL_S = 3;
const MIN_WAIT_MS = 500;
/** Longer than a lease, so that some leases end while their clients wait. */
const MAX_WAIT_MS = 3_500;
const MAX_STEPS = 5;
const RENEWALS = 0.3;
const RELEASES = 0.8;
const UNLOCKS = 0.7;
/** How long a client is silent, as a multiple of the TTL. */
const SILENCE = 1.3;
/** The part of its TTL for which a lease lives whatever the clocks do. */
const SURE_LIFE = 0.5;
const MS_PER_S = 1_000;
const US_PER_MS = 1_000;

/** Uses a lock from its acquisition to its end. */
export async function usePortLock(worker: Worker, lock: PortLock): Promise<void> {
  const { context } = worker;
  const held = await acquire(worker, lock);
  if (held === undefined) return;
  for (let steps = context.random.between(0, MAX_STEPS); steps > 0; steps--) {
    await worker.pause();
    if (worker.isOver) return;
    const step = context.random.chance(RENEWALS) ? renew : write;
    if ((await step(worker, held)).type === 'refused') return;
  }
  if (context.random.chance(RELEASES)) await release(worker, held);
  else await context.pause(held.ttlMs * SILENCE);
  if (!worker.isOver) await write(worker, held);
}

async function acquire(worker: Worker, lock: PortLock): Promise<Held | undefined> {
  const { random, recorder } = worker.context;
  const ttlMs = random.between(MIN_TTL_S, MAX_TTL_S) * MS_PER_S;
  const waitMs = random.between(MIN_WAIT_MS, MAX_WAIT_MS);
  const port = worker.portOf(lock.via);
  const end = worker.begin({ f: 'acquire', key: lock.name, value: { ttlMs, waitMs } }, port);
  const renewedUs = recorder.nowUs();
  const granted = await port.call('grant', { TTL: ttlMs / MS_PER_S });
  if (granted.type !== 'ok') {
    end({ type: 'fail', error: 'not asked for, because it got no lease' });
    return undefined;
  }
  const lease = granted.message.ID;
  const locked = await port.call('lock', { name: toBytes(lock.name), lease }, waitMs);
  const read = locked.type === 'ok' ? await port.call('range', keyOf(locked.message)) : locked;
  const [own] = read.type === 'ok' ? read.message.kvs : [];
  if (own === undefined) {
    end(await giveUp(port, lease));
    return undefined;
  }
  const fence = own.create_revision;
  end({ type: 'ok', value: { fence } });
  return { ...lock, lease, key: own.key, fence, ttlMs, renewedUs };
}

/** Without its lease, a client can no longer get the lock. */
async function giveUp(port: PortClient, lease: string): Promise<Ending> {
  const { type } = await port.call('revoke', { ID: lease });
  const isGone = type === 'ok' || type === 'refused';
  return { type: isGone ? 'fail' : 'info', error: 'it did not get the lock in time' };
}

function write(worker: Worker, held: Held): Promise<Done> {
  const { fence, key, valueKey } = held;
  const txn = { compare: [isCreatedAt(key, fence)], success: [putOp(valueKey, String(fence))] };
  return record(worker, { f: 'write', held }, async (port) => {
    const reply = await port.call('txn', txn);
    return reply.type === 'ok' && !reply.message.succeeded ? refusal('stale_fence') : reply;
  });
}

function renew(worker: Worker, held: Held): Promise<Done> {
  return record(worker, { f: 'renew', held }, async (port) => {
    const beganUs = worker.context.recorder.nowUs();
    const reply = await port.call('keepAlive', { ID: held.lease });
    if (reply.type !== 'ok') return reply;
    if (reply.message.TTL <= 0) return refusal('lease_not_found');
    held.renewedUs = beganUs;
    return reply;
  });
}

/**
 * `Unlock` also succeeds if the lock was lost, so a history can only have it while the lease must
 * be alive. Revoking the lease always tells which it was.
 */
function release(worker: Worker, held: Held): Promise<Done> {
  const { random, recorder } = worker.context;
  const isAlive = recorder.nowUs() - held.renewedUs < held.ttlMs * US_PER_MS * SURE_LIFE;
  const isUnlocked = isAlive && random.chance(UNLOCKS);
  return record(worker, { f: 'release', held }, (port) =>
    isUnlocked ? port.call('unlock', keyOf(held)) : port.call('revoke', { ID: held.lease }),
  );
}

async function record(
  worker: Worker,
  { f, held }: { readonly f: string; readonly held: Held },
  call: (port: PortClient) => Promise<Done>,
): Promise<Done> {
  const port = worker.portOf(held.via);
  const end = worker.begin({ f, key: held.name, value: { fence: held.fence } }, port);
  const done = await call(port);
  end(done.type === 'ok' ? { type: 'ok' } : endingOfWrite(done));
  return done;
}

function keyOf({ key }: { readonly key: string }): object {
  return { key: toBytes(key) };
}
