/** Checks the values of stale reads against the writes up to the revision that each read claims. */
import { countFirst } from '../binary-search.ts';
import { describeCall, type Violations } from '../report.ts';
import type { Write, Writes } from '../writes.ts';
import type { StaleRead } from './stale-reads.ts';

type Kind = 'unwritten' | 'future' | 'overwritten' | 'contradicted';

/** A known change of a key. */
interface Step {
  readonly revision: number;
  readonly write: Write;
}

export class StaleValues {
  readonly #writes: Writes;
  readonly #violations: Violations<Kind>;
  /** For each key, sorted by revision. */
  readonly #steps = new Map<string, Step[]>();
  readonly #unknownDeletes = new Map<string, Write[]>();
  /**
   * The revisions of puts without an answer, as given by the first read that returned their value.
   */
  readonly #toldRevisions = new Map<Write, number>();

  constructor(writes: Writes, violations: Violations<Kind>) {
    this.#writes = writes;
    this.#violations = violations;
  }

  check(reads: readonly StaleRead[]): void {
    for (const read of reads) this.#learn(read);
    for (const write of this.#writes.all) this.#addWrite(write);
    for (const steps of this.#steps.values()) steps.sort((a, b) => a.revision - b.revision);
    const byKey = new Map<string, StaleRead[]>();
    for (const read of reads) {
      if (read.value === null || this.#isRight(read, read.value)) {
        listIn(byKey, read.attempt.key).push(read);
      }
    }
    for (const [key, ofKey] of byKey) {
      this.#checkAbsences(key, ofKey);
      this.#checkOrder(ofKey);
    }
  }

  #learn({ attempt, value, keyRevision }: StaleRead): void {
    const write = value === null ? undefined : this.#writes.putOf(attempt.key, value);
    if (write?.outcome !== 'unknown' || keyRevision === undefined) return;
    if (!this.#toldRevisions.has(write)) this.#toldRevisions.set(write, keyRevision);
  }

  #addWrite(write: Write): void {
    const { puts, deletes, deleted, outcome } = write;
    const revision = this.#revisionOf(write);
    if (revision !== undefined) {
      for (const key of [...puts.keys(), ...deleted]) {
        listIn(this.#steps, key).push({ revision, write });
      }
    }
    if (outcome !== 'unknown') return;
    for (const key of deletes) listIn(this.#unknownDeletes, key).push(write);
  }

  #revisionOf(write: Write): number | undefined {
    return write.revision ?? this.#toldRevisions.get(write);
  }

  #isRight(read: StaleRead, value: string): boolean {
    const { attempt, revision, keyRevision } = read;
    const write = this.#writes.putOf(attempt.key, value);
    const isTried = write !== undefined && write.attempt.invoked < (attempt.ending?.at ?? 0);
    if (!isTried || write.outcome === 'refused') {
      return this.#add('unwritten', read, 'returned a value that no successful put had written');
    }
    const putAt = this.#revisionOf(write);
    if (putAt === undefined) return true;
    if (putAt > revision) {
      const by = describeCall(write.attempt);
      return this.#add('future', read, `returned a value that was put later, by ${by}`);
    }
    if ((keyRevision ?? putAt) !== putAt || (this.#writes.at(putAt) ?? write) !== write) {
      const of = describeCall(write.attempt);
      return this.#add('contradicted', read, `has a different revision than ${of}`);
    }
    const last = this.#lastStep(read);
    if (last === undefined || putAt >= last.revision) return true;
    return this.#add('overwritten', read, `misses ${describeCall(last.write.attempt)}`);
  }

  #checkAbsences(key: string, reads: readonly StaleRead[]): void {
    const absences = reads.flatMap((read): readonly Absence[] => {
      const missed = read.value === null ? this.#lastStep(read) : undefined;
      const put = missed?.write.puts.get(key);
      return missed === undefined || put?.mayExpire !== false ? [] : [{ read, missed }];
    });
    const deletes = this.#unknownDeletes.get(key) ?? [];
    for (const { read, missed } of unexplained(absences, deletes, this.#writes)) {
      this.#add('overwritten', read, `misses ${describeCall(missed.write.attempt)}`);
    }
  }

  /** Each value must occupy a single range of revisions. */
  #checkOrder(reads: readonly StaleRead[]): void {
    const ordered = reads.toSorted((a, b) => a.revision - b.revision);
    const gone = new Map<string, StaleRead>();
    let last: StaleRead | undefined;
    for (const read of ordered) {
      if (last !== undefined && last.value !== read.value) {
        if (last.value !== null) gone.set(last.value, read);
        const other = this.#putAt(read) <= last.revision ? last : gone.get(read.value ?? '');
        if (last.revision === read.revision) {
          this.#add('contradicted', read, `differs from ${describeCall(last.attempt)}`);
        } else if (read.value !== null && other !== undefined && other.revision < read.revision) {
          this.#add(
            'contradicted',
            read,
            `returned a value that had been replaced by ${describeCall(other.attempt)}`,
          );
        }
      }
      last = read;
    }
  }

