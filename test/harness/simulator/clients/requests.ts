/**
 * What one client draws before each request. Every request takes the same number of draws, whatever
 * its kind, so that leaving one out does not change those that follow.
 */
import type { Random } from '../random.ts';

export interface ClientHabits {
  /** The index of the only replica that it uses. Undefined: it changes between replicas. */
  readonly home: number | undefined;
  readonly readsOnly: boolean;
  /** How often it does not wait for an answer. */
  readonly impatience: number;
  /** How often it repeats a failed request at another replica. */
  readonly persistence: number;
  /** 1: all keys are equally likely. With higher values, the first keys are more likely. */
  readonly skew: number;
}

export function drawHabits(random: Random, replicas: number): ClientHabits {
  const home = random.between(0, replicas - 1);
  const isBound = random.chance(0.3);
  return {
    home: isBound ? home : undefined,
    readsOnly: random.chance(0.1),
    impatience: random.pick([0, 0, 0.05, 0.3]),
    persistence: random.pick([0, 0.5, 1]),
    skew: random.pick([1, 1, 3]),
  };
}

export type RequestKind =
  | 'put'
  | 'delete'
  | 'deleteRange'
  | 'increment'
  | 'transaction'
  | 'read'
  | 'localRead';

/** What the condition of a write refers to. */
export type Guard = 'none' | 'exists' | 'absent' | 'lastSeen' | 'notLastSeen' | 'anyRevision';

export interface ClientRequest {
  readonly kind: RequestKind;
  /** From 0 to 1: which of the running replicas. `elsewhere`: the same for a repetition. */
  readonly at: number;
  readonly elsewhere: number;
  /** The number of the key, from 1. */
  readonly key: number;
  readonly guard: Guard;
  /**
   * From 0 to 1: the revision that `anyRevision` or an old page refers to, as a share of all
   * revisions.
   */
  readonly revision: number;
  readonly prev: boolean;
  /** The length of the value. */
  readonly bytes: number;
  /** Whether the value is a number. */
  readonly isNumber: boolean;
  /** The seed of a transaction. */
  readonly seed: number;
  readonly deadline: number;
  readonly isAbandoned: boolean;
  readonly abandonMs: number;
  readonly isRetried: boolean;
  /** Whether a read requires the last revision that this client has seen, or the one after it. */
  readonly minRevision: 'none' | 'seen' | 'next';
  /** Which page a granted read then looks at besides its key. */
  readonly page: 'none' | 'all' | 'part' | 'old';
  readonly think: number;
}

const ABANDON_MS = 60;
const MAX_SHORT_BYTES = 8;
const WRITES: readonly RequestKind[] = [
  'put',
  'put',
  'put',
  'put',
  'put',
  'put',
  'increment',
  'increment',
  'transaction',
  'transaction',
  'transaction',
  'delete',
  'delete',
  'deleteRange',
];
const GUARDS: readonly Guard[] = [
  'none',
  'none',
  'none',
  'none',
  'exists',
  'absent',
  'lastSeen',
  'lastSeen',
  'notLastSeen',
  'anyRevision',
];

export function drawRequest(random: Random, habits: ClientHabits, keys: number): ClientRequest {
  const isRead = random.chance(0.35) || habits.readsOnly;
  const read = random.chance(0.3) ? 'localRead' : 'read';
  const write = random.pick(WRITES);
  const isLong = random.chance(0.1);
  const longBytes = random.between(6, 305);
  return {
    kind: isRead ? read : write,
    at: random.next(),
    elsewhere: random.next(),
    key: 1 + Math.floor(random.next() ** habits.skew * keys),
    guard: random.pick(GUARDS),
    revision: random.next(),
    prev: random.chance(0.4),
    bytes: isLong ? longBytes : longBytes % (MAX_SHORT_BYTES + 1),
    deadline: random.next(),
    isAbandoned: random.chance(habits.impatience),
    abandonMs: random.next() * ABANDON_MS,
    isRetried: random.chance(habits.persistence),
    minRevision: random.pick(['none', 'none', 'none', 'seen', 'next']),
    page: random.pick(['none', 'none', 'none', 'all', 'part', 'old']),
    think: random.next(),
    isNumber: random.chance(0.4),
    seed: random.integer(32),
  };
}
