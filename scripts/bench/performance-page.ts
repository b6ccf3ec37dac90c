/** Generates the tables of the performance page from the saved run of the benchmark. */
import { readFileSync } from 'node:fs';
import { table } from './markdown.ts';
import { type Report, reportParts } from './report.ts';

export const PERFORMANCE_PAGE = 'docs/guide/performance.md';
const SAVED_RUN = 'docs/internals/benchmark.json';
const GENERATED = /(?<=<!-- bench: (\S+) -->).*?(?=<!-- end -->)/gs;

/** Returns the page with the named part of the report between each pair of markers. */
export function performancePage(): string {
  // JSON stores NaN as null.
  const report: Report = JSON.parse(
    readFileSync(SAVED_RUN, 'utf8'),
    (_, value: unknown) => value ?? Number.NaN,
  );
  const parts: Record<string, string> = { ...reportParts(report), setup: setupTable(report) };
  return readFileSync(PERFORMANCE_PAGE, 'utf8').replaceAll(GENERATED, (_, name: string) => {
    const part = parts[name] ?? '';
    if (part === '') throw new Error(`${SAVED_RUN} lacks "${name}"; run the benchmark with it`);
    return `\n\n${part}\n\n`;
  });
}

function setupTable({ environment, options }: Report): string {
  const { cores, etcd, memoryMiB, node, processor } = environment;
  const rows = [
    ['hardware', `${cores} cores (${processor}), ${Math.round(memoryMiB / 1024)} GiB`],
    ['software', `Node ${node}, etcd ${etcd ?? 'not installed'}`],
    ['data', `${options.keys.toLocaleString('en-US')} keys, values of ${options.valueBytes} bytes`],
    ['rounds', `${options.rounds} of ${options.seconds} s each`],
  ];
  return table(['', ''], rows);
}
