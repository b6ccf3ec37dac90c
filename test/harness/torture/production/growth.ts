/**
 * The verdict on growth. Caches, the log and the history fill in the first third of a run. After
 * that, a resource is bounded if its median in the last third is about that of the second third.
 */
import type { Check } from '../run-record.ts';

/** In a shorter run the caches fill until late, so only the ceilings apply. */
export const GROWTH_MINUTES = 10;

/** A figure that could not be read is `NaN`. */
export interface Usage {
  readonly name: string;
  readonly pid: number;
  readonly atMs: number;
  /** Resident, without mapped files. */
  readonly memoryMiB: number;
  /** After the latest full garbage collection. */
  readonly heapMiB: number;
  readonly openFiles: number;
  readonly diskMiB: number;
}

/**
 * `noise` is how far a median may rise. It does not depend on the length of the run, so a longer
 * run finds a slower leak. `ceiling` applies to each sample, also of processes that are restarted.
 */
const RESOURCES = [
  { field: 'memoryMiB', title: 'memory in MiB', noise: 40, ceiling: 512 },
  { field: 'heapMiB', title: 'heap in MiB', noise: 6, ceiling: 128 },
  { field: 'openFiles', title: 'open files', noise: 30, ceiling: 1_000 },
  { field: 'diskMiB', title: 'disk in MiB', noise: 64, ceiling: 512 },
] as const;

type Resource = (typeof RESOURCES)[number];

/** `lasting` names the processes that must have lived through the run. */
export function checkGrowth(
  samples: readonly Usage[],
  lasting: readonly string[],
): readonly Check[] {
  const names = new Set([...lasting, ...samples.map(({ name }) => name)]);
  return [...names].map((name) => {
    const own = samples.filter((sample) => sample.name === name);
    const isLasting = lasting.includes(name);
    const parts = RESOURCES.map((resource) => judge(own, resource, isLasting));
    const problems = parts.flatMap(({ problem }) => problem ?? []);
    if (isLasting && own.some(({ pid }) => pid !== own[0]?.pid)) {
      problems.push('it was restarted, which hides its growth');
    }
    return {
      name: `${name} is bounded`,
      result: problems.length === 0 ? 'passed' : 'failed',
      text: parts.map(({ text }) => text).join('; '),
      findings: problems.map((text) => ({ text })),
    };
  });
}

function judge(
  samples: readonly Usage[],
  { ceiling, field, noise, title }: Resource,
  isLasting: boolean,
): { readonly text: string; readonly problem?: string } {
  const values = samples.map((sample) => sample[field]);
  const third = Math.floor(values.length / 3);
  const before = quantile(values.slice(third, 2 * third), 0.5);
  const after = quantile(values.slice(2 * third), 0.5);
  const peak = quantile(values, 1);
  const text = `${title} ${before} to ${after}, peak ${peak}`;
  if (Number.isNaN(before + after)) return { text, problem: `${title}: not measured` };
  if (peak > ceiling) return { text, problem: `${text}: above ${ceiling}` };
  if (isLasting && after - before > noise)
    return { text, problem: `${text}: grew by more than ${noise}` };
  return { text };
}

function quantile(values: readonly number[], share: number): number {
  const sorted = values.filter(Number.isFinite).toSorted((a, b) => a - b);
  return Math.round(sorted[Math.floor(share * (sorted.length - 1))] ?? Number.NaN);
}
