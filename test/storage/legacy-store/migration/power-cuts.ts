/** Cuts the power during a migration. */
import { expect } from 'vitest';
import { MigrationBench, RAISED_AT } from './migration-bench.ts';

export const raised = (seed: number, options = {}): MigrationBench =>
  new MigrationBench(seed, options).applyUpTo(RAISED_AT);
export const isSaid = ({ lines }: MigrationBench, text: string): boolean =>
  lines.some((line) => line.includes(text));

/** Returns how often the migration resumed in the middle of the history. */
export function cutAtWrites(seed: number, every: number): number {
  const whole = raised(seed);
  const first = whole.writes;
  whole.runUntil(() => whole.isDone, 0.1);
  let resumed = 0;
  for (let cutAt = first + 1; cutAt <= whole.writes; cutAt += every) {
    const bench = raised(seed);
    bench.runUntil(() => bench.writes >= cutAt, 0.1);
    const { durablyApplied } = bench.state;
    bench.crash();
    expect(bench.state.appliedUpTo).toBeGreaterThanOrEqual(durablyApplied);
    bench.scrub();
    bench.runUntil(() => bench.isDone, 0.1);
    expect(bench.held()).toEqual(bench.expected());
    bench.scrub();
    expect(bench.state.hash).toBe(bench.hashOfNewEngine());
    const warnings = bench.lines.filter((line) => line.startsWith('warn'));
    expect(warnings.filter((line) => !line.endsWith('nothing had been copied yet'))).toEqual([]);
    resumed += Number(isSaid(bench, 'continues: the changes up to'));
  }
  return resumed;
}
