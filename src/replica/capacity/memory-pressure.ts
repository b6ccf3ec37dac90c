/**
 * Handles the key index running out of memory (memory-shares.ts). As with disks (disk-pressure.ts),
 * each replica tells the others how full it is, and the leader refuses writes before they
 * enter the log.
 *
 * - History is dropped first, which frees the tombstones.
 * - One full voter is enough to refuse writes, and a full leader does not hand over. Every replica
 *   holds every key, so a full one that went on applying new keys would be killed, and could not
 *   start again.
 * - Only writes that could create a key are refused. An admitted write names only existing keys, so
 *   at worst it recreates a key that was deleted while the write was in flight.
 * - When stored responses fill their share, new idempotency keys are refused, those of deletes
 *   last. No response is dropped early, and retries still get theirs.
 * - An unreachable voter blocks no writes, because it could not report having free memory again.
 */
import type { IdempotencyLimits } from '../../kv/idempotency.ts';
import { type ClientCommand, grows, type Operation, writesKey } from '../../kv/operation.ts';
import { queuedRecordKey } from '../../kv/responses/expiry-queue.ts';
import { candidateRecords } from '../../kv/responses/generations.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { CapacityLevel } from '../../paxos/messages.ts';
import { COMPACTED_MS } from '../../storage/state/state-options.ts';
import type { State } from '../../storage/state/state.ts';
import { capacityLevelOf } from '../../storage/watermarks.ts';
import type { Loop } from '../loop.ts';
import { HARD_SHARE, type MemoryShares, memorySharesOf, SOFT_SHARE } from './memory-shares.ts';
import type { NotDoneReason } from '../outcomes.ts';
import type { MemberStatus } from '../peers/peers.ts';
import type { ReplicaEvent } from '../ports.ts';

/** How long history is kept once keys and tombstones exceed each fraction of the memory limit. */
const HISTORY_LIMITS = [
  { share: 1.25, historyMs: 0 },
  { share: 1, historyMs: 1_000 },
  { share: 1 - SOFT_SHARE, historyMs: COMPACTED_MS },
] as const;
/**
 * History is dropped early only if tombstones use more than this fraction of the memory limit, or
 * if new keys are being refused.
 */
const MIN_TOMBSTONE_SHARE = 1 / 64;

export interface MemoryPressureOptions {
  readonly loop: Loop;
  readonly self: ReplicaId;
  readonly store: Pick<
    State,
    'memoryBytes' | 'index' | 'timeMs' | 'waiting' | 'hasKeyInIndex' | 'reclaimer'
  >;
  readonly limits: { readonly keyMemoryBytes: number; readonly idempotency: IdempotencyLimits };
  readonly members: () => readonly MemberStatus[];
  readonly responseLevelOf: (peer: ReplicaId) => CapacityLevel;
  readonly observe: (event: ReplicaEvent) => void;
}

export class MemoryPressure {
  readonly #options: MemoryPressureOptions;
  #level: CapacityLevel = 'ok';
  #responseLevel: CapacityLevel = 'ok';
  #isVoterFull = false;
  #voterResponseLevels: readonly CapacityLevel[] = [];
  #isCuttingHistory = false;

  constructor(options: MemoryPressureOptions) {
    this.#options = options;
    this.#measure();
  }

  /** How full this replica's memory for keys is. */
  get level(): CapacityLevel {
    return this.#level;
  }

  /** How full the memory for stored responses is. At `low`, writes that add data cannot use it. */
  get responseLevel(): CapacityLevel {
    return this.#responseLevel;
  }

  get isCuttingHistory(): boolean {
    return this.#isCuttingHistory;
  }

  get limitBytes(): number {
    return this.#options.limits.keyMemoryBytes;
  }

