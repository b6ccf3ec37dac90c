/**
 * Which cluster level (paxos/cluster-level.ts) a replica supports. It follows from the version,
 * which every status message and probe response contains.
 */
import { FIRST_LEVEL, type Level } from '../paxos/cluster-level.ts';
import { assert } from '../runtime/assert.ts';

/** The first version that supports each cluster level, newest first. */
const KNOWN_SINCE: readonly { readonly level: Level; readonly since: readonly number[] }[] = [
  { level: 10, since: [0, 10, 0] },
  { level: 9, since: [0, 9, 0] },
];

/** The highest cluster level that a version supports. An older or unknown one gets the first. */
export function newestLevelOf(version: string): Level {
  const numbers = /^(\d+)\.(\d+)\.(\d+)/.exec(version)?.slice(1).map(Number);
  if (numbers === undefined) return FIRST_LEVEL;
  const known = KNOWN_SINCE.find(({ since }) => isAtLeast(numbers, since));
  return known?.level ?? FIRST_LEVEL;
}

/** The first version that supports a cluster level. */
export function firstVersionOf(level: Level): string {
  const known = KNOWN_SINCE.findLast((one) => one.level >= level);
  assert(known !== undefined, 'each level has a version');
  return known.since.join('.');
}

function isAtLeast(version: readonly number[], since: readonly number[]): boolean {
  const at = since.findIndex((number, index) => version[index] !== number);
  return at === -1 || (version[at] ?? 0) > (since[at] ?? 0);
}
