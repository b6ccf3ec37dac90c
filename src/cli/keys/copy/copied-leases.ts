/**
 * Copies the source's leases to Synod, and renews the copies while the import runs. Each copy gets
 * the original's full TTL, because Synod cannot renew a lease for less.
 */
import { createHash } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { durationMs } from '../../../client/duration.ts';
import { MAX_TTL_MS } from '../../../kv/lifetime.ts';
import { CommandError, EXIT } from '../../../process/exit-status.ts';
import { codeOf, type Session } from '../../session.ts';
import { Outdated, type Source } from './source.ts';

interface CopiedLease {
  /** The lease's id in the source. */
  readonly original: string;
  readonly id: string;
  readonly ttlMs: number;
  /** Whether the lease existed in Synod at the last check. */
  exists: boolean;
  /** When the last renewal was sent; `undefined` before the first. */
  renewedAtMs: number | undefined;
}

const AT_ONCE = 32;
const POLL_MS = 200;
const HALF = 2n ** 52n;

/**
 * Maps a 64-bit etcd lease id to Synod's 53 bits. An id that fits is kept. Others are hashed into
 * the upper half of the range, far from the ids that Synod assigns sequentially.
 */
export function leaseIdOf(original: string): string {
  const id = BigInt(original);
  if (id > 0n && id < 2n * HALF) return original;
  return String(HALF + (createHash('sha256').update(original).digest().readBigUInt64BE() % HALF));
}

export class CopiedLeases {
  readonly #session: Session;
  readonly #source: Source;
  /** The live leases, keyed by their id in Synod. */
  readonly #living = new Map<string, CopiedLease>();
  /** Lease lookups, cached by source lease id; `undefined` for an expired or revoked lease. */
  readonly #known = new Map<string, CopiedLease | undefined>();
  readonly #closed = new AbortController();
  #renewing: Promise<void> | undefined;
  #failure: unknown;
  #hasLostOne = false;

  constructor(session: Session, source: Source) {
    this.#session = session;
    this.#source = source;
  }

  get count(): number {
    return this.#living.size;
  }

  /** The Synod id of a source lease, or `undefined` if the lease is gone. Call `learn` first. */
  idOf(original: string): string | undefined {
    return this.#known.get(original)?.id;
  }

  /** Looks up the given leases in the source store and in Synod, without changing either. */
  async learn(originals: readonly string[]): Promise<void> {
    const unknown = new Set(originals.filter((original) => !this.#known.has(original)));
    await forEach([...unknown], async (original) => {
      this.#known.set(original, await this.#lookUp(original));
    });
  }

  /** Grants or renews each copied lease, then keeps renewing them in the background. */
  async keepAlive(): Promise<void> {
    this.#renewing ??= this.#renewUntilClosed().catch((error: unknown) => {
      this.#failure = error;
    });
    const waiting = [...this.#living.values()].filter((one) => one.renewedAtMs === undefined);
    await forEach(waiting, (lease) => this.#renew(lease));
    this.#check();
  }

  /** Resets each lease to its full TTL, giving its client that long to switch to Synod. */
  async renewAll(): Promise<void> {
    await forEach([...this.#living.values()], (lease) => this.#renew(lease));
    this.#check();
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await this.#renewing;
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (!this.#hasLostOne) return;
    this.#hasLostOne = false;
    throw new Outdated('a copied lease expired, and its keys were deleted');
  }

  async #lookUp(original: string): Promise<CopiedLease | undefined> {
    const grantedMs = await this.#source.leaseTtlMs(original);
    if (grantedMs === undefined) return undefined;
    const id = leaseIdOf(original);
    const ttlMs = Math.min(grantedMs, MAX_TTL_MS);
    const there = await unlessGone(
      this.#session.read(({ leases }, call) =>
        leases.get(id, { consistency: 'linearizable', ...call }),
      ),
    );
    const isLock = there !== undefined && ('lock' in there || 'lock64' in there);
    const isOther =
      there !== undefined && (isLock || there.foreign === true || durationMs(there.ttl) !== ttlMs);
    if (isOther || this.#living.has(id)) {
      const message = `lease ${original} of the source needs the id ${id}, which another lease has`;
      const hint = `see it with "synod lease show ${id}"; end one of the two, or wait until it ends`;
      throw new CommandError(EXIT.conditionFailed, message, [hint]);
    }
    const lease = { original, id, ttlMs, exists: there !== undefined, renewedAtMs: undefined };
    this.#living.set(id, lease);
    return lease;
  }

  async #renewUntilClosed(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const nowMs = performance.now();
      const due = [...this.#living.values()].filter(
        ({ renewedAtMs = nowMs, ttlMs }) => nowMs - renewedAtMs > ttlMs / 3,
      );
      await forEach(due, (lease) => this.#renew(lease));
      await pause(POLL_MS, undefined, { signal }).catch(() => undefined);
    }
  }

  async #renew(lease: CopiedLease): Promise<void> {
    const { id, original, ttlMs } = lease;
    const sentAtMs = performance.now();
    const undone = `lease ${original} was not copied`;
    if (lease.exists) {
      const renewal = this.#session.write({ undone }, ({ leases }, call) =>
        leases.keepAlive(id, call),
      );
      lease.exists = (await unlessGone(renewal)) !== undefined;
      this.#hasLostOne ||= !lease.exists;
    }
    if (!lease.exists) {
      await this.#session
        .write({ undone }, ({ leases }, call) => leases.grant(`${ttlMs}ms`, { id, ...call }))
        .catch((error: unknown) => {
          // The background renewal may have granted the lease first.
          if (codeOf(error) !== 'lease_exists') throw error;
        });
      lease.exists = true;
    }
    lease.renewedAtMs = sentAtMs;
  }
}

function unlessGone<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error: unknown) => {
    if (codeOf(error) === 'lease_expired') return undefined;
    throw error;
  });
}

async function forEach<T>(all: readonly T[], act: (one: T) => Promise<void>): Promise<void> {
  for (let at = 0; at < all.length; at += AT_ONCE) {
    await Promise.all(all.slice(at, at + AT_ONCE).map(act));
  }
}
