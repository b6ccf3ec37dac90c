/** `npm run bench`: measures Synod, and etcd under the same load. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { runProgram } from '../src/process/command-line/program-run.ts';
import { isClean, measureCalm } from './bench/calm.ts';
import { measureCatchUps } from './bench/catch-up.ts';
import { measureRewrites, measureSnapshot } from './bench/compaction.ts';
import { isFailed } from './bench/daily/costs.ts';
import { measureCold, measureDaily } from './bench/daily/daily-work.ts';
import { measureDistance } from './bench/daily/distance.ts';
import { QUIET_ROWS } from './bench/daily/quiet-work.ts';
import { measureWear } from './bench/daily/wear.ts';
import { measureZones } from './bench/daily/zones.ts';
import { describeEnvironment } from './bench/environment.ts';
import { startEtcd } from './bench/etcd.ts';
import { type Check, runCheck } from './bench/etcdctl-checks.ts';
import { type Fault, timeFailovers } from './bench/failover.ts';
import { measureGrowth } from './bench/growth.ts';
import { measureIdle } from './bench/idle.ts';
import { measureInputs } from './bench/input-growth.ts';
import { hasFailed, measureTurns } from './bench/long-turns.ts';
import { measureManyKeys } from './bench/many-keys.ts';
import { measureMemory, type Memory, memoryOf } from './bench/memory.ts';
import { type BenchOptions, type Measure, parseOptions } from './bench/options.ts';
import { measurePaging } from './bench/paging.ts';
import { publish } from './bench/performance-page.ts';
import { setQuotas } from './bench/quotas.ts';
import { environmentText, type Report, reportText } from './bench/report.ts';
import { timeClusterRestarts, timeFollowerRestarts } from './bench/restart.ts';
import { measureArchive } from './bench/archive.ts';
import { measureResumed } from './bench/resumed-watches.ts';
import { type Contestant, fillStore, runRounds } from './bench/rounds.ts';
import { type Line, linesNamed, type Store, storeOf } from './bench/rows.ts';
import { expectGroupsWork } from './bench/scheduling-groups.ts';
import { startSynod } from './bench/synod.ts';
import { type System, SYSTEM_NAMES } from './bench/system.ts';
import { warmUp } from './bench/warm-up.ts';
import { measureStream, measureWatchers } from './bench/watchers.ts';
import { isWidthFailed } from './bench/width/width-table.ts';
import { measureWidth } from './bench/width/width.ts';
import { atExit } from '../src/dev/processes/at-exit.ts';

const REPLICAS = 3;
/** With the default, a run would end before Synod had to delete any history. */
const SHORT_HISTORY = { limits: { historyBytes: 16 * 1024 * 1024 } };
/** Two segments. A slow machine would need most of the run to fill the default. */
const REWRITE_HISTORY = { limits: { historyBytes: 128 * 1024 * 1024 } };

type Settings = Partial<typeof SHORT_HISTORY>;

class Bench {
  readonly #options: BenchOptions;
  readonly #directory: string;
  readonly #report: Report;

  constructor(options: BenchOptions, directory: string) {
    this.#options = options;
    this.#directory = directory;
    const environment = describeEnvironment(directory);
    const measured = { samples: [], memory: [], failovers: [], restarts: [], checks: [] };
    this.#report = { environment, options, ...measured };
  }

  /** Saves what was measured, even if a later measure fails. */
  async run(): Promise<void> {
    await this.#measure().finally(() => writeReport(this.#report));
  }

