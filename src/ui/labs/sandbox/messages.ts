/** Between the web UI and the worker that tests the reader's code. */
import type { Lab } from '../../../course/labs.ts';
import type { Failure } from '../../../course/labs/search.ts';

/** It comes with the port for the reports. */
export interface Job {
  readonly lab: Lab;
  readonly source: string;
}

export type Report =
  /** A sign of life, with the number of runs so far. */
  | { readonly type: 'running'; readonly runs: number }
  | { readonly type: 'passed' }
  | { readonly type: 'failed'; readonly failure: Failure };
