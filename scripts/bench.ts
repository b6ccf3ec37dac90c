/** `npm run bench`: measures Synod, and etcd under the same load. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { runProgram } from '../src/process/command-line/program-run.ts';
import { measureCalm } from './bench/calm.ts';
import { compareBuilds } from './bench/compare-builds.ts';
import { measureRewrites, measureSnapshot } from './bench/compaction.ts';
import { describeEnvironment } from './bench/environment.ts';
import { fillEtcd, startEtcd } from './bench/etcd.ts';
import { measurePorts } from './bench/etcd-port.ts';
import { type Fault, timeFailovers } from './bench/failover.ts';
import { measureIdle } from './bench/idle.ts';
import { KEY_DIGITS, KEY_PREFIX } from './bench/load.ts';
import { type BenchOptions, parseOptions } from './bench/options.ts';
import { hasFailed, measureTurns } from './bench/long-turns.ts';
import { measureManyKeys } from './bench/many-keys.ts';
import { measurePaging } from './bench/paging.ts';
import { environmentText, type Report, reportText } from './bench/report.ts';
import { timeRestarts } from './bench/restart.ts';
import { type LoadCase, leaderMemory, runRounds, type Sample } from './bench/rounds.ts';
import { fillSynod, startSynod, throughEtcdPort } from './bench/synod.ts';
import type { System } from './bench/system.ts';
import { measureStream, measureWatchers } from './bench/watchers.ts';
import { atExit } from '../src/dev/processes/at-exit.ts';

const REPLICAS = 3;
const MORE_REPLICAS = 5;
const MORE_REPLICAS_CASE: LoadCase = { operation: 'put', connections: 64 };
const TRANSACTIONS_CASE: LoadCase = { operation: 'transaction', connections: 16 };
const VALUE_SIZES = [16, 256, 4_096, 65_536];
const SIZES_CASE: LoadCase = { operation: 'put', connections: 64 };
/** Limits the number of keys when their values are large. */
const SIZES_LIMIT_BYTES = 256 * 1024 * 1024;
/** Limits the clients that fill Synod at once with large values: each put must succeed. */
const FILL_BYTES = 1024 * 1024;
const COST_CASES: readonly LoadCase[] = [
  { operation: 'put', connections: 64 },
  { operation: 'put', connections: 256 },
];

interface Data {
  readonly keys: number;
  readonly valueBytes: number;
}

interface StartOptions {
  readonly directory?: string;
  readonly data?: Data;
}

class Bench {
  readonly #options: BenchOptions;
  readonly #directory: string;
  readonly #report: Report;

