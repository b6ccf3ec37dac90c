/** A fault is something that is done to a running cluster repeatedly, and undone each time. */
import type { Random } from '../simulator/random.ts';
import type { Links } from '../../../src/dev/links/links.ts';
import type { ReplicaClient } from './client.ts';
import type { TortureCluster } from './cluster.ts';
import type { Needs } from './needs.ts';

/** Marks the end of a fault. `isVain`: the fault had no effect, and does not count. */
export type EndMark = (text?: string, isVain?: boolean) => void;

export interface FaultContext {
  readonly cluster: TortureCluster;
  readonly links: Links;
  readonly random: Random;
  /**
   * False if other faults may occur at the same time. Expectations that they could break are
   * skipped.
   */
  readonly isAlone?: boolean;
  /** A client for each replica, as in workloads. */
  clients(): readonly ReplicaClient[];
  /** True when all faults must end. An episode then ends soon. */
  isOver(): boolean;
  /** Waits while a fault lasts: for this time, or until the run is over. */
  lasts(ms: number): Promise<void>;
  /**
   * Marks the start of a fault in the run and on the terminal. Returns a function that marks its
   * end.
   */
  begin(text: string, replicas: readonly number[]): EndMark;
  /** Marks a momentary fault. `isVain`: it had no effect. */
  once(text: string, replicas: readonly number[], isVain?: boolean): void;
  /**
   * Records the result of a check of the fault's own, in addition to those of the workloads.
   * `undefined`: it passed. A finding makes the run red.
   */
  expect(what: string, finding: string | undefined): void;
}

export interface Fault {
  /** In the style of file names, for instance `partition`. */
  readonly name: string;
  /** A stable number such as `N5`, for verdict.json. Options accept it in place of the name. */
  readonly id: string;
  readonly title: string;
  readonly needs?: Needs;
  /** Why this host cannot cause the fault; `undefined` if it can. Called before anything starts. */
  missing?(): Promise<string | undefined>;
  /**
   * Runs one episode: breaks something in a healthy cluster, waits, and repairs it. Called again
   * and again, with pauses, until the time is over. If the time ends during an episode, `heal`
   * repairs the rest.
   */
  episode(context: FaultContext): Promise<void>;
  /**
   * Repairs everything after the last episode. The run itself heals the links, and starts and
   * resumes the replicas.
   */
  heal?(context: FaultContext): Promise<void>;
}
