/**
 * Checks reads that may be stale but claim a revision. They must return what the key held at that
 * revision (stale-values.ts). Within a session, revisions must not go back. No read may be older
 * than its client allowed, by revision or by age.
 */
import { attemptsOf, momentsOf } from '../attempt.ts';
import type { HistoryEvent } from '../history.ts';
import { type Clocks, DEFAULT_CLOCKS } from '../locks/tenure.ts';
import { describeCall, type Report, Violations } from '../report.ts';
import { isWrite, Writes } from '../writes.ts';
import { readOf, type StaleRead } from './stale-reads.ts';
import { StaleValues } from './stale-values.ts';

/**
 * What is wrong:
 *
 *   revisions     a write has no higher revision than one that was acknowledged before it began
 *   backward      a read claims an older revision than one of its session before, or than asked for
 *   tooStale      it misses something that had been acknowledged for longer than `maxStalenessMs`
 *   unwritten     no put of the value had begun, or it failed
 *   future        the value was put at a higher revision than the read claims
 *   overwritten   the value was replaced at or below the revision that the read claims
 *   contradicted  a key has two values at one revision, or a value that was gone is there again
 */
const KINDS = [
  'revisions',
  'backward',
  'tooStale',
  'unwritten',
  'future',
  'overwritten',
  'contradicted',
] as const;
const US_PER_MS = 1_000;
/** Times are rounded, and a clock that ran fast may stop briefly when it is corrected. */
const SLACK_US = 50_000;

export function checkStaleness(
  events: readonly HistoryEvent[],
  clocks: Clocks = DEFAULT_CLOCKS,
): Report {
  const attempts = attemptsOf(events);
  const violations = new Violations<(typeof KINDS)[number]>(KINDS);
  const writes = new Writes(attempts.filter(isWrite));
  writes.check(violations);
  const reads = attempts.filter((attempt) => !isWrite(attempt)).flatMap(readOf);
  checkSessions(reads, violations);
  for (const read of reads) checkAge(read, { writes, clocks, violations });
  new StaleValues(writes, violations).check(reads);
  return violations.report({
    writes: writes.all.length,
    reads: reads.length,
    sessions: new Set(reads.map(({ session }) => session)).size,
    behind: reads.filter(({ attempt, revision }) => {
      return revision < (writes.knownBefore(attempt)?.revision ?? 0);
    }).length,
  });
}

function checkSessions(reads: readonly StaleRead[], violations: Violations<'backward'>): void {
  const add = (read: StaleRead, than: string): void => {
    const text = (): string => `${describeCall(read.attempt)} is older than ${than}`;
    violations.add('backward', read.attempt, text);
  };
  /**
   * The highest revision of each session so far, and for each open read what it was when the read
   * began.
   */
  const highest = new Map<string, StaleRead>();
  const before = new Map<StaleRead, StaleRead>();
  for (const { call: read, isEnd } of momentsOf(reads)) {
    const { session, revision, leastRevision } = read;
    const last = highest.get(session);
    if (!isEnd) {
      if (last !== undefined) before.set(read, last);
      continue;
    }
    const earlier = before.get(read);
    before.delete(read);
    if (earlier !== undefined && earlier.revision > revision) {
      add(read, describeCall(earlier.attempt));
    } else if (revision < leastRevision) add(read, `revision ${leastRevision}`);
    if (last === undefined || last.revision < revision) highest.set(session, read);
  }
}

interface AgeContext {
  readonly writes: Writes;
  readonly clocks: Clocks;
  readonly violations: Violations<'tooStale'>;
}

/**
 * A read must include everything that was acknowledged more than `maxStalenessMs` before it began.
 */
function checkAge(
  { attempt, maxStalenessMs, revision }: StaleRead,
  { writes, clocks, violations }: AgeContext,
): void {
  if (maxStalenessMs === undefined) return;
  // The replica's clock may be slow, so its data may be older than it says.
  const rate = 1 - clocks.driftPerMille / 1000;
  const mostUs = (maxStalenessMs * US_PER_MS) / rate + SLACK_US;
  const known = writes.knownAt(attempt.time - mostUs);
  if (known === undefined || known.revision <= revision) return;
  violations.add('tooStale', attempt, () => {
    const missed = describeCall(known.write.attempt);
    return `${describeCall(attempt)} is older than ${maxStalenessMs} ms, and misses ${missed}`;
  });
}
