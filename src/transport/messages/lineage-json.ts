/** A lineage on the wire: a flat array of slots and hashes. The runs come first, then its end. */
import { type ChainedHash, type Lineage, MAX_RUNS } from '../../storage/state/lineage.ts';
import { integer, refuse } from './json-checks.ts';

const MAX_NUMBERS = 2 * (MAX_RUNS + 1);
/** A safe integer has at most 16 digits, and a comma follows it. The rest is for field names. */
export const MAX_LINEAGE_BYTES = 17 * MAX_NUMBERS + 64;

/** The JSON field `lineage` with a comma before it, or nothing. */
export function lineageField(lineage: Lineage | undefined): string {
  if (lineage === undefined) return '';
  let runs = '';
  for (const { hash, slot } of lineage.runs) runs += `${slot},${hash},`;
  return `,"lineage":[${runs}${lineage.slot},${lineage.hash}]`;
}

export function parseLineage(value: unknown): Lineage {
  if (!Array.isArray(value) || value.length > MAX_NUMBERS) return refuse('not a lineage');
  const runs: ChainedHash[] = [];
  for (let at = 0; at < value.length; at += 2) {
    runs.push({
      slot: integer(value[at], runs.at(-1)?.slot ?? 1),
      hash: integer(value[at + 1], 0),
    });
  }
  const { hash, slot } = runs.pop() ?? refuse('an empty lineage');
  return { slot, hash, runs };
}
