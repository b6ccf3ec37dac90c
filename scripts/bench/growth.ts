/**
 * `--only growth`: whether an operation costs more when there is more of something. Two clusters of
 * one replica get a usual number of it and ten times that (growth-subjects.ts). They then run the
 * same operations, one at a time and in turns. A row has the replica's CPU time for one operation,
 * and the bytes that it leaves in the history, the index and the segment files. The log is left
 * out, because it is cut at a fixed size.
 *
 * A flat cost has a ratio near 1, and one that grows with the number has up to 10. Both clusters
 * serve all rows, so that they are warm. `--quick` takes a tenth of the numbers and operations.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { waitFor } from '../../src/dev/processes/wait.ts';
import { unlessGone } from '../../test/harness/processes/process-usage.ts';
import { type Crowd, Port, type Subject, SUBJECTS } from './growth-subjects.ts';
import { table } from './markdown.ts';
import { startWithAdmin, type SynodSystem } from './synod.ts';
import { clusterCpuMs } from './system.ts';

const FIGURES = ['cpuMs', 'historyBytes', 'indexBytes', 'diskBytes'] as const;
type Figures = Readonly<Record<(typeof FIGURES)[number], number>>;

export interface Growth extends Pick<Subject, 'what' | 'operation' | 'usual'> {
  /** For one operation, at the usual number and at ten times that. */
  readonly few: Figures;
  readonly many: Figures;
}

interface Side {
  readonly system: SynodSystem;
  readonly crowd: Crowd;
}

const FACTOR = 10;
const ROUNDS = 4;
const ROUND_OPERATIONS = 100;
/** Long enough for a flush, as of which the sizes are reported. */
const FLUSH_MS = 300;
const CALM_MS = 60_000;
const LIMITS = { clientConnections: 30_000, watches: 30_000 };

export async function measureGrowth(
  directory: string,
  isQuick: boolean,
  only = /(?:)/,
): Promise<Growth[]> {
  const subjects = SUBJECTS.filter(({ what }) => only.test(what));
  if (subjects.length === 0) return [];
  const systems = [
    await start(join(directory, 'few')),
    await start(join(directory, 'many')),
  ] as const;
  const scale = isQuick ? 1 / FACTOR : 1;
  const rows: Growth[] = [];
  for (const { gather, operation, usual: full, what } of subjects) {
    const usual = full * scale;
    const sideOf = async (system: SynodSystem, count: number): Promise<Side> => ({
      system,
      crowd: await gather(new Port(await system.leader()), count),
    });
    const sides = await Promise.all([
      sideOf(systems[0], usual),
      sideOf(systems[1], FACTOR * usual),
    ]);
    rows.push({ what, operation, usual, ...(await compare(sides, ROUND_OPERATIONS * scale)) });
    await Promise.all(sides.map(disperse));
  }
  await Promise.all(systems.map((system) => system.stop()));
  return rows;
}

async function start(directory: string): Promise<SynodSystem> {
  const system = await startWithAdmin({ replicas: 1, directory, settings: { limits: LIMITS } });
  const port = new Port(await system.leader());
  await port.send('POST', '/v1/access/tokens', { name: 'flush', rules: [] });
  port.close();
  return system;
}

/** Waiters that leave are work for the replica, which must not fall into the next row. */
async function disperse({ crowd: { leave, port }, system }: Side): Promise<void> {
  await leave?.();
  port.close();
  await sleep(FLUSH_MS);
  const isCalm = async () => (await system.put(port.replica, 'calm', CALM_MS)) || undefined;
  await waitFor(isCalm, { what: 'a write after the clients have left', limitMs: CALM_MS });
}

async function compare([few, many]: readonly [Side, Side], operations: number) {
  /** Returns the CPU time. */
  const round = async ({ crowd, system }: Side): Promise<number> => {
    const beforeMs = clusterCpuMs(system);
    for (let left = operations; left > 0; left -= 1) await crowd.operate();
    return clusterCpuMs(system) - beforeMs;
  };
  await Promise.all([round(few), round(many)]);
  const before = await Promise.all([totalsOf(few, 0), totalsOf(many, 0)]);
  let [fewMs, manyMs] = [0, 0];
  for (let left = ROUNDS; left > 0; left -= 1) {
    fewMs += await round(few);
    manyMs += await round(many);
  }
  const after = await Promise.all([totalsOf(few, fewMs), totalsOf(many, manyMs)]);
  const forOne = (side: 0 | 1): Figures => {
    const of = (name: keyof Figures): number =>
      (after[side][name] - before[side][name]) / (ROUNDS * operations);
    return {
      cpuMs: of('cpuMs'),
      historyBytes: of('historyBytes'),
      indexBytes: of('indexBytes'),
      diskBytes: of('diskBytes'),
    };
  };
  return { few: forOne(0), many: forOne(1) };
}

async function totalsOf({ crowd, system }: Side, cpuMs: number): Promise<Figures> {
  // A few slots may wait seconds for their flush, but not a change of access control. Its own
  // 80 bytes are in the figures, which only `--quick` shows.
  await crowd.port.send('PUT', '/v1/access/tokens/flush', { rules: [] });
  await sleep(FLUSH_MS);
  const { clientUrl, plan } = system.cluster.replica(1);
  const metrics = await (await fetch(`${clientUrl}/metrics`)).text();
  const gauge = (name: string): number =>
    Number(new RegExp(`^${name} (\\S+)`, 'm').exec(metrics)?.[1]);
  const diskBytes = readdirSync(plan.directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.segment'))
    .reduce(
      (sum, name) => sum + (unlessGone(() => statSync(join(plan.directory, name)).size) ?? 0),
      0,
    );
  return {
    cpuMs,
    historyBytes: gauge('synod_history_bytes'),
    indexBytes: gauge('synod_key_memory_bytes'),
    diskBytes,
  };
}

export function growthText(rows: readonly Growth[]): string {
  return table(
    ['among', 'operation', 'CPU, ms', 'history, bytes', 'index, bytes', 'disk, bytes', 'CPU ratio'],
    rows.map(({ few, many, operation, usual, what }) => [
      `${usual}; ${FACTOR * usual} ${what}`,
      operation,
      ...FIGURES.map((name) =>
        [few, many].map((side) => side[name].toFixed(name === 'cpuMs' ? 2 : 0)).join('; '),
      ),
      (many.cpuMs / few.cpuMs).toFixed(1),
    ]),
  );
}
