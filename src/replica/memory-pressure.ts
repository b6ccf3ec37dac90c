/**
 * What happens when the keys fill the memory. As with disks (disk-pressure.ts), each replica tells
 * the others how much room it has, and the leader refuses writes before they enter the log.
 *
 * - One full voter is enough, and a full leader does not hand over. Every replica holds every key, so
 *   a full one that went on applying new keys would be killed, and could not start again.
 * - Only writes that could create a key are refused. One that passes names only keys that exist, so
 *   it can at worst bring back a key that was deleted while it was on its way.
 * - A voter that does not answer stops nothing, because nobody would hear that it has room again.
 */
import { type Operation, writesKey } from '../kv/operation.ts';
import { peekClusterTimeMs } from '../paxos/cluster-time.ts';
import type { RoomLevel } from '../paxos/messages.ts';
import { COMPACTED_MS } from '../storage/state/state-options.ts';
import type { State } from '../storage/state/state.ts';
import { roomLevelOf } from '../storage/watermarks.ts';
import type { Loop } from './loop.ts';
import type { WriteOptions } from './outcomes.ts';
import type { MemberStatus } from './peers.ts';
import type { ReplicaEvent } from './ports.ts';

/** Free shares of the memory for keys. The last tenth takes writes in flight, leases and locks. */
const SOFT_SHARE = 0.25;
const HARD_SHARE = 0.1;
/** While memory is short, the time of the state is at most this far behind. */
const AGING_MS = 2_000;

/** How much of the memory for keys they can take before new ones are refused. */
export function usableBytesOf(keyMemoryBytes: number): number {
  return Math.floor((1 - HARD_SHARE) * keyMemoryBytes);
}

export interface MemoryPressureOptions {
  readonly loop: Loop;
  readonly store: Pick<State, 'memoryBytes' | 'timeMs' | 'hasKeyInIndex' | 'reclaimer'>;
  readonly limits: { readonly keyMemoryBytes: number };
  readonly members: () => readonly MemberStatus[];
  readonly write: (operation: Operation, options: WriteOptions, done: () => void) => void;
  readonly observe: (event: ReplicaEvent) => void;
}

export class MemoryPressure {
  readonly #options: MemoryPressureOptions;
  #level: RoomLevel = 'ok';
  #isVoterFull = false;
  #isAging = false;

  constructor(options: MemoryPressureOptions) {
    this.#options = options;
    this.#measure();
  }

  /** Of this replica. */
  get level(): RoomLevel {
    return this.#level;
  }

  get limitBytes(): number {
    return this.#options.limits.keyMemoryBytes;
  }

  /** Whether this replica leads, and must refuse the operation at the moment. */
  refuses(operation: Operation): boolean {
    const { loop, store } = this.#options;
    if (!this.#isVoterFull || loop.core.role.name !== 'leader') return false;
    return writesKey(operation, (key) => !store.hasKeyInIndex(key));
  }

  /** Called once per status interval. Followers keep count too, because they may lead next. */
  tick(nowMs: number): void {
    this.#measure();
    const members = this.#options.members().filter(({ reachable }) => reachable);
    const short = members.filter(({ memory }) => memory !== 'ok');
    this.#isVoterFull = short.some(({ memory, role }) => memory === 'full' && role === 'voter');
    const isEngine = this.#options.store.memoryBytes > 0;
    const isDiskFull = isEngine && members.some(({ disk }) => disk === 'full');
    if (short.length > 0 || isDiskFull) this.#ageHistory(nowMs);
  }

  /**
   * A deleted key takes memory and disk until it leaves the history, which ages only when slots are
   * applied. There may be none while writes are refused, so the leader orders a command that does
   * nothing.
   */
  #ageHistory(nowMs: number): void {
    const { loop, store, write } = this.#options;
    const { role } = loop.core;
    if (role.name !== 'leader' || this.#isAging) return;
    if (peekClusterTimeMs(loop.core, nowMs) - store.timeMs < AGING_MS) return;
    this.#isAging = true;
    const nothing = { type: 'expire', ballot: role.ballot, leases: [], keys: [] } as const;
    write(nothing, { deadlineMs: AGING_MS }, () => {
      this.#isAging = false;
    });
  }

  #measure(): void {
    const { limitBytes } = this;
    const marks = { softBytes: SOFT_SHARE * limitBytes, hardBytes: HARD_SHARE * limitBytes };
    const level = roomLevelOf(limitBytes - this.#options.store.memoryBytes, this.#level, marks);
    this.#options.store.reclaimer?.limitHistoryForMemory(
      level === 'full' ? COMPACTED_MS : undefined,
    );
    if (level === this.#level) return;
    this.#level = level;
    this.#options.observe({ type: 'memory', level });
  }
}

const MEMORY_ADVICE = 'delete keys, or restart the replicas with more memory (limits.memoryBytes)';

/** For a client, on both ports. */
export const MEMORY_REFUSAL = `the keys nearly fill the memory of a replica, so no new ones are accepted: ${MEMORY_ADVICE}`;

const WARNINGS: { readonly [Level in RoomLevel]: string | undefined } = {
  ok: undefined,
  low: `the memory for keys is filling up, and new keys will be refused when it is nearly full: ${MEMORY_ADVICE}`,
  full: `the memory for keys is nearly full, so new keys are refused while this replica votes: ${MEMORY_ADVICE}`,
};

/** For an operator; `undefined` if there is enough room. */
export function memoryWarning(level: RoomLevel): string | undefined {
  return WARNINGS[level];
}
