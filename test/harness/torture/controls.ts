/**
 * Negative controls: runs in which something is broken on purpose. Each one must be red, because of
 * a check that is named here. If the checks find nothing in these runs, they prove nothing in
 * others.
 */
import type { EtcdShare } from './etcd/share.ts';
import type { Check, Verdict } from './run-record.ts';

export interface Control {
  /** The folder is `runs/control-NAME`. */
  readonly name: string;
  /** What is broken. */
  readonly title: string;
  readonly workloads: readonly string[];
  readonly faults: readonly string[];
  readonly minutes: number;
  /** How many calls go through the etcd port; none by default. */
  readonly etcd?: EtcdShare;
  /** The length of the members' read leases; none by default. */
  readonly readLeaseMs?: number;
  /** What the clients do wrong on purpose. */
  readonly sabotage?: string;
  /** The id of a planted bug (test/harness/mutants) with which the replicas are built. */
  readonly planted?: string;
  /** At least one of these checks must fail. */
  readonly mustFail: readonly string[];
  /** If the defect may prevent the run from finishing: the error that must have stopped it. */
  readonly mayStopFor?: RegExp;
}

export const RUN_ENDS = 'the run finishes';
const REGISTERS = 'register: linearizable';
const SETS = 'set: no element is lost';
const COUNTERS = 'counter: each addition takes effect once';
const HASHES = 'hashes equal';
/**
 * A replica whose log lost synced writes does not vote. If that is a majority, the cluster stops.
 */
const NO_VOTES = /is not ready .*suspect: /;

export const CONTROLS: readonly Control[] = [
  {
    name: 'sync-off',
    title: 'replicas that do not sync, and a power cut of all of them',
    workloads: ['register', 'set'],
    faults: ['power-cut-of-all'],
    minutes: 1,
    planted: 'M14',
    mustFail: [REGISTERS, SETS, HASHES],
    mayStopFor: NO_VOTES,
  },
  {
    name: 'lying-disks',
    title: 'disks that ignore syncs, and a power cut of all replicas',
    workloads: ['register', 'set'],
    faults: ['lying-disks'],
    minutes: 1,
    mustFail: [REGISTERS, SETS, HASHES],
  },
  {
    name: 'local-reads',
    title: 'clients that take local reads for linearizable ones',
    workloads: ['register'],
    faults: ['pause', 'partition'],
    minutes: 1,
    sabotage: 'localReads',
    mustFail: [REGISTERS],
  },
  {
    name: 'serializable-reads',
    title: 'clients of the etcd port that take serializable reads for linearizable ones',
    workloads: ['register'],
    faults: ['pause', 'partition'],
    minutes: 1,
    etcd: 'all',
    sabotage: 'localReads',
    mustFail: [REGISTERS],
  },
  {
    name: 'overdue-lease',
    title: 'an isolated leader that answers reads by a clock which is almost stopped',
    workloads: ['register'],
    faults: ['overdue-lease'],
    minutes: 1,
    mustFail: [REGISTERS],
  },
  {
    name: 'overdue-holder',
    title: 'an isolated follower that reads from its lease by a clock which is almost stopped',
    workloads: ['register'],
    faults: ['overdue-holder'],
    minutes: 1,
    readLeaseMs: 1_000,
    mustFail: [REGISTERS],
  },
  {
    name: 'no-idempotency',
    title: 'clients that repeat requests without an idempotency key',
    workloads: ['counter'],
    faults: ['kill', 'flap'],
    minutes: 1,
    sabotage: 'noIdempotency',
    mustFail: [COUNTERS],
  },
  {
    name: 'leader-alone',
    title: 'replicas that apply what only the leader has accepted',
    workloads: ['register', 'set'],
    faults: ['leader-apart'],
    minutes: 1,
    planted: 'M61',
    mustFail: [REGISTERS, SETS, HASHES],
  },
  {
    name: 'applied-again',
    title: 'repeated requests that another leader applies a second time',
    workloads: ['counter'],
    faults: ['kill', 'pause'],
    minutes: 1,
    planted: 'M63',
    mustFail: [COUNTERS],
    // The workload notices that a repeated request got another response.
    mayStopFor: /, and when it was repeated /,
  },
  {
    name: 'quorum-of-reachable',
    title: 'replicas that take a majority of the reachable ones for a quorum',
    workloads: ['register', 'set'],
    faults: ['leader-apart'],
    minutes: 1,
    planted: 'M23b',
    mustFail: [REGISTERS, SETS, HASHES],
  },
];

/** `undefined` if the run is red because of an expected check. */
export function whatIsWrong(control: Control, verdict: Verdict): string | undefined {
  if (verdict.skipped !== null) return undefined;
  if (verdict.operations.ok === 0) return 'it is red, but only because no call ever succeeded';
  const failed = verdict.checks.filter(({ result }) => result === 'failed');
  if (failed.some((check) => isExpected(control, check))) return undefined;
  const names = failed.map(({ name }) => name).join(', ');
  return failed.length === 0
    ? 'it is green, although something is broken'
    : `it is red, but only because of other checks: ${names}`;
}

function isExpected({ mustFail, mayStopFor }: Control, { name, text }: Check): boolean {
  return mustFail.includes(name) || (name === RUN_ENDS && mayStopFor?.test(text) === true);
}
