/**
 * Everything that is recorded about one run, from which the report is made. Times are whole µs
 * since the start of the run, by one monotonic clock for all processes.
 *
 * The folder of a run, `runs/NAME/TIME`:
 *
 *     verdict.json            `Verdict`
 *     history/WORKLOAD.jsonl  what its clients saw (test/harness/checkers/history.ts), one event a line
 *     faults.jsonl            `FaultMark`, one a line
 *     samples.jsonl           `Sample`, one a line
 *     replica-N.log           what the replica logged, JSON lines
 *     report.html             all of it to look at
 *     trace.jsonl             calls, faults, status and findings in the order of time (trace.ts)
 */
import type { HistoryEvent } from '../checkers/history.ts';

export interface Check {
  /** For instance `register: linearizable`, or `service is back`. */
  readonly name: string;
  /** `failed` and `undecided` make the run red. */
  readonly result: 'passed' | 'failed' | 'undecided' | 'skipped';
  /** One line with the figures of the check, or why it was skipped. */
  readonly text: string;
  /** What is wrong, in the order of time. Each finding may have several lines. */
  readonly findings: readonly Finding[];
}

export interface Finding {
  readonly text: string;
  /**
   * The start of the call whose response shows the problem; `undefined` if it is not a single call.
   */
  readonly atUs?: number;
  readonly process?: number;
}

/**
 * A fault has a mark at its start and one at its end. A momentary fault has a single mark, `once`.
 */
export interface FaultMark {
  readonly time: number;
  readonly type: 'begin' | 'end' | 'once';
  /** Pairs `begin` and `end`. */
  readonly id: number;
  /** The fault's name, such as `partition`. */
  readonly fault: string;
  /** For people: `isolate replica 2`. */
  readonly text: string;
  /** The ids of the affected replicas. */
  readonly replicas: readonly number[];
  /** Set in an `end` or a `once` if the fault had no effect, so that it does not count. */
  readonly isVain?: true;
}

/** The status of one replica, taken several times a second while it answers. */
export interface Sample {
  readonly time: number;
  readonly replica: number;
  readonly role: string;
  readonly leader: number | null;
  /** The highest ballot that it has promised. */
  readonly ballot: { readonly round: number; readonly leader: number } | null;
  readonly chosenUpTo: number;
  readonly appliedUpTo: number;
  readonly residentMiB: number | null;
}

export interface Verdict {
  readonly name: string;
  readonly result: 'green' | 'red';
  /** Why this host cannot execute the run; `null` if it can. If set, ignore everything else. */
  readonly skipped: string | null;
  readonly workloads: readonly string[];
  readonly faults: readonly string[];
  readonly replicas: number;
  readonly seed: number;
  readonly minutes: number;
  readonly commit: string;
  /** ISO 8601. */
  readonly startedAt: string;
  readonly host: { readonly node: string; readonly kernel: string; readonly cores: number };
  readonly operations: Counts;
  /** `null`: not within the limit. */
  readonly recovery: {
    /** From the end of the faults until a write was answered. */
    readonly serviceMs: number | null;
    /** From the end of the faults until all replicas were ready. */
    readonly readyMs: number | null;
    /** From the end of the last call until all replicas reported the same hash. */
    readonly equalMs: number | null;
  };
  readonly checks: readonly Check[];
  /** How many messages the links delayed, dropped, damaged and so on. */
  readonly messages: Readonly<Record<string, number>>;
}

export interface Counts {
  readonly ok: number;
  readonly failed: number;
  readonly unknown: number;
}

export interface RunRecord {
  readonly verdict: Verdict;
  /** By workload. Process numbers are unique in the whole run. */
  readonly histories: ReadonlyMap<string, readonly HistoryEvent[]>;
  readonly faults: readonly FaultMark[];
  readonly samples: readonly Sample[];
}
