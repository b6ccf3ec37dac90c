/** The data inside a report: JSON, compressed with gzip, and encoded as base64. */
import type { Sample, Verdict } from '../run-record.ts';

/** For one check. The folder of the run has all findings. */
export const MAX_FINDINGS_SHOWN = 200;

/** `open`: the run ended before the operation did, so its outcome is unknown too. */
export type Outcome = 'ok' | 'failed' | 'unknown' | 'open';

export interface Payload {
  readonly verdict: Verdict;
  /** The time of the last recorded event. */
  readonly endUs: number;
  /** Each string of the operations once. The first is empty. */
  readonly strings: readonly string[];
  /** By workload, then by number. */
  readonly processes: readonly PackedProcess[];
  /** Sorted by start time. */
  readonly faults: readonly FaultSpan[];
  readonly samples: readonly Sample[];
}

export interface PackedProcess {
  readonly workload: string;
  readonly process: number;
  readonly operations: readonly PackedOperation[];
}

/**
 * Small numbers, so that half a million operations need only a few MB. Those from `call` to `error`
 * are indices in `strings`.
 */
export type PackedOperation = readonly [
  sincePreviousEndUs: number,
  durationUs: number,
  outcome: Outcome,
  call: number,
  key: number,
  value: number,
  result: number,
  error: number,
  replica: number | null,
];

export interface FaultSpan {
  readonly fault: string;
  readonly text: string;
  readonly replicas: readonly number[];
  readonly beginUs: number;
  /** Equal to `beginUs` for a momentary fault; `null` if it lasted until the end of the run. */
  readonly endUs: number | null;
}

export function resultOf({ skipped, result }: Verdict): Verdict['result'] | 'skipped' {
  return skipped === null ? result : 'skipped';
}
