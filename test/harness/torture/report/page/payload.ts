/**
 * The data of the page: a gzip stream, encoded as base64. It contains the length of a header (4
 * bytes, little endian), the header (JSON), and the operations. These are stored by column, as
 * varints, so that half a million of them need only a few MB.
 */

/** In the order of the data. */
export const COLUMNS = [
  /** µs since the start of the previous operation. */
  'begin',
  /** µs. */
  'duration',
  /** An index in `ENDINGS`. */
  'ending',
  /** An index in `rows`. */
  'row',
  /** An index in `calls`. */
  'f',
  /** Indices in `texts`, as `asked`, `got` and `error`. */
  'key',
  'asked',
  /** 0 if the result adds nothing to the request. */
  'got',
  /** 0 if there is none. */
  'error',
  /** The id plus 1; 0 if it is not known. */
  'replica',
] as const;

export type ColumnName = (typeof COLUMNS)[number];

/** `open`: the run ended before the operation did, so its outcome is unknown too. */
export const ENDINGS = ['ok', 'failed', 'unknown', 'open'] as const;

export interface Header {
  /** The time of the last recorded event. */
  readonly endUs: number;
  readonly count: number;
  /** The size of each column, in the order of `COLUMNS`. */
  readonly columnBytes: readonly number[];
  /** The first text is empty. */
  readonly texts: readonly string[];
  readonly calls: readonly string[];
  /** The processes, grouped by workload. */
  readonly rows: readonly Row[];
  readonly faults: readonly FaultSpan[];
  readonly replicas: readonly ReplicaSamples[];
  readonly findings: readonly FindingPlace[];
}

export interface Row {
  readonly workload: string;
  readonly process: number;
}

export interface FaultSpan {
  readonly fault: string;
  readonly text: string;
  readonly replicas: readonly number[];
  readonly beginUs: number;
  /**
   * The same as `beginUs` for a momentary fault; `null` if the fault lasted until the end of the
   * run.
   */
  readonly endUs: number | null;
}

/** The samples of one replica, by column. */
export interface ReplicaSamples {
  readonly replica: number;
  readonly timeUs: readonly number[];
  readonly role: readonly string[];
  readonly leader: readonly (number | null)[];
  /** `round.leader`; empty if there is none. */
  readonly ballot: readonly string[];
  readonly chosenUpTo: readonly number[];
  readonly residentMiB: readonly (number | null)[];
}

export interface FindingPlace {
  readonly atUs: number;
  readonly process: number | null;
}
