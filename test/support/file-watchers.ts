/** Real Traefik and Prometheus, which watch files. Both end with the test. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { z } from 'zod';
import { startChild } from '../../src/dev/processes/child.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { findProgram } from '../harness/compatibility/programs.ts';
import { temporaryFolder } from './temporary-folder.ts';
import { eventually } from './until.ts';

/** Arguments for a test's `skip`. */
export const WITHOUT_WATCHERS = [
  ['traefik', 'prometheus'].some((name) => findProgram(name) === undefined),
  'traefik or prometheus is not installed',
] as const;

export interface WatchingTraefik {
  /** Where it serves its routes. */
  readonly url: string;
  /** The rule of each router from the files, by the router's name. */
  rules(): Promise<Record<string, string>>;
}

export interface WatchingPrometheus {
  /** The labels of each target that it scrapes, with its address as `instance`. */
  targets(): Promise<Record<string, string>[]>;
}

const routersSchema = z.array(
  z.object({ name: z.string(), provider: z.string(), rule: z.string() }),
);
const targetsSchema = z.object({
  data: z.object({
    activeTargets: z.array(z.object({ labels: z.record(z.string(), z.string()) })),
  }),
});

/** A router with the service `ping@internal` responds with 200, and needs no server behind it. */
export async function startTraefik(
  kind: 'directory' | 'filename',
  watched: string,
): Promise<WatchingTraefik> {
  const [web, api] = await freePorts(2);
  start('traefik', [
    `--entrypoints.web.address=127.0.0.1:${web}`,
    `--entrypoints.traefik.address=127.0.0.1:${api}`,
    `--providers.file.${kind}=${watched}`,
    '--providers.providersthrottleduration=10ms',
    '--api.insecure=true',
    '--ping.manualrouting=true',
    '--global.checknewversion=false',
    '--global.sendanonymoususage=false',
  ]);
  const rules = async (): Promise<Record<string, string>> =>
    Object.fromEntries(
      routersSchema
        .parse(await get(`http://127.0.0.1:${api}/api/http/routers?per_page=1000`))
        .filter(({ provider }) => provider === 'file')
        .map(({ name, rule }) => [name.replace(/@file$/, ''), rule]),
    );
  await eventually(async () => Boolean(await rules()), 'Traefik to start');
  return { url: `http://127.0.0.1:${web}`, rules };
}

/** Finds its targets in the files that match `patterns`. Only its watch tells it of a change. */
export async function startPrometheus(...patterns: readonly string[]): Promise<WatchingPrometheus> {
  const [folder, [port]] = [temporaryFolder(), await freePorts(1)];
  const job = {
    job_name: 'files',
    scrape_interval: '100ms',
    file_sd_configs: [{ files: patterns, refresh_interval: '1h' }],
  };
  writeFileSync(path.join(folder, 'config.yaml'), JSON.stringify({ scrape_configs: [job] }));
  start('prometheus', [
    `--config.file=${path.join(folder, 'config.yaml')}`,
    `--storage.tsdb.path=${path.join(folder, 'data')}`,
    `--web.listen-address=127.0.0.1:${port}`,
    '--scrape.discovery-reload-interval=100ms',
    '--log.level=error',
  ]);
  const targets = async (): Promise<Record<string, string>[]> =>
    targetsSchema
      .parse(await get(`http://127.0.0.1:${port}/api/v1/targets`))
      .data.activeTargets.map(({ labels }) => labels);
  await eventually(async () => Boolean(await targets()), 'Prometheus to start');
  return { targets };
}

function start(program: string, flags: readonly string[]): void {
  const child = startChild(program, flags, { output: (line) => console.error(line) });
  onTestFinished(async () => {
    child.signal('SIGKILL');
    await child.ended;
  });
}

async function get(url: string): Promise<unknown> {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
  return response.json();
}
