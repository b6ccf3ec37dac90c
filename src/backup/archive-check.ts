/** Finds the periods that an archive can restore, and what is missing or damaged. */
import { StorageError } from '../storage/database/storage-error.ts';
import { areOtherRuns, runAt } from '../storage/state/lineage.ts';
import { momentText, type Piece, type Position } from './archive-names.ts';
import type { Archive } from './archive.ts';
import { readAhead } from './read-ahead.ts';
import { metered, type Reporter } from './reporter.ts';

/** Every revision from `from` to `to` can be restored. */
export interface Period {
  readonly from: Piece;
  to: Position;
}

export interface ArchiveCheck {
  readonly periods: readonly Period[];
  readonly problems: readonly string[];
  /** Whether the last period reaches the end of the archive, so that any problem is in the past. */
  readonly reachesEnd: boolean;
}

/** A range of consecutive slots covered by intact log files. */
interface Span {
  readonly first: number;
  readonly end: Position;
}

/** Checks an archive by reading every file or, with `namesOnly`, from their names and sizes. */
export async function checkArchive(
  archive: Archive,
  reporter: Reporter,
  namesOnly: boolean,
): Promise<ArchiveCheck> {
  const problems: string[] = [];
  const isIntact = (piece: Piece, read: Promise<unknown>): Promise<boolean> =>
    read.then(
      () => true,
      (error: unknown) => {
        problems.push(archive.damageOf(piece, error));
        return false;
      },
    );
  // Read the end before listing files: a running writer updates it after the files it covers.
  const latest = await archive.latest();
  const bases: Piece[] = [];
  const listed = await archive.bases();
  for (const base of listed) {
    const read = namesOnly ? checkSize(base) : readBase(archive, base, reporter);
    if (await isIntact(base, read)) bases.push(base);
  }
  const spans: Span[] = [];
  const pieces = metered(
    archive.logAfter(bases[0]?.slot ?? 0),
    reporter.meter('log files'),
    () => 1,
  );
  const files = namesOnly ? readAhead(pieces, checkSize) : archive.readLogs(pieces);
  for await (const [piece, read] of files) {
    if (!(await isIntact(piece, read))) continue;
    const before = spans.at(-1)?.end;
    if (before && areOtherRuns(before.run, runAt((await read)?.head.runs, before.slot))) {
      problems.push(otherHistoryText(archive, piece));
      continue;
    }
    let { first } = piece;
    while (first <= (spans.at(-1)?.end.slot ?? -Infinity) + 1)
      first = Math.min(first, spans.pop()?.first ?? first);
    spans.push({ first, end: piece });
  }
  const periods = periodsOf(bases, spans, latest);
  const lastSlot = Math.max(latest?.slot ?? 0, spans.at(-1)?.end.slot ?? 0);
  for (const [at, { to }] of periods.entries()) {
    // A new base backup can briefly be ahead of the archived log. Do not report that as a gap.
    const upTo = Math.min(periods[at + 1]?.from.slot ?? Infinity, lastSlot);
    const resumes = spans.find(({ first }) => first > to.slot)?.first ?? Infinity;
    if (to.slot < upTo)
      problems.push(
        `${missingText(to.slot + 1, Math.min(upTo, resumes - 1))}, after ${momentText(to)}`,
      );
  }
  if (bases.length === 0) problems.push('there is no intact base, so nothing can be restored');
  if (latest === undefined) problems.push(unknownEndText(archive));
  if (problems.length > 0) await archive.refuseIfPruned(listed[0]);
  const reachesEnd = latest !== undefined && (periods.at(-1)?.to.slot ?? -1) >= lastSlot;
  return { periods, problems, reachesEnd };
}

async function checkSize({ bytes, writtenBytes = bytes }: Piece): Promise<undefined> {
  if (bytes !== writtenBytes)
    throw new StorageError(`it has ${bytes} bytes instead of ${writtenBytes}`);
}

export function otherHistoryText({ store }: Archive, { name }: Piece): string {
  return `${store.locate(name)} does not continue the files before it: the cluster was rolled back`;
}

export function missingText(first: number, last: number): string {
  return `no intact log file has ${first === last ? `slot ${first}` : `slots ${first} to ${last}`}`;
}

export function unknownEndText({ latestName, store }: Archive): string {
  return `${store.locate(latestName)} is missing or damaged, so later log files may be missing too`;
}

function readBase(archive: Archive, base: Piece, reporter: Reporter): Promise<void> {
  return archive.withBase(base, async ({ content }) => {
    const items = metered(content.items, reporter.meter('keys'), ({ length }) => length);
    while ((await items.next()).done !== true);
  });
}

function periodsOf(
  bases: readonly Piece[],
  spans: readonly Span[],
  latest: Position | undefined,
): readonly Period[] {
  const periods: Period[] = [];
  for (const base of bases) {
    const span = spans.find(({ end, first }) => first <= base.slot + 1 && end.slot > base.slot);
    const end = span?.end ?? base;
    // An idle cluster adds no log files, but the time of its end keeps advancing.
    const to = latest?.slot === end.slot && latest.wallMs > end.wallMs ? latest : end;
    const last = periods.at(-1);
    if (last !== undefined && base.slot <= last.to.slot) last.to = to;
    else periods.push({ from: base, to });
  }
  return periods;
}