  get shares(): MemoryShares {
    return memorySharesOf(this.#options.store, this.limitBytes);
  }

  /** Why the leader must refuse this write for lack of memory; `undefined` if it need not. */
  refusal(
    operation: Operation,
    idempotency: ClientCommand['idempotency'],
  ): NotDoneReason | undefined {
    const { loop, store } = this.#options;
    if (loop.core.role.name !== 'leader') return undefined;
    if (this.#isVoterFull && writesKey(operation, (key) => !store.hasKeyInIndex(key))) {
      return 'memoryFull';
    }
    if (idempotency === undefined) return undefined;
    const levels = this.#voterResponseLevels;
    const isFull = levels.includes('full') || (levels.includes('low') && grows(operation));
    return isFull && !this.#mayBeRetry(idempotency.key) ? 'responsesFull' : undefined;
  }

  #mayBeRetry(key: string): boolean {
    const { limits, store } = this.#options;
    const records = candidateRecords(key, store.timeMs, limits.idempotency.keepMs);
    return [...records, queuedRecordKey(key)].some(
      (record) => store.hasKeyInIndex(record) || store.waiting.writes.has(record),
    );
  }

  /** Rechecks memory once per status interval. Followers do too, because they may lead next. */
  tick(): void {
    const { responseLevelOf, self } = this.#options;
    this.#measure();
    const members = this.#options.members().filter(({ reachable }) => reachable);
    const voters = members.filter(({ role }) => role === 'voter');
    this.#isVoterFull = voters.some(({ memory }) => memory === 'full');
    this.#voterResponseLevels = voters.map(({ id }) =>
      id === self ? this.#responseLevel : responseLevelOf(id),
    );
  }

  #measure(): void {
    const { shares } = this;
    this.#measureKeys(shares);
    this.#measureResponses(shares);
    const historyMs = this.#historyMs(shares);
    this.#isCuttingHistory = historyMs !== undefined;
    this.#options.store.reclaimer.limitHistoryForMemory(historyMs);
  }

  #measureKeys({ chargedBytes }: MemoryShares): void {
    const { limitBytes } = this;
    const marks = { softBytes: SOFT_SHARE * limitBytes, hardBytes: HARD_SHARE * limitBytes };
    const level = capacityLevelOf(limitBytes - chargedBytes, this.#level, marks);
    if (level === this.#level) return;
    this.#level = level;
    this.#options.observe({ type: 'memory', level });
  }

  #measureResponses({ generationBytes, maxResponseBytes, responseLimitBytes }: MemoryShares): void {
    const marks = { softBytes: maxResponseBytes - responseLimitBytes, hardBytes: 0 };
    const level = capacityLevelOf(maxResponseBytes - generationBytes, this.#responseLevel, marks);
    if (level === this.#responseLevel) return;
    this.#responseLevel = level;
    this.#options.observe({ type: 'responseMemory', level });
  }

  #historyMs({ keyBytes, tombstoneBytes }: MemoryShares): number | undefined {
    const minBytes = this.#level === 'full' ? 0 : MIN_TOMBSTONE_SHARE * this.limitBytes;
    if (tombstoneBytes <= minBytes) return undefined;
    const limit = HISTORY_LIMITS.find(({ share }) => keyBytes > share * this.limitBytes);
    // Hysteresis: keep dropping history below the watermark, until deleted keys' memory is freed.
    return limit?.historyMs ?? (this.#isCuttingHistory ? COMPACTED_MS : undefined);
  }
}

const MEMORY_ADVICE = 'delete keys, or restart the replicas with more memory (limits.memoryBytes)';

/** The error message that HTTP and etcd clients get when the memory for keys is full. */
export const MEMORY_REFUSAL = `a replica is nearly out of memory for keys, so new keys are refused: ${MEMORY_ADVICE}`;

/** The operator's warning about the memory for keys; `undefined` if there is enough. */
export function memoryWarning(level: CapacityLevel): Notice | undefined {
  return level === 'ok' ? undefined : notice(`memory_${level}`);
}

const RESPONSE_ADVICE =
  'wait until older responses expire (at most 11 minutes), write without `Idempotency-Key`, or restart the replicas with more memory (limits.memoryBytes)';

export const RESPONSE_REFUSAL = `the responses stored for retries fill their share of a replica's memory: ${RESPONSE_ADVICE}`;

/** The operator's warning about the memory for stored responses; `undefined` if there is enough. */
export function responseMemoryWarning(level: CapacityLevel): Notice | undefined {
  if (level === 'ok') return undefined;
  const warning = notice(`response_memory_${level}`);
  return { ...warning, text: `${warning.text}: ${RESPONSE_ADVICE}` };
}