  /** Infinity if the key was absent or the revision is unknown. */
  #putAt({ attempt, value }: StaleRead): number {
    const write = value === null ? undefined : this.#writes.putOf(attempt.key, value);
    return (write && this.#revisionOf(write)) ?? Number.POSITIVE_INFINITY;
  }

  /** The last known change at or below the claimed revision. */
  #lastStep({ attempt, revision: claimed }: StaleRead): Step | undefined {
    const steps = this.#steps.get(attempt.key) ?? [];
    return steps[countFirst(steps, ({ revision }) => revision <= claimed) - 1];
  }

  /** Returns false, so that callers can return the result directly. */
  #add(kind: Kind, read: StaleRead, why: string): false {
    this.#violations.add(kind, read.attempt, () => `${describeCall(read.attempt)} ${why}`);
    return false;
  }
}

/** Returns the list of a key and creates it if needed. */
function listIn<Item>(lists: Map<string, Item[]>, key: string): Item[] {
  const there = lists.get(key);
  if (there !== undefined) return there;
  const list: Item[] = [];
  lists.set(key, list);
  return list;
}

interface Absence {
  readonly read: StaleRead;
  /** The last acknowledged put of the key. */
  readonly missed: { readonly revision: number; readonly write: Write };
}

interface Choice {
  readonly absence: Absence;
  /** How many of the unknown deletes may explain the absence, counted from the first one. */
  readonly deletes: number;
}

/**
 * Finds absences of a key that cannot be explained. A put was acknowledged and no delete after it
 * was, so an unknown delete must have come in between. Each delete takes effect once, so every such
 * put needs a delete of its own. All absences are of one key, and `deletes` are sorted by start.
 */
export function unexplained(
  absences: readonly Absence[],
  deletes: readonly Write[],
  writes: Writes,
): readonly Absence[] {
  const fewest = new Map<number, Choice>();
  for (const absence of absences) {
    const { revision } = absence.missed;
    const choice = countFirst(deletes, (write) => mayBeIn(absence.read, write, writes));
    const other = fewest.get(revision);
    if (other === undefined || choice < other.deletes) {
      fewest.set(revision, { absence, deletes: choice });
    }
  }
  // Absences with the fewest possible deletes come first. A delete that explains one also explains
  // all after it.
  const inOrder = [...fewest.values()].toSorted((a, b) => a.deletes - b.deletes);
  let taken = 0;
  const left: Absence[] = [];
  for (const choice of inOrder) {
    if (taken < choice.deletes) taken += 1;
    else left.push(choice.absence);
  }
  return left;
}

/**
 * Whether the delete began before the read ended and may have taken effect at a revision that the
 * read covers.
 */
function mayBeIn({ attempt, revision }: StaleRead, write: Write, writes: Writes): boolean {
  const known = writes.knownBefore(write.attempt)?.revision ?? 0;
  return write.attempt.invoked < (attempt.ending?.at ?? 0) && known < revision;
}
