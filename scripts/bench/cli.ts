/** How long `synod get` takes, beside what any Node program needs for less. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { median } from './latency.ts';
import { table } from './markdown.ts';
import type { System } from './system.ts';

/** The times of each program, by its label. The first is the base of the ratios. */
export type CliTimes = Readonly<Record<string, readonly number[]>>;

const RUNS_IN_A_ROUND = 10;
const KEY = 'cli';
const PUT_LIMIT_MS = 10_000;

/** The programs take turns. Their first run fills the caches, and does not count. */
export async function measureCli(system: System, rounds: number): Promise<CliTimes> {
  const leader = await system.leader();
  if (!(await system.put(leader, KEY, PUT_LIMIT_MS))) throw new Error('the key was not written');
  const url = `${leader.clientUrl}/v1/kv/${KEY}`;
  const bare = `require('http').get('${url}', (response) => response.pipe(process.stdout))`;
  const programs = Object.entries({
    'node -e 0': ['-e', '0'],
    'a bare request with node:http': ['-e', bare],
    'synod get': ['dist/cli/synod.cjs', 'get', KEY, '--endpoints', leader.clientUrl],
  }).map(([label, args]) => ({ label, args, timesMs: new Array<number>() }));
  for (let run = 0; run <= rounds * RUNS_IN_A_ROUND; run += 1) {
    for (const { args, timesMs } of programs) {
      const startMs = performance.now();
      await promisify(execFile)(process.execPath, args);
      if (run > 0) timesMs.push(performance.now() - startMs);
    }
  }
  return Object.fromEntries(programs.map(({ label, timesMs }) => [label, timesMs]));
}

export function cliText(times: CliTimes): string {
  const baseMs = median(Object.values(times)[0] ?? []);
  const rows = Object.entries(times).map(([label, timesMs]) => {
    const ms = median(timesMs);
    return [label, `${ms.toFixed(0)} ms`, (ms / baseMs).toFixed(2)];
  });
  return table(['from the start of a program to its end', 'median', 'ratio'], rows);
}
