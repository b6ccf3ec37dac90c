/** Messages between the web UI and the worker that tests the user's code. */
import type { Lab } from '../../../course/labs.ts';
import type { Failure } from '../../../course/labs/search.ts';

/** A test request for the worker, sent together with a `MessagePort` for its reports. */
export interface Job {
  readonly lab: Lab;
  readonly source: string;
}

export type Report =
  /** The worker's heartbeat, with the number of runs completed. */
  | { readonly type: 'running'; readonly runs: number }
  | { readonly type: 'passed' }
  | { readonly type: 'failed'; readonly failure: Failure };
