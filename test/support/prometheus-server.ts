/** A real Prometheus with the shipped alerts, for which a minute lasts a second. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { type Child, startChild } from '../../src/dev/processes/child.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { RULES_FILE } from './prometheus.ts';

export const hasPrometheus = spawnSync('prometheus', ['--version']).status === 0;

const SHORTENED_MS = { s: 1000 / 60, m: 1000, h: 60_000, d: 1_440_000 } as const;

/** Shortens each range in brackets, and each `for`. */
function shortened(text: string): string {
  return text.replaceAll(
    /(?<=\[|for: )(\d+)([smhd])\b/g,
    (_, count: string, unit: keyof typeof SHORTENED_MS) =>
      `${Math.ceil(Number(count) * SHORTENED_MS[unit])}ms`,
  );
}

const labelsSchema = z.record(z.string(), z.string());
const resultSchema = z.array(
  z.object({ metric: labelsSchema, value: z.tuple([z.number(), z.string()]) }),
);
const alertsSchema = z.array(
  z.object({ labels: labelsSchema, annotations: labelsSchema, state: z.string() }),
);

export class Prometheus {
  readonly #child: Child;
  readonly #url: string;

  private constructor(child: Child, url: string) {
    this.#child = child;
    this.#url = url;
  }

  /**
   * Scrapes the replicas twice: as the job `synod` at the guide's interval, and as the job `default`
   * at that of Prometheus. The instances are named `1`, `2` and so on.
   */
  static async start(
    folder: string,
    clientUrls: readonly string[],
    token?: string,
  ): Promise<Prometheus> {
    const targets = clientUrls.map((url, at) => ({
      targets: [new URL(url).host],
      labels: { instance: String(at + 1) },
    }));
    const job = {
      static_configs: targets,
      ...(token && { authorization: { credentials: token } }),
    };
    const config = {
      global: { evaluation_interval: '250ms' },
      rule_files: ['rules.yaml'],
      scrape_configs: [
        { job_name: 'synod', scrape_interval: '250ms', ...job },
        { job_name: 'default', scrape_interval: '1s', ...job },
      ],
    };
    writeFileSync(join(folder, 'rules.yaml'), shortened(readFileSync(RULES_FILE, 'utf8')));
    writeFileSync(join(folder, 'prometheus.yaml'), JSON.stringify(config));
    const [port] = await freePorts(1);
    const flags = [
      `--config.file=${join(folder, 'prometheus.yaml')}`,
      `--storage.tsdb.path=${join(folder, 'prometheus')}`,
      `--web.listen-address=127.0.0.1:${port}`,
      '--scrape.discovery-reload-interval=100ms',
      '--log.level=error',
    ];
    const child = startChild('prometheus', flags, { output: (line) => console.error(line) });
    return new Prometheus(child, `http://127.0.0.1:${port}/api/v1`);
  }

  /** The current values of a query, whose ranges are shortened. */
  async values(query: string): Promise<readonly number[]> {
    const { result } = await this.#get(`query?query=${encodeURIComponent(shortened(query))}`);
    return resultSchema.parse(result).map(({ value }) => Number(value[1]));
  }

  /** The alerts of the job `synod` that fire or are pending. */
  async alerts(): Promise<z.infer<typeof alertsSchema>> {
    const { alerts } = await this.#get('alerts');
    return alertsSchema.parse(alerts).filter(({ labels }) => labels['job'] === 'synod');
  }

  async close(): Promise<void> {
    this.#child.signal('SIGKILL');
    await this.#child.ended;
  }

  async #get(path: string): Promise<Record<string, unknown>> {
    const response = await fetch(`${this.#url}/${path}`);
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return z.object({ data: z.looseObject({}) }).parse(await response.json()).data;
  }
}
