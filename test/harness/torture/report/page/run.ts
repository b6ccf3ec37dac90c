/** The unpacked data of a run, and ways to find operations in it. */
import type { Outcome, PackedProcess, Payload } from '../payload.ts';
import type { Span } from './span.ts';

const MAX_MARKED = 2000;

export interface Operation {
  readonly row: Row;
  readonly beginUs: number;
  /** The end of the run if the operation is `open`. */
  readonly endUs: number;
  readonly outcome: Outcome;
  readonly call: string;
  readonly key: string;
  /** As JSON, like `result`. */
  readonly value: string;
  /** Empty if it adds nothing to the request. */
  readonly result: string;
  readonly error: string;
  readonly replica: number | null;
}

/** One process. Its operations are sorted, and never overlap. */
export interface Row {
  readonly workload: string;
  readonly process: number;
  readonly operations: readonly Operation[];
}

export interface Run extends Omit<Payload, 'strings' | 'processes'> {
  readonly rows: readonly Row[];
  /** Of all rows, sorted by start time. */
  readonly operations: readonly Operation[];
  /** The operations with findings. */
  readonly marked: ReadonlySet<Operation>;
}

export function openRun({ strings, processes, ...rest }: Payload): Run {
  const rows = processes.map((process) => unpack(process, strings));
  const operations = rows
    .flatMap((row) => row.operations)
    .toSorted((a, b) => a.beginUs - b.beginUs);
  const marked = rest.verdict.checks
    .flatMap(({ findings }) => findings)
    .flatMap(({ atUs, process }) => (atUs === undefined ? [] : [{ atUs, process }]))
    .slice(0, MAX_MARKED)
    .flatMap(({ atUs, process }) => operationAt({ rows, operations }, atUs, process) ?? []);
  return { ...rest, rows, operations, marked: new Set(marked) };
}

function unpack(packed: PackedProcess, strings: readonly string[]): Row {
  const operations: Operation[] = [];
  const row = { ...packed, operations };
  const string = (index: number) => strings[index] ?? '';
  for (const operation of packed.operations) {
    const [pauseUs, durationUs, outcome, call, key, value, result, error, replica] = operation;
    const beginUs = (operations.at(-1)?.endUs ?? 0) + pauseUs;
    operations.push({
      row,
      beginUs,
      endUs: beginUs + durationUs,
      outcome,
      call: string(call),
      key: string(key),
      value: string(value),
      result: string(result),
      error: string(error),
      replica,
    });
  }
  return row;
}

/** Binary search: how many items come before the first one for which `isReached` holds. */
export function countUntil<T>(items: ArrayLike<T>, isReached: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const item = items[middle];
    if (item === undefined || isReached(item)) high = middle;
    else low = middle + 1;
  }
  return low;
}

export function beginningIn(operations: readonly Operation[], span: Span): readonly Operation[] {
  return operations.slice(
    countUntil(operations, ({ beginUs }) => beginUs >= span.fromUs),
    countUntil(operations, ({ beginUs }) => beginUs >= span.toUs),
  );
}

export function overlapping({ operations }: Row, span: Span): readonly Operation[] {
  return operations.slice(
    countUntil(operations, ({ endUs }) => endUs >= span.fromUs),
    countUntil(operations, ({ beginUs }) => beginUs > span.toUs),
  );
}

/** The operation that began nearest to this time, of this process or of any. */
export function operationAt(
  run: Pick<Run, 'rows' | 'operations'>,
  atUs: number,
  process?: number,
): Operation | undefined {
  const { operations } = run.rows.find((row) => row.process === process) ?? run;
  const after = countUntil(operations, ({ beginUs }) => beginUs >= atUs);
  return operations
    .slice(Math.max(after - 1, 0), after + 1)
    .toSorted((a, b) => Math.abs(a.beginUs - atUs) - Math.abs(b.beginUs - atUs))[0];
}

/** What a pointer may mean: operations that went wrong first, then the nearest. */
export function operationsNear(run: Run, row: Row, us: number, reachUs: number): Operation[] {
  const rank = (operation: Operation): number => {
    const isWell = operation.outcome === 'ok' && !run.marked.has(operation);
    return Math.max(operation.beginUs - us, us - operation.endUs, 0) + (isWell ? 2 * reachUs : 0);
  };
  const near = overlapping(row, { fromUs: us - reachUs, toUs: us + reachUs });
  return near.toSorted((a, b) => rank(a) - rank(b));
}
