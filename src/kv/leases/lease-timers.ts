/**
 * When each lease ends. This table is all that a renewal changes. It has no
 * past, so a renewal creates no revision and leaves nothing in the history. A lease without a timer
 * was granted without the rule `leaseTimers`, or has ended: its record and the expiry index have
 * its time.
 *
 * The table is an immutable trie on the ids' hexadecimal digits, lowest first. A change copies one
 * path, so a flush or a snapshot can keep a version for free, and two versions are compared in time
 * proportional to their difference. Each node knows its earliest time, which finds what is due.
 */
import { missing } from '../../runtime/assert.ts';
import type { LeaseId } from '../lifetime.ts';

export interface Timer {
  readonly lease: LeaseId;
  /** In cluster time. */
  readonly untilMs: number;
  readonly renewals: number;
}

interface Node {
  readonly size: number;
  readonly nextMs: number;
  /** A leaf has its timers as triples of numbers, which takes half the memory of objects. */
  readonly numbers: readonly number[];
  readonly children: readonly (Node | undefined)[] | undefined;
}

const FANOUT = 16;
const LEAF_TIMERS = 16;
const FIELDS = 3;
const WORD = 2 ** 32;
const SUM_RANGE = 2 ** 48;
/** About what one timer takes on the heap. */
const TIMER_BYTES = 48;

export class LeaseTimers {
  /** The sum of the timers' digests, which is part of the state's hash. */
  readonly sum: number;
  readonly #root: Node | undefined;

  constructor(root?: Node, sum = 0) {
    this.#root = root;
    this.sum = sum;
  }

  get size(): number {
    return this.#root === undefined ? 0 : this.#root.size;
  }

  get memoryBytes(): number {
    return this.size * TIMER_BYTES;
  }

  /** When the first lease ends; infinity if there is none. */
  get nextMs(): number {
    return this.#root?.nextMs ?? Infinity;
  }

  get(lease: LeaseId): Timer | undefined {
    let node = this.#root;
    for (let scale = 1; node?.children !== undefined; scale *= FANOUT)
      node = node.children[digitOf(lease, scale)];
    const numbers = node?.numbers ?? [];
    const at = placeOf(lease, numbers);
    return at < numbers.length ? timerAt(numbers, at) : undefined;
  }

  with(timer: Timer): LeaseTimers {
    return this.#replaced(timer.lease, timer);
  }

  without(lease: LeaseId): LeaseTimers {
    return this.#replaced(lease, undefined);
  }

