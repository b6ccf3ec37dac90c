/** etcd refuses a `Txn` that may put a key twice, or put and delete it. Two deletes may overlap. */
import { isInRange, type KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { Plan, Step } from './txn-plan.ts';

export function hasDuplicates({ failure, success }: Plan): boolean {
  return hasDuplicatesIn(success) || hasDuplicatesIn(failure);
}

function hasDuplicatesIn(steps: readonly Step[]): boolean {
  return (steps.length > 1 || steps[0]?.type === 'plan') && writtenBy(steps) === undefined;
}

/** Collects the keys that a transaction branch may write. Returns `undefined` on a duplicate. */
function writtenBy(steps: readonly Step[]): Written | undefined {
  const written = new Written();
  for (const step of steps) {
    if (step.type === 'put') {
      if (!written.mayPut(step.key)) return undefined;
      written.put.add(step.key);
    } else if (step.type !== 'range') {
      const parts = partsOf(step);
      // Only one branch of a nested transaction runs, so both may write the same keys.
      if (parts.some((part) => part === undefined || written.collidesWith(part))) return undefined;
      for (const part of parts) if (part !== undefined) written.add(part);
    }
  }
  return written;
}

function partsOf(step: Exclude<Step, { type: 'put' | 'range' }>): readonly (Written | undefined)[] {
  if (step.type === 'plan') return [writtenBy(step.success), writtenBy(step.failure)];
  const written = new Written();
  if (step.type === 'delete') written.deleted.add(step.key);
  else written.ranges.push({ start: step.start, end: step.end });
  return [written];
}

class Written {
  readonly put = new Set<Key>();
  readonly deleted = new Set<Key>();
  readonly ranges: KeyRange[] = [];

  mayPut(key: Key): boolean {
    return !this.put.has(key) && !this.deleted.has(key) && !isInAny(key, this.ranges);
  }

  collidesWith(next: Written): boolean {
    for (const key of next.put) if (!this.mayPut(key)) return true;
    for (const key of next.deleted) if (this.put.has(key)) return true;
    return next.ranges.length > 0 && [...this.put].some((key) => isInAny(key, next.ranges));
  }

  add({ deleted, put, ranges }: Written): void {
    for (const key of put) this.put.add(key);
    for (const key of deleted) this.deleted.add(key);
    this.ranges.push(...ranges);
  }
}

function isInAny(key: Key, ranges: readonly KeyRange[]): boolean {
  return ranges.some((range) => isInRange(key, range));
}
