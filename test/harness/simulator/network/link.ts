/**
 * One directed link of the simulated network: how unreliable it is, and what happens to each
 * message. All random numbers are drawn for every message, whether they are used or not, from the
 * link's own stream.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { SnapshotResponse, SnapshotPart } from '../../../../src/transport/network.ts';
import type { Choices } from '../choices.ts';
import type { Plan } from '../plan/plan.ts';
import type { Random } from '../random.ts';
import type { Bandwidth } from './bandwidth.ts';

/** The delay of a healed link. */
const CALM_MS = 1;
const MIN_MS = 0.1;
const LOST_OF_TYPE = 0.6;

/**
 * When the copies of a message arrive, in ms from now. Empty: it is lost. The first one is the
 * original.
 */
export type Arrivals = readonly number[];

const LOST: Arrivals = [];

export class LinkState {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly bandwidth: Bandwidth;
  readonly #random: Random;
  readonly #choices: Choices;
  readonly #plan: Plan;
  /** Scales the plan's rates of loss, duplication and slowness. */
  readonly #share: number;
  /** Cut by the current partition. `#blocks` counts other cuts, for example of a flapping link. */
  isPartitioned = false;
  #blocks = 0;
  /** Healed for good: no loss, duplicates, delays or flapping. */
  isCalm = false;
  /** The delay once the link is healed. */
  calmMs = CALM_MS;
  /** A directed world may lose all messages of one type, even on a healed link. */
  mutedType: string | undefined;

  constructor(
    ends: { readonly from: ReplicaId; readonly to: ReplicaId },
    options: {
      readonly plan: Plan;
      readonly random: Random;
      readonly choices: Choices;
      readonly bandwidth: Bandwidth;
    },
  ) {
    this.from = ends.from;
    this.to = ends.to;
    this.bandwidth = options.bandwidth;
    this.#random = options.random;
    this.#choices = options.choices;
    this.#plan = options.plan;
    this.#share = options.plan.unevenLinks ? options.random.pick([0, 0.2, 1, 2]) : 1;
  }

  get isCut(): boolean {
    return this.isPartitioned || (this.#blocks > 0 && !this.isCalm);
  }

  heal(): void {
    this.isCalm = true;
    this.bandwidth.bytesPerSecond = Infinity;
  }

  /** Each `block` must be followed by an `unblock`. */
  block(): void {
    this.#blocks += 1;
  }

  unblock(): void {
    this.#blocks -= 1;
  }

  carry(): Arrivals {
    if (this.isCalm) return [this.calmMs];
    const { loss, duplication } = this.#plan;
    const random = this.#random;
    const isLost = random.chance(loss * this.#share);
    const delayMs = this.#delayMs();
    const isRepeated = random.chance(duplication * this.#share);
    const arrivals = isRepeated ? this.#repeated(delayMs) : [delayMs];
    return isLost && this.#choices.makes('loss') ? LOST : arrivals;
  }

  /** Whether this message is lost because its type is lost most of the time. */
  losesType(type: string): boolean {
    if (type === this.mutedType) return true;
    if (this.isCalm || type !== this.#plan.lostType) return false;
    return this.#random.chance(LOST_OF_TYPE) && this.#choices.makes('loss');
  }

  /** Whether the peer refuses a request because it is too busy. */
  refusesRequest(): boolean {
    if (this.isCalm || this.#plan.pullRefusal === 0) return false;
    const isRefused = this.#random.chance(this.#plan.pullRefusal * this.#share);
    return isRefused && this.#choices.makes('loss');
  }

  /** What arrives of a snapshot chunk. Occasionally it is damaged. */
  chunkOf(answer: SnapshotResponse | undefined): SnapshotResponse | undefined {
    const { damagedChunk } = this.#plan;
    if (this.isCalm || damagedChunk === 0 || answer?.type !== 'snapshotChunk') return answer;
    const isDamaged = this.#random.chance(damagedChunk);
    const share = this.#random.next();
    return isDamaged && this.#choices.makes('damagedChunk') ? damaged(answer, share) : answer;
  }

  #delayMs(): number {
    const { networkMs, slowness, slowMs } = this.#plan;
    const random = this.#random;
    const delayMs = MIN_MS + random.next() * networkMs;
    if (!random.chance(slowness * this.#share)) return delayMs;
    const extraMs = random.next() * slowMs;
    return this.#choices.makes('delay') ? delayMs + extraMs : delayMs;
  }

  #repeated(delayMs: number): Arrivals {
    const { duplicates, duplicateMs } = this.#plan;
    const random = this.#random;
    const copies = random.between(1, duplicates);
    const arrivals = [delayMs];
    for (let copy = 0; copy < copies; copy += 1) {
      arrivals.push(delayMs + random.next() * duplicateMs);
    }
    return this.#choices.makes('duplicate') ? arrivals : [delayMs];
  }
}

/** Flips one bit, or changes the chunk's index. */
function damaged(chunk: SnapshotPart, share: number): SnapshotPart {
  const bit = Math.floor(share * (chunk.records.length + 1) * 8);
  const at = bit >> 3;
  if (at === chunk.records.length) return { ...chunk, index: chunk.index + 1 };
  const records = Uint8Array.from(chunk.records);
  records[at] = (records[at] ?? 0) ^ (1 << (bit & 7));
  return { ...chunk, records };
}