  /** The earliest `limit` of the timers that have ended by `timeMs`, so that a backlog starves none. */
  due(timeMs: number, limit: number): readonly Timer[] {
    let found: Timer[] = [];
    let belowMs = timeMs + 1;
    const earliest = (): Timer[] => found.toSorted((a, b) => a.untilMs - b.untilMs).slice(0, limit);
    const visit = (node: Node | undefined): void => {
      if (node === undefined || node.nextMs >= belowMs) return;
      node.children?.forEach(visit);
      found.push(...timersOf(node).filter(({ untilMs }) => untilMs < belowMs));
      if (found.length < 2 * limit) return;
      found = earliest();
      belowMs = found.at(-1)?.untilMs ?? 0;
    };
    visit(this.#root);
    return earliest();
  }

  /** Up to `limit` timers after the first `skipped`, in an order that this version always has. */
  slice(skipped = 0, limit = Infinity): readonly Timer[] {
    return sliceOf(this.#root, skipped, limit);
  }

  /** The timers that differ from those of `earlier`, by lease; `undefined` for one that is gone. */
  changesSince(earlier: LeaseTimers): ReadonlyMap<LeaseId, Timer | undefined> {
    const changes = new Map<LeaseId, Timer | undefined>();
    compare(earlier.#root, this.#root, changes);
    return changes;
  }

  #replaced(lease: LeaseId, timer: Timer | undefined): LeaseTimers {
    const before = this.get(lease);
    if (before === timer) return this;
    const sum = (this.sum + SUM_RANGE - digestOf(before) + digestOf(timer)) % SUM_RANGE;
    return new LeaseTimers(replaced(this.#root, 1, lease, timer), sum);
  }
}

export const NO_TIMERS = new LeaseTimers();

function replaced(
  node: Node | undefined,
  scale: number,
  lease: LeaseId,
  timer: Timer | undefined,
): Node | undefined {
  if (node?.children !== undefined) {
    const digit = digitOf(lease, scale);
    const child = replaced(node.children[digit], scale * FANOUT, lease, timer);
    return branchOf(node.children.with(digit, child));
  }
  const numbers = node?.numbers ?? [];
  const added = timer === undefined ? [] : [lease, timer.untilMs, timer.renewals];
  return nodeOf(numbers.toSpliced(placeOf(lease, numbers), FIELDS, ...added), scale);
}

function nodeOf(numbers: readonly number[], scale: number): Node | undefined {
  const size = numbers.length / FIELDS;
  if (size === 0) return undefined;
  if (size > LEAF_TIMERS) {
    const partOf = (digit: number): readonly number[] =>
      numbers.filter((_, at) => digitOf(fieldAt(numbers, at - (at % FIELDS)), scale) === digit);
    return branchOf(Array.from({ length: FANOUT }, (_, at) => nodeOf(partOf(at), scale * FANOUT)));
  }
  let nextMs = Infinity;
  for (let at = 1; at < numbers.length; at += FIELDS)
    nextMs = Math.min(nextMs, fieldAt(numbers, at));
  return { size, nextMs, numbers, children: undefined };
}

function branchOf(children: readonly (Node | undefined)[]): Node | undefined {
  let [size, nextMs] = [0, Infinity];
  for (const child of children) {
    if (child === undefined) continue;
    size += child.size;
    nextMs = Math.min(nextMs, child.nextMs);
  }
  return size === 0 ? undefined : { size, nextMs, numbers: [], children };
}

function digitOf(lease: LeaseId, scale: number): number {
  return Math.floor(lease / scale) % FANOUT;
}

/** The index of the lease's triple, or the length if it has none. */
function placeOf(lease: LeaseId, numbers: readonly number[]): number {
  let at = 0;
  while (at < numbers.length && numbers[at] !== lease) at += FIELDS;
  return at;
}

function fieldAt(numbers: readonly number[], at: number): number {
  return numbers[at] ?? missing('a field of a lease timer');
}

function timerAt(numbers: readonly number[], at: number): Timer {
  const lease = fieldAt(numbers, at);
  return { lease, untilMs: fieldAt(numbers, at + 1), renewals: fieldAt(numbers, at + 2) };
}

function timersOf({ numbers }: Node): Timer[] {
  const timers: Timer[] = [];
  for (let at = 0; at < numbers.length; at += FIELDS) timers.push(timerAt(numbers, at));
  return timers;
}

function sliceOf(root: Node | undefined, skipped: number, limit: number): readonly Timer[] {
  const found: Timer[] = [];
  let left = skipped;
  const visit = (node: Node | undefined): void => {
    if (node === undefined || found.length >= limit) return;
    if (left >= node.size) left -= node.size;
    else if (node.children !== undefined) node.children.forEach(visit);
    else {
      found.push(...timersOf(node).slice(left, left + limit - found.length));
      left = 0;
    }
  };
  visit(root);
  return found;
}

function compare(
  old: Node | undefined,
  now: Node | undefined,
  changes: Map<LeaseId, Timer | undefined>,
): void {
  if (old === now) return;
  if (old?.children !== undefined && now?.children !== undefined) {
    for (const [at, child] of old.children.entries()) compare(child, now.children[at], changes);
    return;
  }
  const before = new Map(sliceOf(old, 0, Infinity).map((timer) => [timer.lease, timer]));
  for (const timer of sliceOf(now, 0, Infinity)) {
    const { renewals, untilMs } = before.get(timer.lease) ?? {};
    if (untilMs !== timer.untilMs || renewals !== timer.renewals) changes.set(timer.lease, timer);
    before.delete(timer.lease);
  }
  for (const lease of before.keys()) changes.set(lease, undefined);
}

/** 48 bits from two lanes of MurmurHash3's mixing. Part of the data format. */
function digestOf(timer: Timer | undefined): number {
  if (timer === undefined) return 0;
  let [low, high] = [0x9e3779b9, 0x7f4a7c15];
  for (const number of [timer.lease, timer.untilMs, timer.renewals]) {
    low = mixed(mixed(low ^ number) ^ (number / WORD));
    high = mixed(mixed(high + low) ^ number);
  }
  return (high >>> 16) * WORD + (low >>> 0);
}

function mixed(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
