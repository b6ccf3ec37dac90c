/** Generates the tables of the performance page from the saved run of the benchmark. */
import { readFileSync, writeFileSync } from 'node:fs';
import { chartOf } from './chart.ts';
import { table } from './markdown.ts';
import { reportParts } from './report.ts';
import { readRun, type SavedRun, withRowsOf } from './saved-run.ts';

export const PERFORMANCE_PAGE = 'docs/guide/performance.md';
const SAVED_RUN = 'docs/internals/benchmark.json';
const GENERATED = /(?<=<!-- bench: (\S+) -->).*?(?=<!-- end -->)/gs;

/** Returns the page with the named part of the report between each pair of markers. */
export function performancePage(): string {
  const report = readRun(SAVED_RUN);
  const parts: Record<string, string> = { ...reportParts(report), setup: setupTable(report) };
  return readFileSync(PERFORMANCE_PAGE, 'utf8').replaceAll(GENERATED, (_, name: string) => {
    const part = parts[name] ?? '';
    if (part === '') throw new Error(`${SAVED_RUN} lacks "${name}"; run the benchmark with it`);
    return `\n\n${part}\n\n`;
  });
}

/** Writes the page, and the READMEs' charts of it. */
export function writePerformancePage(): void {
  const page = performancePage();
  writeFileSync(PERFORMANCE_PAGE, page);
  writeFileSync('docs/pictures/benchmark.svg', chartOf(page, 'en'));
  writeFileSync('docs/pictures/benchmark.zh-CN.svg', chartOf(page, 'zh-CN'));
  console.log(`${PERFORMANCE_PAGE} and its charts show ${SAVED_RUN}`);
}

/** Puts the rows of these reports into the saved run. Changes nothing if one is refused. */
export function publish(files: readonly string[]): void {
  const run = files.map(readRun).reduce(withRowsOf, readRun(SAVED_RUN));
  writeFileSync(SAVED_RUN, `${JSON.stringify(run, undefined, 2)}\n`);
  writePerformancePage();
}

function setupTable({ environment, options, updates = [] }: SavedRun): string {
  const lengths = [options, ...updates.map((one) => one.options)]
    .filter(({ measures }) => measures.some((name) => name !== 'catch-up'))
    .map(({ rounds, seconds }) => `${rounds} of ${seconds} s each`);
  const { cores, etcd, memoryMiB, node, processor } = environment;
  const rows = [
    ['hardware', `${cores} cores (${processor}), ${Math.round(memoryMiB / 1024)} GiB`],
    ['software', `Node ${node}, etcd ${etcd ?? 'not installed'}`],
    ['data', `${options.keys.toLocaleString('en-US')} keys, values of ${options.valueBytes} bytes`],
    ['rounds', [...new Set(lengths)].join(', or ')],
  ];
  return table(['', ''], rows);
}
