/**
 * The kept answers of requests that may be repeated, in a simple map: written from the API's
 * description.
 */
import type { KeptAnswer } from '../../../../../src/kv/answer.ts';
import type { IdempotencyKey, IdempotencyLimits } from '../../../../../src/kv/idempotency.ts';
import { isSameBytes } from '../proposals.ts';

interface Entry {
  readonly hash: Uint8Array;
  readonly untilMs: number;
  readonly answer: KeptAnswer;
}

export type IdempotencyVerdict =
  | { readonly type: 'isNew' }
  | { readonly type: 'isFull' }
  | { readonly type: 'isOther' }
  | { readonly type: 'isKnown'; readonly answer: KeptAnswer };

export class IdempotencyModel {
  readonly #limits: IdempotencyLimits;
  readonly #entries = new Map<string, Entry>();
  /** From level 5: until when each answer kept since then counts toward the limit. */
  #countedUntilMs: number[] | undefined;

  constructor(limits: IdempotencyLimits) {
    this.#limits = limits;
  }

  useGenerations(): void {
    this.#countedUntilMs ??= [];
  }

  /** `timeMs`: cluster time. */
  judge({ hash, key }: IdempotencyKey, timeMs: number): IdempotencyVerdict {
    const entry = this.#entries.get(key);
    if (entry !== undefined && timeMs < entry.untilMs) {
      if (!isSameBytes(entry.hash, hash)) return { type: 'isOther' };
      return { type: 'isKnown', answer: entry.answer };
    }
    for (const [one, { untilMs }] of this.#entries) {
      if (timeMs >= untilMs) this.#entries.delete(one);
    }
    this.#countedUntilMs = this.#countedUntilMs?.filter((untilMs) => timeMs < untilMs);
    const count = this.#countedUntilMs?.length ?? this.#entries.size;
    return { type: count < this.#limits.entries ? 'isNew' : 'isFull' };
  }

  keep({ hash, key }: IdempotencyKey, timeMs: number, answer: KeptAnswer): void {
    const untilMs = Math.ceil(timeMs + this.#limits.keepMs);
    this.#entries.set(key, { hash, untilMs, answer });
    const tenthMs = Math.ceil(this.#limits.keepMs / 10);
    this.#countedUntilMs?.push(Math.ceil(untilMs / tenthMs) * tenthMs);
  }
}
