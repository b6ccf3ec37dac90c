/**
 * Writes and the revisions with which they were answered, for the models `watch` and `staleness`:
 *
 *   put     {"value":"x"}, with "ttlMs" or "lease" if the key may expire  -> {"revision":7}
 *   delete  null  -> {"revision":8}; `fail` without `error`: the key was absent
 *   txn     {"puts":{"a":"x"},"deletes":["c"]}  -> {"revision":9,"deleted":["c"]}; a revision of null:
 *           nothing was written
 *
 * No two writes put the same value at one key, so a value tells which write put it. Nothing else
 * writes these keys.
 */
import { type Attempt, momentsOf } from './attempt.ts';
import { countFirst } from './binary-search.ts';
import { isRecord, isWhole, textsOf } from './json.ts';
import { describeCall, refuseAnswer, refuseCall, type Violations } from './report.ts';

export interface Write {
  readonly attempt: Attempt;
  /** `refused`: nothing was changed, and nothing will be. */
  readonly outcome: 'done' | 'unknown' | 'refused';
  /** `undefined` if unknown, or if nothing was written. */
  readonly revision: number | undefined;
  readonly puts: ReadonlyMap<string, Put>;
  /** The keys to delete. */
  readonly deletes: readonly string[];
  /** The keys among them that certainly existed. */
  readonly deleted: readonly string[];
}

export interface Put {
  readonly value: string;
  /** The version in the answer, if there was one. */
  readonly version: number | undefined;
  /** The key's own time to live, if it has one. */
  readonly ttlMs: number | undefined;
  /** The key may expire. */
  readonly mayExpire: boolean;
  /** The key belongs to a lease, which may be revoked. */
  readonly mayBeRevoked: boolean;
}

/** An acknowledged revision, and the event from which it was known. */
interface Known {
  readonly at: number;
  readonly write: Write;
  readonly revision: number;
}

const WRITES: ReadonlySet<string> = new Set(['put', 'delete', 'txn']);
const LASTING = {
  version: undefined,
  ttlMs: undefined,
  mayExpire: false,
  mayBeRevoked: false,
} as const;
const NO_PUTS: ReadonlyMap<string, Put> = new Map();

export function isWrite({ f }: Attempt): boolean {
  return WRITES.has(f);
}

export class Writes {
  /** Sorted by start. */
  readonly all: readonly Write[];
  readonly #byPut = new Map<string, Map<string, Write>>();
  readonly #byRevision = new Map<number, Write>();
  /** Revisions increase from one entry to the next. */
  readonly #known: Known[] = [];

  /** Throws if a call or an answer is not a write. */
  constructor(attempts: readonly Attempt[]) {
    this.all = attempts.map(writeOf);
    for (const write of this.all) {
      for (const [key, { value }] of write.puts) this.#addPut(key, value, write);
    }
  }

  putOf(key: string, value: string): Write | undefined {
    return this.#byPut.get(key)?.get(value);
  }

  /** The write that was answered with this revision. */
  at(revision: number): Write | undefined {
    return this.#byRevision.get(revision);
  }

  /** The highest revision acknowledged before this call began. Use it after `check`. */
  knownBefore({ invoked }: Attempt): Known | undefined {
    return this.#known[countFirst(this.#known, ({ at }) => at < invoked) - 1];
  }

  /** The same for a `time` in the history. */
  knownAt(time: number): Known | undefined {
    const isBefore = ({ write }: Known): boolean => (write.attempt.ending?.time ?? time) < time;
    return this.#known[countFirst(this.#known, isBefore) - 1];
  }

  /**
   * A write that began after another was answered must have a higher revision. No two writes may
   * share one.
   */
  check(violations: Violations<'revisions'>): void {
    for (const { call: write, isEnd, at } of momentsOf(this.all)) {
      const { attempt, revision } = write;
      if (!isEnd || revision === undefined) continue;
      const before = this.knownBefore(attempt);
      const same = this.#byRevision.get(revision);
      const other =
        same ?? (before !== undefined && before.revision >= revision ? before.write : undefined);
      if (other !== undefined) {
        const why = same === undefined ? 'is not above that of' : 'is that of';
        violations.add('revisions', attempt, () => {
          return `the revision of ${describeCall(attempt)} ${why} ${describeCall(other.attempt)}`;
        });
      }
      if (same === undefined) this.#byRevision.set(revision, write);
      const last = this.#known.at(-1)?.revision ?? Number.NEGATIVE_INFINITY;
      if (revision > last) this.#known.push({ at, write, revision });
    }
  }

  #addPut(key: string, value: string, write: Write): void {
    const values = this.#byPut.get(key) ?? new Map<string, Write>();
    if (values.has(value)) {
      throw new Error(
        `${write.attempt.place}: ${JSON.stringify(value)} is put twice under one key`,
      );
    }
    this.#byPut.set(key, values.set(value, write));
  }
}

function writeOf(attempt: Attempt): Write {
  const { ending, key } = attempt;
  const outcome = ending === undefined ? 'unknown' : ending.type === 'ok' ? 'done' : 'refused';
  const answer = ending?.type === 'ok' ? answerOf(attempt) : undefined;
  const common = { attempt, outcome, revision: answer?.revision } as const;
  if (attempt.f === 'put') {
    return { ...common, puts: putOf(attempt, answer?.version), deletes: [], deleted: [] };
  }
  if (attempt.f === 'delete') {
    if (attempt.value !== null) return refuseCall('a store', attempt);
    return { ...common, puts: NO_PUTS, deletes: [key], deleted: answer === undefined ? [] : [key] };
  }
  return { ...common, ...transactionOf(attempt), deleted: answer?.deleted ?? [] };
}

interface WriteResult {
  readonly revision: number | undefined;
  readonly version: number | undefined;
  readonly deleted: readonly string[];
}

function answerOf(attempt: Attempt): WriteResult {
  const value = attempt.ending?.value;
  if (!isRecord(value)) return refuseAnswer(attempt);
  const { revision, version } = value;
  const isNothing = attempt.f === 'txn' && revision === null;
  if (!isNothing && !isWhole(revision)) return refuseAnswer(attempt);
  const deleted = textsOf(value['deleted'] ?? []) ?? refuseAnswer(attempt);
  return {
    revision: isWhole(revision) ? revision : undefined,
    version: isWhole(version) ? version : undefined,
    deleted,
  };
}

function putOf(attempt: Attempt, version: number | undefined): ReadonlyMap<string, Put> {
  const { key, value } = attempt;
  const text = isRecord(value) ? value['value'] : undefined;
  if (!isRecord(value) || typeof text !== 'string') return refuseCall('a store', attempt);
  const mayBeRevoked = value['lease'] !== undefined;
  const { ttlMs } = value;
  if (ttlMs !== undefined && !isWhole(ttlMs)) return refuseCall('a store', attempt);
  const mayExpire = mayBeRevoked || ttlMs !== undefined;
  return new Map([[key, { value: text, version, ttlMs, mayExpire, mayBeRevoked }]]);
}

function transactionOf(attempt: Attempt): Pick<Write, 'puts' | 'deletes'> {
  const { value } = attempt;
  if (!isRecord(value)) return refuseCall('a store', attempt);
  const deletes = textsOf(value['deletes'] ?? []) ?? refuseCall('a store', attempt);
  const given = value['puts'] ?? {};
  if (!isRecord(given)) return refuseCall('a store', attempt);
  const puts = new Map<string, Put>();
  for (const [key, text] of Object.entries(given)) {
    if (typeof text !== 'string') return refuseCall('a store', attempt);
    puts.set(key, { ...LASTING, value: text });
  }
  return { puts, deletes };
}
