/** Checks how the processes of the replicas ended during a run. */
import type { Fault } from './fault.ts';
import { BURN_SIGNAL } from './faults/burn.ts';
import type { Ended, TortureReplica } from './replica.ts';
import type { Check, Finding } from './run-record.ts';

/** The part of a replica that these checks need. */
export type EndedReplica = Pick<TortureReplica, 'id' | 'ends' | 'wholeLog'>;

/** A process that ran for this long is not part of a crash loop. */
const LASTING_MS = 10_000;
/**
 * A crash loop may last this long: far longer than a fault blocks a disk, which took up to 18 s.
 */
const LOOP_MS = 60_000;
const FATAL_LEVEL = 60;
const MAX_LINE_CHARS = 400;
/** What a replica logs when it ends because its disk fails, is full, or holds damaged data. */
const DISK =
  /IO error|Input\/output error|\b(?:EIO|ENOSPC)\b|No space left|disk is full|Corruption|damaged|lost synced writes|format version|no identity\.json|cannot open the database|did not shut down within/;
const OCCUPIED = /in use by another process|EADDRINUSE/;
/** Faults after which a replica should end by itself, and what it must log then. */
const CAUSES: ReadonlyMap<string, RegExp> = new Map([
  ...'N14 N15 N16 N17 N18 N19 N20 N21 N22 N31'.split(' ').map((id) => [id, DISK] as const),
  ['N23', OCCUPIED],
]);
/**
 * Faults that kill a process by a signal, so that it cannot log anything: `exact-kills` kills it from within,
 * and `stall` sends a signal that a process does not handle yet when it has just started.
 */
const KILLERS: ReadonlyMap<string, string> = new Map([
  ['SIGKILL', 'N31'],
  [BURN_SIGNAL, 'N4'],
]);
/**
 * LevelDB does not verify the checksum of a block when it reads it, and aborts the process if the
 * structure of the block violates one of its assertions. The replica verifies each table before
 * LevelDB opens it. So only damage to files that are already open is found in this way, or by the
 * next start.
 */
const LEVELDB_ASSERTION = /deps\/leveldb\/\S+ .*Assertion `.*' failed\.$/;
/** The replica found that its state differs from that of the others, and replaced it. */
const DIVERGED = /its (?:state|log) differs from that of |has another history /;
/** These errors are bugs, whatever the faults did to the replica. */
const BUGS = /AssertionFailed|TypeError|ReferenceError|RangeError|SyntaxError/;

/**
 * A replica may end by itself only because of a fault, and must log that reason. It must not be in
 * a crash loop for long, and must never end because of a bug. Its state may differ from that of the
 * others, even for a moment, only if a fault damages disks.
 */
export function checkProcessEnds(
  replicas: readonly EndedReplica[],
  faults: readonly Pick<Fault, 'id'>[],
): Check {
  const isExcused = excuseOf(faults.map(({ id }) => id));
  const isDiskHarmed = faults.some(({ id }) => CAUSES.get(id) === DISK);
  const lives = replicas.flatMap(({ ends }) => ends);
  const findings = replicas.flatMap((replica) => [
    ...endsOf(replica, isExcused),
    ...loopsOf(replica),
    ...bugsOf(replica),
    ...(isDiskHarmed ? [] : divergencesOf(replica)),
  ]);
  const byThemselves = lives.filter(({ isRequested }) => !isRequested).length;
  const text = `${lives.length} processes ended, ${byThemselves} of them by themselves`;
  return {
    name: 'no replica crashes because of a bug',
    result: findings.length === 0 ? 'passed' : 'failed',
    text,
    findings,
  };
}

/** Whether one of these faults explains such an end. The replica must have logged the reason. */
function excuseOf(faults: readonly string[]): (end: Ended) => boolean {
  const causes = faults.flatMap((id) => CAUSES.get(id) ?? []);
  return ({ status, said }) => {
    const killer = KILLERS.get(String(status));
    return killer === undefined
      ? causes.some((cause) => cause.test(said))
      : faults.includes(killer);
  };
}

function endsOf(replica: EndedReplica, isExcused: (end: Ended) => boolean): readonly Finding[] {
  return replica.ends
    .filter((end) => !end.isRequested && !isCrash(end) && !isExcused(end))
    .map(({ status, ranMs, said }) => ({
      text:
        `replica ${replica.id} ended by itself (${status}), ${Math.round(ranMs)} ms after its start: ` +
        (said.slice(0, MAX_LINE_CHARS) || 'it logged no reason'),
    }));
}

/** A crash of native code. It is checked as a bug, even if a fault was active. */
function isCrash({ status }: Ended): boolean {
  return status === 'SIGSEGV' || status === 'SIGABRT';
}

/**
 * Crash loops: the replica ended by itself several times in a row, each time soon after its start.
 */
function loopsOf({ id, ends }: EndedReplica): readonly Finding[] {
  const rows = ends.reduce<Ended[][]>((before, end) => {
    const row = before.at(-1);
    const isNext = row !== undefined && !end.isRequested && end.ranMs < LASTING_MS;
    if (isNext) row.push(end);
    else before.push(end.isRequested ? [] : [end]);
    return before;
  }, []);
  return rows.flatMap((row) => {
    const [first, last] = [row[0], row.at(-1)];
    if (first === undefined || last === undefined) return [];
    const tookMs = Math.round(last.atMs - first.atMs);
    if (tookMs <= LOOP_MS) return [];
    return [{ text: `replica ${id} crashed ${row.length} times in a row within ${tookMs} ms` }];
  });
}

function divergencesOf(replica: EndedReplica): readonly Finding[] {
  const lines = replica.wholeLog().split('\n');
  return lines
    .filter((line) => DIVERGED.test(line))
    .map((line) => ({ text: `replica ${replica.id} logged: ${line.slice(0, MAX_LINE_CHARS)}` }));
}

function bugsOf(replica: EndedReplica): readonly Finding[] {
  const crashed = replica.ends.filter(isCrash);
  const lines = replica.wholeLog().split('\n');
  const said = lines.filter((line) => line.includes(`"level":${FATAL_LEVEL}`) && BUGS.test(line));
  const asserted = lines.filter((line) => LEVELDB_ASSERTION.test(line));
  const excused = crashed
    .filter(({ status, wasDamaged }) => status === 'SIGABRT' && wasDamaged)
    .slice(0, asserted.length);
  return [
    ...crashed
      .filter((end) => !excused.includes(end))
      .map(({ status }) => ({ text: `replica ${replica.id} ended with ${status}` })),
    ...said.map((line) => ({
      text: `replica ${replica.id} logged: ${line.slice(0, MAX_LINE_CHARS)}`,
    })),
  ];
}
