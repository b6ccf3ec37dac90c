/** Times each feature through each interface, beside etcd or else beside the bare HTTP request. */
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { missing } from '../../../src/runtime/assert.ts';
import { startEtcd } from '../etcd.ts';
import { comeToRest } from '../rounds.ts';
import { startWithAdmin } from '../synod.ts';
import { exactCpuMs, type SystemName } from '../system.ts';
import { warmUp } from '../warm-up.ts';
import { Bed, type Job } from './bed.ts';
import { BACKUP_JOBS, CLUSTER_JOBS } from './cluster-jobs.ts';
import { IMPORT, KEY_JOBS } from './key-jobs.ts';
import { cellsOf, type Cost, type WidthRow } from './width-table.ts';

export interface WidthPlan {
  readonly programs: readonly SystemName[];
  readonly directory: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly keys: number;
  readonly warmUp: number;
  readonly rows: RegExp | undefined;
}

/** One interface of one system. */
interface Way {
  readonly name: string;
  readonly system: SystemName;
  readonly call: (bed: Bed, n: number) => unknown;
  readonly isProgram?: true;
}

interface Pair {
  readonly row: string;
  readonly own: Way;
  readonly rival: Way | undefined;
}

const REPLICAS = 3;
/** `--keys` scales the sizes from `SCALED_FROM` on, as its share of `FULL_KEYS`. */
const FULL_KEYS = 100_000;
const SCALED_FROM = 2_000;
/** A sample repeats its call for this share of `--seconds`: 80 ms by default. */
const SAMPLE_SHARE = 1 / 100;
/** A job begins no further round after this share of `--seconds`. */
const JOB_SHARE = 1 / 4;
const NODE_START: Way = {
  name: "Node's start",
  system: 'synod',
  call: (b) => b.run([process.execPath, '-e', '0']),
  isProgram: true,
};
const FAILED: Cost = { serversMs: Number.NaN, callerMs: Number.NaN, timeMs: Number.NaN };
const JOBS = [...BACKUP_JOBS, ...KEY_JOBS, ...CLUSTER_JOBS, IMPORT];

export function widthRows(keys = FULL_KEYS): readonly string[] {
  return casesOf({ keys, programs: ['synod'], rows: undefined }).flatMap(({ pairs }) =>
    pairs.map(({ row }) => row),
  );
}

function casesOf({ keys, programs, rows }: Pick<WidthPlan, 'keys' | 'programs' | 'rows'>) {
  return JOBS.flatMap((job) =>
    (job.sizes ?? [1]).map((size) => {
      const n = size < SCALED_FROM ? size : Math.ceil((size * keys) / FULL_KEYS);
      const pairs = pairsOf(job, n, programs.includes('etcd'));
      return { job, n, pairs: pairs.filter(({ row }) => rows?.test(row) !== false) };
    }),
  ).filter(({ pairs }) => pairs.length > 0);
}

function pairsOf(job: Job, n: number, hasEtcd: boolean): readonly Pair[] {
  const way = (name: string, system: SystemName, call: Way['call'] | undefined): Way | undefined =>
    call === undefined || (system === 'etcd' && !hasEtcd) ? undefined : { name, system, call };
  const program = (one: Way | undefined): Way | undefined => one && { isProgram: true, ...one };
  const { port } = job;
  const grpc: Way['call'] | undefined = port && ((b) => port(b.grpc, b, n));
  const json: Way['call'] | undefined = port && job.json && ((b) => port(b.json, b, n));
  const [http, etcd] = [way('HTTP', 'synod', job.http), way('etcd', 'etcd', grpc)];
  const etcdctl = program(way('etcdctl', 'etcd', job.etcdctl));
  const pairs = [
    [http, etcd],
    [way('etcd port', 'synod', job.portOf === 'etcd' ? undefined : grpc), etcd],
    [way('etcd port, JSON', 'synod', json), way('etcd, JSON', 'etcd', json)],
    [way('client', 'synod', job.client), (job.clientBeside && etcdctl) ?? etcd ?? http],
    [program(way('CLI', 'synod', job.cli)), etcdctl ?? etcd ?? http],
  ];
  const what = job.what.replace('#', n.toLocaleString('en-US'));
  return pairs.flatMap(([own, rival]) => (own ? { row: `${what}: ${own.name}`, own, rival } : []));
}

export async function measureWidth(plan: WidthPlan): Promise<readonly WidthRow[]> {
  const beds = await startBeds(plan);
  const rows: WidthRow[] = [];
  let isWarm = false;
  for (const { job, n, pairs } of casesOf(plan)) {
    if (!isWarm && !BACKUP_JOBS.includes(job)) {
      for (const bed of beds) await warm(bed, plan.warmUp);
      isWarm = true;
    }
    const measured = await measureCase(job, n, pairs, beds, plan);
    for (const row of measured) console.log(cellsOf(row).join('  '));
    rows.push(...measured);
  }
  for (const bed of beds) await bed.client.close();
  // Nothing is needed of them any more, and a graceful end takes seconds.
  for (const { child } of beds.flatMap(({ system }) => system.replicas())) child.signal('SIGKILL');
  await Promise.all(beds.map(({ system }) => system.stop()));
  rmSync(plan.directory, { recursive: true, force: true });
  return rows;
}

