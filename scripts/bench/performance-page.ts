/** Generates the figures of the performance page and the READMEs from the saved run. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { chartOf } from './chart.ts';
import { headlineText } from './headline.ts';
import { table } from './markdown.ts';
import { reportParts } from './report.ts';
import { readRun, type SavedRun, withRowsOf } from './saved-run.ts';

export const SAVED_RUN = 'docs/internals/benchmark.json';
const PERFORMANCE_PAGE = 'docs/guide/performance.md';
const GENERATED = /(?<=<!-- bench: (\S+) -->).*?(?=<!-- end -->)/gs;

/** The content of each file that shows figures of the run, by its path. */
export function filesShowing(run: SavedRun): Readonly<Record<string, string>> {
  const page = filled(PERFORMANCE_PAGE, { ...reportParts(run), setup: setupTable(run) });
  return {
    [PERFORMANCE_PAGE]: page,
    'README.md': filled('README.md', { speed: headlineText(run, 'en') }),
    'README.zh-CN.md': filled('README.zh-CN.md', { speed: headlineText(run, 'zh-CN') }),
    'docs/pictures/benchmark.svg': chartOf(page, 'en'),
    'docs/pictures/benchmark.zh-CN.svg': chartOf(page, 'zh-CN'),
  };
}

/**
 * Puts the rows of these reports, if any, into the saved run, and rewrites the files that show it.
 * Changes nothing if a report is refused or a figure is missing.
 */
export function publish(reports: readonly string[] = []): void {
  const run = reports.map(readRun).reduce(withRowsOf, readRun(SAVED_RUN));
  const files = { ...filesShowing(run), [SAVED_RUN]: JSON.stringify(run, undefined, 2) };
  for (const [file, content] of Object.entries(files)) writeFileSync(file, content);
  execFileSync('node_modules/.bin/oxfmt', Object.keys(files));
  console.log(`${PERFORMANCE_PAGE}, the READMEs and the comparison show ${SAVED_RUN}`);
}

/** Returns the page with the named part between each pair of markers. */
function filled(page: string, parts: Readonly<Record<string, string>>): string {
  const text = readFileSync(page, 'utf8');
  if (text.search(GENERATED) < 0) throw new Error(`${page} has lost its "bench:" markers`);
  return text.replaceAll(GENERATED, (_, name: string) => {
    const part = parts[name] ?? '';
    if (part === '') throw new Error(`${SAVED_RUN} lacks "${name}"; run the benchmark with it`);
    return `\n\n${part}\n\n`;
  });
}

function setupTable({ environment, options, updates = [] }: SavedRun): string {
  const lengths = [options, ...updates.map((one) => one.options)]
    .filter(({ measures }) => measures.some((name) => name !== 'catch-up'))
    .map(({ rounds, seconds }) => `${rounds} of ${seconds} s each`);
  const { cores, etcd, memoryMiB, node, processor, synod } = environment;
  const later = new Set(updates.map((one) => one.environment.synod).filter((one) => one !== synod));
  const others =
    later.size === 0
      ? ''
      : ` (${[...later].join(', ')} for the rows in [\`updates\`](../internals/benchmark.json))`;
  const rows = [
    ['hardware', `${cores} cores (${processor}), ${Math.round(memoryMiB / 1024)} GiB`],
    ['software', `Synod ${synod}${others}, Node ${node}, etcd ${etcd ?? 'not installed'}`],
    ['data', `${options.keys.toLocaleString('en-US')} keys, values of ${options.valueBytes} bytes`],
    ['repetitions', [...new Set(lengths)].join(', or ')],
  ];
  return table(['', ''], rows);
}
