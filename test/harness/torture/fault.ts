/** A fault is something that is done to a running cluster repeatedly, and undone each time. */
import type { Random } from '../simulator/random.ts';
import type { Links } from '../../../src/dev/links/links.ts';
import type { ReplicaClient } from './client.ts';
import type { TortureCluster } from './cluster.ts';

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

/** How the cluster must be set up for a fault. The needs of several faults are merged. */
export interface Needs {
  /**
   * Runs the replicas with the preloaded shim (src/dev/shim), for faults of disks and
   * clocks.
   */
  readonly shim?: boolean;
  /** Puts each data directory on a disk of its own with this size. */
  readonly diskBytes?: number;
  /** Additional configuration of each replica. */
  readonly settings?: object;
  /** How many more replicas to prepare, but not start, so that a fault can add them. */
  readonly spares?: number;
  /** Arguments for node, before the script. */
  readonly nodeArguments?: readonly string[];
  /** Another `main.js`, built with a planted bug for a negative control. */
  readonly main?: string;
}

export interface Fault {
  /** In the style of file names, for instance `partition`. */
  readonly name: string;
  /** As in docs/internals/fault-injection.md: `N5`. */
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

/**
 * Merges the needs of several faults. Later settings override earlier ones. Of sizes and counts,
 * the largest wins.
 */
export function mergeNeeds(all: readonly Needs[]): Needs {
  const diskBytes = most(all.map((needs) => needs.diskBytes));
  const spares = most(all.map((needs) => needs.spares));
  const main = all.findLast((needs) => needs.main !== undefined)?.main;
  return {
    shim: all.some((needs) => needs.shim === true),
    settings: all.reduce<object>((merged, { settings = {} }) => mergeObjects(merged, settings), {}),
    nodeArguments: [...new Set(all.flatMap(({ nodeArguments = [] }) => nodeArguments))],
    ...(diskBytes === undefined ? {} : { diskBytes }),
    ...(spares === undefined ? {} : { spares }),
    ...(main === undefined ? {} : { main }),
  };
}

function most(numbers: readonly (number | undefined)[]): number | undefined {
  const given = numbers.filter((number) => number !== undefined);
  return given.length === 0 ? undefined : Math.max(...given);
}

/** Merges sections such as `limits` and `timing`, one level deep. */
function mergeObjects(first: object, second: object): object {
  const merged = new Map<string, unknown>(Object.entries(first));
  for (const [name, value] of Object.entries(second)) {
    const known = merged.get(name);
    merged.set(name, isObject(known) && isObject(value) ? { ...known, ...value } : value);
  }
  return Object.fromEntries(merged);
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}