async function startBeds(plan: WidthPlan): Promise<readonly Bed[]> {
  const directory = resolve(plan.directory);
  const synod = await startWithAdmin({ replicas: REPLICAS, directory: join(directory, 'synod') });
  const leader = await synod.cluster.leader();
  const beds = [new Bed(synod, leader, join(directory, 'synod-files'))];
  if (!plan.programs.includes('etcd')) return beds;
  const etcd = await startEtcd(REPLICAS, join(directory, 'etcd'));
  return [...beds, new Bed(etcd, await etcd.leader(), join(directory, 'etcd-files'))];
}

/** At Synod, a half of the plain puts go through the client, and so through `/v1`. */
function warm({ client, grpc, system }: Bed, writes: number): Promise<void> {
  return warmUp(system, writes, (n, key, value) =>
    system.name === 'synod' && n % 2 === 0
      ? client.put(key, value)
      : grpc.ask('Put', { key: Buffer.from(key), value }),
  );
}

async function measureCase(
  job: Job,
  n: number,
  pairs: readonly Pair[],
  beds: readonly Bed[],
  { rounds, seconds }: WidthPlan,
): Promise<readonly WidthRow[]> {
  const ways = [...new Set(pairs.flatMap((pair) => [pair.own, ...rivalsOf(pair)]))];
  const used = beds.filter(({ system }) => ways.some((way) => way.system === system.name));
  for (const bed of job.setUp === undefined ? [] : used) {
    await job.setUp?.(bed, n);
    if (n >= SCALED_FROM) await comeToRest(bed.system);
  }
  const costs = new Map(ways.map((way) => [way, new Array<Cost>()]));
  const endMs = performance.now() + 1_000 * seconds * JOB_SHARE;
  for (let round = 0; round < rounds && performance.now() < endMs; round += 1) {
    for (const way of round % 2 === 0 ? ways : ways.toReversed()) {
      const bed = used.find(({ system }) => system.name === way.system) ?? missing('its cluster');
      const steps = way === NODE_START ? {} : job;
      const cost = await sample(steps, way, bed, n, 1_000 * seconds * SAMPLE_SHARE).catch(
        (error: unknown) => {
          console.log(`FAILED: ${job.what} (${n}), ${way.name}: ${String(error)}`);
          return FAILED;
        },
      );
      costs.get(way)?.push(cost);
    }
  }
  return pairs.map((pair) => ({
    row: pair.row,
    own: costs.get(pair.own) ?? [],
    rivals: rivalsOf(pair).map((way) => ({ name: way.name, costs: costs.get(way) ?? [] })),
  }));
}

/** A program is compared with a bare request only together with the start of an empty one. */
function rivalsOf({ own, rival }: Pair): readonly Way[] {
  if (rival === undefined) return [];
  return own.isProgram && !rival.isProgram ? [rival, NODE_START] : [rival];
}

/** The mean cost of as many calls as fit into `lengthMs`, and at least one. */
async function sample(
  { before, leavesWork }: Pick<Job, 'before' | 'leavesWork'>,
  way: Way,
  bed: Bed,
  n: number,
  lengthMs: number,
): Promise<Cost> {
  const isLasting = leavesWork === true && n >= SCALED_FROM;
  const callerMs = (): number => {
    const { system, user } = process.cpuUsage();
    return way.isProgram ? bed.programsCpuMs : (system + user) / 1_000;
  };
  const sum = { serversMs: 0, callerMs: 0, timeMs: 0 };
  const endMs = performance.now() + lengthMs;
  const mayRepeat = (): boolean => before === undefined && performance.now() < endMs;
  let calls = 0;
  do {
    await before?.(bed, n);
    if (isLasting) await comeToRest(bed.system);
    sum.serversMs -= exactCpuMs(bed.system);
    sum.callerMs -= callerMs();
    sum.timeMs -= performance.now();
    do {
      await way.call(bed, n);
      calls += 1;
    } while (mayRepeat());
    sum.timeMs += performance.now();
    sum.callerMs += callerMs();
    if (isLasting) await comeToRest(bed.system);
    sum.serversMs += exactCpuMs(bed.system);
  } while (performance.now() < endMs);
  return {
    serversMs: way === NODE_START ? 0 : sum.serversMs / calls,
    callerMs: sum.callerMs / calls,
    timeMs: sum.timeMs / calls,
  };
}
