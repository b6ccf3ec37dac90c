/** How the cluster must be set up for a fault. The needs of several faults are merged. */
import { isObject } from '../../../src/runtime/json-object.ts';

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
export function mergeObjects(first: object, second: object): object {
  const merged = new Map<string, unknown>(Object.entries(first));
  for (const [name, value] of Object.entries(second)) {
    const known = merged.get(name);
    merged.set(name, isObject(known) && isObject(value) ? { ...known, ...value } : value);
  }
  return Object.fromEntries(merged);
}