  constructor(options: BenchOptions, directory: string) {
    this.#options = options;
    this.#directory = directory;
    const environment = describeEnvironment(directory);
    const wrk =
      options.generator === 'auto' ? environment.wrk !== undefined : options.generator === 'wrk';
    this.#report = {
      environment,
      options,
      generator: wrk ? 'wrk' : 'own',
      samples: [],
      memory: [],
      failovers: [],
      restarts: [],
    };
  }

  async run(): Promise<Report> {
    console.log(environmentText(this.#report));
    const { against, measures } = this.#options;
    if (against !== undefined) {
      await this.#compare(against);
      return this.#report;
    }
    if (measures.includes('load') || measures.includes('restart')) await this.#loadAndRestart();
    if (measures.includes('five')) await this.#fiveReplicas();
    if (measures.includes('transactions')) await this.#transactions();
    if (measures.includes('failover')) await this.#failovers();
    if (measures.includes('calm')) await this.#calm();
    if (measures.includes('sizes')) await this.#sizes();
    if (measures.includes('cost')) await this.#cost();
    if (measures.includes('idle')) await this.#idle();
    if (measures.includes('many')) await this.#manyKeys();
    if (measures.includes('rewrites')) await this.#rewrites();
    if (measures.includes('snapshot')) await this.#snapshot();
    if (measures.includes('watchers') || measures.includes('stream')) await this.#watchers();
    if (measures.includes('turns')) await this.#turns();
    if (measures.includes('etcd-port') || measures.includes('paging')) await this.#etcdPort();
    return this.#report;
  }

  async #compare(checkout: string): Promise<void> {
    const { generator } = this.#report;
    const [directory, before] = [join(this.#directory, 'here'), join(this.#directory, 'there')];
    const here = await startSynod({ replicas: REPLICAS, directory });
    const main = join(checkout, 'dist/src/main.js');
    const other = await startSynod({ replicas: REPLICAS, directory: before, main });
    const plan = { ...this.#options, generator };
    this.#report.comparisons = await compareBuilds(here, other, plan);
    await stopEach([here, other]);
  }

  async #loadAndRestart(): Promise<void> {
    const { operations, connections, measures } = this.#options;
    const systems = await this.#startEach(REPLICAS);
    if (measures.includes('load')) {
      const loaded = await leaderMemory(systems, 'loaded');
      const cases = operations.flatMap((operation) =>
        connections.map((count) => ({ operation, connections: count })),
      );
      await this.#addRounds(systems, cases);
      this.#report.memory = [...loaded, ...(await leaderMemory(systems, 'after the rounds'))];
    }
    for (const system of measures.includes('restart') ? systems : []) {
      this.#report.restarts = [...this.#report.restarts, ...(await timeRestarts(system))];
    }
    await stopEach(systems);
  }

  async #fiveReplicas(): Promise<void> {
    const systems = await this.#startEach(MORE_REPLICAS);
    await this.#addRounds(systems, [MORE_REPLICAS_CASE]);
    await stopEach(systems);
  }

  async #transactions(): Promise<void> {
    const directory = join(this.#directory, 'transactions');
    const systems = await this.#startEach(REPLICAS, { directory });
    await this.#addRounds(systems, [TRANSACTIONS_CASE]);
    await stopEach(systems);
  }

  /** Each size gets new clusters, so that none finds the history of another. */
  async #sizes(): Promise<void> {
    this.#report.sizes = [];
    for (const valueBytes of VALUE_SIZES) {
      const most = Math.floor(SIZES_LIMIT_BYTES / valueBytes);
      const data = { valueBytes, keys: Math.min(this.#options.keys, most) };
      const directory = join(this.#directory, `values-of-${valueBytes}`);
      const systems = await this.#startEach(REPLICAS, { directory, data });
      const samples = await this.#rounds(systems, [SIZES_CASE], data);
      this.#report.sizes = [...this.#report.sizes, { ...data, samples }];
      await stopEach(systems);
      rmSync(directory, { recursive: true, force: true });
    }
  }

  async #cost(): Promise<void> {
    const systems = await this.#startEach(REPLICAS, { directory: join(this.#directory, 'cost') });
    this.#report.cost = await this.#rounds(systems, COST_CASES);
    await stopEach(systems);
  }

  async #idle(): Promise<void> {
    const systems = await this.#startEach(REPLICAS, { directory: join(this.#directory, 'idle') });
    this.#report.idle = await measureIdle(systems, this.#options);
    await stopEach(systems);
  }

  async #addRounds(systems: readonly System[], cases: readonly LoadCase[]): Promise<void> {
    const samples = await this.#rounds(systems, cases);
    this.#report.samples = [...this.#report.samples, ...samples];
  }

  async #rounds(
    systems: readonly System[],
    cases: readonly LoadCase[],
    { keys, valueBytes }: Data = this.#options,
  ): Promise<readonly Sample[]> {
    const { rounds, seconds } = this.#options;
    const { generator } = this.#report;
    const named = systems.flatMap((system) => this.#underEachName(system));
    return runRounds({ systems: named, cases, rounds, seconds, keys, valueBytes, generator });
  }

  /** One cluster of etcd is measured over HTTP and over gRPC. */
  #underEachName(system: System): readonly System[] {
    if (system.name === 'synod') return [system];
    const names = this.#options.systems.filter((name) => name !== 'synod');
    return names.map((name) => ({ ...system, name }));
  }

  async #failovers(): Promise<void> {
    if (this.#has('synod')) {
      await this.#synodFailovers();
      await this.#synodCutOffs();
    }
    if (this.#has('etcd')) {
      const etcd = await startEtcd(REPLICAS, join(this.#directory, 'etcd-failover'));
      await this.#time(etcd, 'ended');
      await this.#time(etcd, 'killed');
      await this.#time(etcd, 'stopped');
      await etcd.stop();
    }
  }

  async #synodFailovers(): Promise<void> {
    const directory = join(this.#directory, 'direct');
    const synod = await startSynod({ replicas: REPLICAS, directory });
    await this.#time(synod, 'ended');
    await this.#time(synod, 'killed');
    await this.#time(synod, 'stopped');
    await synod.stop();
  }

  async #synodCutOffs(): Promise<void> {
    const directory = join(this.#directory, 'linked');
    const synod = await startSynod({ replicas: REPLICAS, directory, linkHost: '127.0.0.1' });
    await this.#time(synod, 'cut off');
    await synod.stop();
  }

  async #time(system: System, fault: Fault): Promise<void> {
    const repeats = this.#options.failovers;
    const plan = { system, fault, repeats };
    this.#report.failovers = [...this.#report.failovers, await timeFailovers(plan)];
  }

  async #calm(): Promise<void> {
    const programs = (['synod', 'etcd'] as const).filter((program) => this.#has(program));
    this.#report.calm = await measureCalm(programs, this.#directory, this.#options);
  }

  async #manyKeys(): Promise<void> {
    const directory = join(this.#directory, 'many');
    const synod = await startSynod({ replicas: REPLICAS, directory });
    const { generator } = this.#report;
    this.#report.manyKeys = await measureManyKeys(synod, { ...this.#options, generator });
    await synod.stop();
  }

  async #rewrites(): Promise<void> {
    const directory = join(this.#directory, 'rewrites');
    const synod = await startSynod({ replicas: REPLICAS, directory });
    const { generator } = this.#report;
    this.#report.rewrites = await measureRewrites(synod, { ...this.#options, generator });
    await synod.stop();
  }

  async #snapshot(): Promise<void> {
    const directory = join(this.#directory, 'snapshot');
    const synod = await startSynod({ replicas: REPLICAS, directory });
    const { generator } = this.#report;
    this.#report.snapshot = await measureSnapshot(synod, { ...this.#options, generator });
    await synod.stop();
  }

  async #watchers(): Promise<void> {
    const { measures, watchers } = this.#options;
    const directory = join(this.#directory, 'watchers');
    const settings = { limits: { clientConnections: 2 * watchers } };
    const synod = await startSynod({ replicas: REPLICAS, directory, settings });
    if (measures.includes('watchers')) {
      this.#report.deliveries = await measureWatchers(synod, watchers);
    }
    if (measures.includes('stream')) {
      this.#report.streamed = await measureStream(synod, this.#options);
    }
    await synod.stop();
  }

  async #turns(): Promise<void> {
    this.#report.turns = await measureTurns(join(this.#directory, 'turns'), this.#options);
    if (this.#report.turns.some(hasFailed)) process.exitCode = 1;
  }

  /** Both systems get all requests in etcd's API, also those that write the keys first. */
  async #etcdPort(): Promise<void> {
    const { keys, measures, valueBytes } = this.#options;
    const systems: System[] = [];
    if (this.#has('synod')) {
      const directory = join(this.#directory, 'synod-port');
      systems.push(
        throughEtcdPort(await startSynod({ replicas: REPLICAS, directory, etcd: true })),
      );
    }
    if (this.#has('etcd'))
      systems.push(await startEtcd(REPLICAS, join(this.#directory, 'etcd-port')));
    for (const system of systems) {
      await timed(`${system.name}: ${keys} keys written`, async () =>
        fillEtcd(await system.leader(), { keys, valueBytes, key: keyOf }),
      );
    }
    const plan = { ...this.#options, generator: this.#report.generator };
    if (measures.includes('paging')) this.#report.paging = await measurePaging(systems, plan);
    if (measures.includes('etcd-port')) this.#report.port = await measurePorts(systems, plan);
    await stopEach(systems);
  }

  /** Starts the selected systems, and writes all keys. */
  async #startEach(
    replicas: number,
    { directory: parent = this.#directory, data = this.#options }: StartOptions = {},
  ): Promise<readonly System[]> {
    const { keys, valueBytes } = data;
    const most = Math.max(1, Math.floor(FILL_BYTES / valueBytes));
    const connections = Math.min(this.#options.fillConnections, most);
    const systems: System[] = [];
    if (this.#has('synod')) {
      const directory = join(parent, `synod-${replicas}`);
      const synod = await startSynod({ replicas, directory });
      systems.push(synod);
      await timed(`synod: ${keys} keys written`, async () =>
        fillSynod(await synod.leader(), { keys, valueBytes, connections }),
      );
    }
    if (this.#has('etcd')) {
      const etcd = await startEtcd(replicas, join(parent, `etcd-${replicas}`));
      systems.push(etcd);
      const fill = { keys, valueBytes, key: keyOf };
      await timed(`etcd: ${keys} keys written`, async () => fillEtcd(await etcd.leader(), fill));
    }
    return systems;
  }

  #has(program: 'synod' | 'etcd'): boolean {
    const { systems } = this.#options;
    if (program === 'synod') return systems.includes('synod');
    return systems.some((name) => name !== 'synod') && this.#report.environment.etcd !== undefined;
  }
}

function keyOf(n: number): string {
  return KEY_PREFIX + String(n).padStart(KEY_DIGITS, '0');
}

async function timed(what: string, work: () => Promise<unknown>): Promise<void> {
  const started = performance.now();
  await work();
  console.log(`${what} in ${((performance.now() - started) / 1_000).toFixed(1)} s`);
}

async function stopEach(systems: readonly System[]): Promise<void> {
  await Promise.all(systems.map((system) => system.stop()));
}

function writeReport(report: Report): void {
  const started = report.environment.started.replaceAll(/[:.]/g, '-');
  const file = report.options.json ?? join('runs', `bench-${started}.json`);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${JSON.stringify(report, undefined, 2)}\n`);
  console.log(`\n${reportText(report)}\n\nThe full report is in ${file}`);
}

async function main(options: BenchOptions): Promise<void> {
  const directory = options.directory ?? mkdtempSync(join(tmpdir(), 'synod-bench-'));
  mkdirSync(directory, { recursive: true });
  if (options.directory === undefined) atExit(() => remove(directory));
  writeReport(await new Bench(options, directory).run());
}

/** Tries again if a replica that was just killed has written another file. */
function remove(directory: string): void {
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}

await runProgram('bench', () => main(parseOptions(process.argv.slice(2))), { showsBugs: true });
process.exit();