  async #measure(): Promise<void> {
    console.log(environmentText(this.#report));
    if (this.#wants('calm') && this.#options.calmParts.includes('grouped'))
      await expectGroupsWork();
    await this.#costs();
    const lines = this.#wants('load') ? linesNamed(this.#options.load) : [];
    const stores = new Set(lines.map(({ row }) => row.store));
    const linesOn = (store: string) => lines.filter(({ row }) => row.store === store);
    if (stores.delete('usual') || this.#wants('idle', 'restart', 'restart-all', 'paging')) {
      await this.#usualStore(linesOn('usual'));
    }
    for (const name of stores) {
      await this.#withClusters(name, storeOf(name, this.#options), (contestants) =>
        this.#rounds(contestants, linesOn(name)),
      );
    }
    if (this.#wants('memory') && this.#options.against === undefined) await this.#memory();
    if (this.#wants('datascale')) await this.#check('datascale');
    if (this.#wants('perf')) await this.#check('perf');
    if (this.#wants('failover')) await this.#failovers();
    if (this.#wants('calm')) await this.#calm();
    if (this.#wants('many')) await this.#manyKeys();
    if (this.#wants('growth')) await this.#growth();
    if (this.#wants('rewrites')) await this.#rewrites();
    if (this.#wants('snapshot')) await this.#snapshot();
    if (this.#wants('catch-up')) await this.#catchUps();
    if (this.#wants('resumed')) await this.#resumed();
    if (this.#wants('archive')) await this.#archive();
    if (this.#wants('watchers', 'stream')) await this.#watchers();
    if (this.#wants('turns')) await this.#turns();
    if (this.#wants('width')) await this.#width();
  }

  async #costs(): Promise<void> {
    const directory = join(this.#directory, 'costs');
    const plan = { ...this.#options, programs: this.#programs, directory };
    if (this.#wants('daily'))
      this.#report.daily = [
        ...(await measureDaily(plan, {}, QUIET_ROWS)),
        ...(await measureCold(plan)),
      ];
    if (this.#wants('zones'))
      this.#report.zones = await measureZones({ ...plan, replicas: REPLICAS });
    if (this.#wants('wear')) this.#report.wear = await measureWear({ ...plan, rows: undefined });
    if (this.#wants('distance'))
      this.#report.distance = await measureDistance(plan, plan.roundTripMs);
    if (this.#report.distance?.some(isFailed) === true) process.exitCode = 1;
  }

  async #usualStore(lines: readonly Line[]): Promise<void> {
    const [options, report] = [this.#options, this.#report];
    await this.#withClusters('usual', storeOf('usual', options), async (contestants) => {
      const systems = contestants.map(({ system }) => system);
      await this.#noteMemory(contestants, 'loaded');
      if (this.#wants('idle')) report.idle = await measureIdle(systems, options);
      if (this.#wants('paging')) report.paging = await measurePaging(systems, options);
      await this.#rounds(contestants, lines);
      if (lines.length > 0) await this.#noteMemory(contestants, 'after the rounds');
      // Synod comes last, because a restarted replica goes on scrubbing after it is ready.
      for (const system of systems.toReversed()) {
        if (this.#wants('restart')) report.restarts.unshift(await timeFollowerRestarts(system));
        if (this.#wants('restart-all'))
          report.restarts.push(...(await timeClusterRestarts(system)));
      }
    });
  }

  async #noteMemory(contestants: readonly Contestant[], when: Memory['when']): Promise<void> {
    if (this.#options.against !== undefined) return;
    this.#report.memory.push(...(await memoryOf(contestants, when)));
  }

  async #memory(): Promise<void> {
    const measure = async (contestants: readonly Contestant[]): Promise<void> => {
      this.#report.memory.push(...(await measureMemory(contestants)));
    };
    await this.#withClusters('memory', storeOf('usual', this.#options), measure, {});
  }

  async #rounds(contestants: readonly Contestant[], lines: readonly Line[]): Promise<void> {
    const samples = await runRounds(contestants, { ...this.#options, lines });
    this.#report.samples.push(...samples);
    if (samples.some(({ failures }) => failures > 0)) process.exitCode = 1;
  }

  async #warmUp(contestants: readonly Contestant[]): Promise<void> {
    for (const { system } of contestants) await warmUp(system, this.#options.warmUp);
  }

  /** Starts Synod and its rival, fills them and warms them up. Their data is deleted after the work. */
  async #withClusters(
    name: string,
    data: Store,
    work: (contestants: readonly Contestant[]) => Promise<void>,
    settings: Settings = SHORT_HISTORY,
  ): Promise<void> {
    const { against, quotas } = this.#options;
    const directory = join(this.#directory, name);
    const contestants: Contestant[] = [];
    if (this.#has('synod')) {
      const synod = await filledSynod('Synod', directory, data, settings);
      if (quotas !== undefined) await setQuotas(synod, quotas);
      contestants.push(synod);
    }
    if (against !== undefined) {
      const other = await filledSynod('other build', directory, data, settings, against);
      contestants.push({ ...other, isRival: true });
    } else if (this.#has('etcd')) {
      const system = await startEtcd(data.replicas, join(directory, 'etcd'));
      const etcd = { label: 'etcd', isRival: true, system, data };
      await fillStore(etcd);
      contestants.push(etcd);
    }
    await this.#warmUp(contestants);
    await work(contestants);
    await stopEach(contestants.map(({ system }) => system));
    remove(directory);
  }

  /** On new clusters with the default settings. */
  async #check(check: Check): Promise<void> {
    if (this.#report.environment.etcd === undefined) {
      console.log(`${check} is left out, because it needs etcd and etcdctl on the PATH`);
      return;
    }
    const directory = join(this.#directory, check);
    const systems: System[] = [];
    if (this.#has('synod')) systems.push(await startSynod({ replicas: REPLICAS, directory }));
    if (this.#has('etcd')) systems.push(await startEtcd(REPLICAS, join(directory, 'etcd')));
    this.#report.checks.push(...(await runCheck(check, systems, this.#options)));
    await stopEach(systems);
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
    this.#report.failovers.push(await timeFailovers(plan));
  }

  async #calm(): Promise<void> {
    this.#report.calm = await measureCalm(this.#programs, this.#directory, this.#options);
    if (this.#report.calm.some((one) => one.program === 'synod' && !isClean(one)))
      process.exitCode = 1;
  }

  async #manyKeys(): Promise<void> {
    const directory = join(this.#directory, 'many');
    const usual = storeOf('usual', this.#options);
    const keys = this.#options.manyKeys;
    const many = await filledSynod('many keys', directory, { ...usual, keys });
    const few = { ...(await filledSynod('few keys', directory, usual)), isRival: true };
    await this.#warmUp([many, few]);
    this.#report.manyKeys = await measureManyKeys(many, few, this.#options);
    await stopEach([many.system, few.system]);
  }

  async #growth(): Promise<void> {
    const isQuick = this.#options.quick === true;
    const { rows } = this.#options;
    this.#report.growth = await measureGrowth(join(this.#directory, 'growth'), isQuick, rows);
    this.#report.inputs = await measureInputs(isQuick, rows);
  }

  async #rewrites(): Promise<void> {
    const directory = join(this.#directory, 'rewrites');
    const synod = await startSynod({ replicas: REPLICAS, directory, settings: REWRITE_HISTORY });
    this.#report.rewrites = await measureRewrites(synod, this.#options);
    await synod.stop();
  }

  async #snapshot(): Promise<void> {
    const directory = join(this.#directory, 'snapshot');
    const synod = await startSynod({ replicas: REPLICAS, directory });
    this.#report.snapshot = await measureSnapshot(synod, this.#options);
    await synod.stop();
  }

  async #catchUps(): Promise<void> {
    const directory = join(this.#directory, 'catch-up');
    this.#report.catchUps = await measureCatchUps(this.#programs, directory, this.#options);
  }

  async #resumed(): Promise<void> {
    const results = [];
    for (const program of this.#programs) {
      const directory = join(this.#directory, `resumed-${program}`);
      const system = await (program === 'synod'
        ? startSynod({ replicas: 1, directory })
        : startEtcd(1, directory));
      results.push(...(await measureResumed(system, this.#options)));
      await system.stop();
    }
    this.#report.resumed = results;
  }

  async #archive(): Promise<void> {
    const directory = join(this.#directory, 'archive');
    const synod = await startSynod({ replicas: REPLICAS, directory });
    this.#report.archive = await measureArchive(synod, directory, {
      ...this.#options,
      ...storeOf('usual', this.#options),
    });
    await synod.stop();
  }

  async #watchers(): Promise<void> {
    const { watchers } = this.#options;
    const directory = join(this.#directory, 'watchers');
    const settings = { limits: { clientConnections: 2 * watchers } };
    const synod = await startSynod({ replicas: REPLICAS, directory, settings });
    if (this.#wants('watchers')) {
      await warmUp(synod, this.#options.warmUp);
      this.#report.deliveries = await measureWatchers(synod, watchers);
    }
    if (this.#wants('stream')) {
      this.#report.streamed = await measureStream(synod, this.#options);
    }
    await synod.stop();
  }

  async #turns(): Promise<void> {
    this.#report.turns = await measureTurns(join(this.#directory, 'turns'), this.#options);
    if (this.#report.turns.some(hasFailed)) process.exitCode = 1;
  }

  async #width(): Promise<void> {
    const directory = join(this.#directory, 'width');
    const plan = { ...this.#options, programs: this.#programs, directory };
    this.#report.width = await measureWidth(plan);
    if (this.#report.width.some(isWidthFailed)) process.exitCode = 1;
  }

  #wants(...measures: readonly Measure[]): boolean {
    return measures.some((one) => this.#options.measures.includes(one));
  }

  get #programs(): readonly System['name'][] {
    return SYSTEM_NAMES.filter((program) => this.#has(program));
  }

  #has(program: System['name']): boolean {
    const isInstalled = program === 'synod' || this.#report.environment.etcd !== undefined;
    return isInstalled && this.#options.systems.includes(program);
  }
}

async function filledSynod(
  label: string,
  parent: string,
  data: Store,
  settings: Settings = SHORT_HISTORY,
  checkout = '.',
): Promise<Contestant> {
  const system = await startSynod({
    replicas: data.replicas,
    directory: join(parent, label.replace(' ', '-')),
    main: join(checkout, 'dist/src/main.js'),
    settings,
  });
  const contestant = { label, isRival: false, system, data };
  await fillStore(contestant);
  return contestant;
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
  if (options.publish !== undefined) return publish(options.publish);
  const directory = options.directory ?? mkdtempSync(join(tmpdir(), 'synod-bench-'));
  mkdirSync(directory, { recursive: true });
  if (options.directory === undefined) atExit(() => remove(directory));
  await new Bench(options, directory).run();
}

/** Tries again if a replica that was just killed has written another file. */
function remove(directory: string): void {
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}

await runProgram('bench', () => main(parseOptions(process.argv.slice(2))), { showsBugs: true });
process.exit();
