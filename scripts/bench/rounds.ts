/** Puts two systems under the same load, one after the other, for several rounds. */
import { setTimeout as pause } from 'node:timers/promises';

import { mainThreadMs, processorSeconds } from '../../test/harness/processes/process-usage.ts';
import { deleteAll } from './deletion.ts';
import { applyLoad, COUNTED_LIMIT_S, fill, type LoadResult } from './load.ts';
import { PortWatchers } from './port-watchers.ts';
import type { Api, Data } from './requests.ts';
import type { Line } from './rows.ts';
import { clusterCpuMs, type System, type SystemReplica } from './system.ts';

export interface Contestant {
  readonly label: string;
  /** The rival is what Synod is compared with: etcd, or another cluster of Synod. */
  readonly isRival: boolean;
  readonly system: System;
  readonly data: Data;
}

export interface Sample extends LoadResult {
  readonly row: string;
  readonly api: Api;
  readonly isRival: boolean;
  readonly round: number;
  /** CPU time for each request, in microseconds. */
  readonly leaderUs: number;
  /** Of the leader. Absent for etcd, which works on any of its threads. */
  readonly mainThreadUs?: number;
  readonly allUs: number;
  readonly generatorUs: number;
}

export interface RoundsPlan {
  readonly lines: readonly Line[];
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUp: number;
}

interface Heat extends Line {
  readonly contestant: Contestant;
}

const US_PER_MS = 1_000;
const US_PER_S = 1_000_000;
/** A cluster is at rest when it uses at most this share of a core for a step. */
const REST = { share: 0.3, stepMs: 100, steps: 20 };

export async function runRounds(
  contestants: readonly Contestant[],
  { lines, rounds, seconds, warmUp }: RoundsPlan,
): Promise<readonly Sample[]> {
  const rows = [...new Set(lines.map(({ row }) => row))].map((row) => {
    const apis = lines.filter((line) => line.row === row).map(({ api }) => api);
    return contestants.flatMap((contestant) => {
      const hasV1 = contestant.system.name === 'synod';
      const own = new Set(apis.map((api) => (api === 'v1' && !hasV1 ? 'grpc' : api)));
      return [...own].map((api): Heat => ({ row, api, contestant }));
    });
  });
  await warmUpKinds(rows.flat(), warmUp);
  const samples: Sample[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    // The systems take turns at being measured first.
    for (const heat of rows.flatMap((heats) => (round % 2 === 1 ? heats : heats.toReversed()))) {
      const sample = { ...(await measure(heat, seconds)), round };
      samples.push(sample);
      console.log(progressOf(heat.contestant, sample));
    }
  }
  return samples;
}

/** Sends `count` requests of each kind, with the most clients. A store of fewer keys gets fewer. */
async function warmUpKinds(heats: readonly Heat[], count: number): Promise<void> {
  const kinds = heats
    .filter(({ row }) => row.isUnread !== true)
    .toSorted((a, b) => a.row.clients - b.row.clients)
    .map((heat) => [`${heat.contestant.label} ${heat.row.operation} ${heat.api}`, heat] as const);
  for (const { api, contestant, row } of new Map(kinds).values()) {
    const { data, system } = contestant;
    const { clients, operation } = row;
    if (operation === 'delete' || operation === 'watch') continue;
    const url = urlOf(await system.leader(), api);
    const length = { seconds: COUNTED_LIMIT_S, count: Math.min(count, data.keys) };
    await applyLoad({ ...data, ...length, api, url, clients, operation });
    await comeToRest(system);
  }
}

function urlOf({ clientUrl, etcdUrl }: SystemReplica, api: Api): string {
  return api === 'v1' ? clientUrl : etcdUrl;
}

/** The CPU time includes what the cluster still does for the requests after the last one. */
async function measure(heat: Heat, seconds: number): Promise<Omit<Sample, 'round'>> {
  const { api, row } = heat;
  const { isRival, system } = heat.contestant;
  if (row.isUnread === true) await fillStore(heat.contestant);
  const leader = await system.leader();
  const [allMs, leaderS] = [clusterCpuMs(system), processorSeconds(leader.child.pid)];
  const mainMs = mainThreadMs(leader.child.pid);
  const before = process.cpuUsage();
  const result = await load(heat, urlOf(leader, api), seconds);
  const generator = process.cpuUsage(before);
  await comeToRest(system);
  const costs = {
    allUs: ((clusterCpuMs(system) - allMs) * US_PER_MS) / result.requests,
    leaderUs: ((processorSeconds(leader.child.pid) - leaderS) * US_PER_S) / result.requests,
    ...(system.name === 'synod' && {
      mainThreadUs: ((mainThreadMs(leader.child.pid) - mainMs) * US_PER_MS) / result.requests,
    }),
    generatorUs: (generator.user + generator.system) / result.requests,
  };
  if (row.operation === 'delete') await fillStore(heat.contestant);
  return { row: row.name, api, isRival, ...result, ...costs };
}

function load({ api, contestant, row }: Heat, url: string, seconds: number): Promise<LoadResult> {
  const { clients, operation } = row;
  const spec = { ...contestant.data, api, url, clients, seconds };
  if (operation === 'delete') return deleteAll(spec);
  if (operation === 'watch') return new PortWatchers(spec).run();
  return applyLoad({ ...spec, operation });
}

export async function fillStore({ data, label, system }: Contestant): Promise<void> {
  const { perSecond } = await fill((await system.leader()).etcdUrl, data);
  console.log(`${label}: ${data.keys} keys written in ${(data.keys / perSecond).toFixed(1)} s`);
  await comeToRest(system);
}

/** Otherwise the work that one system has put off would slow down the other. */
export async function comeToRest(system: System): Promise<void> {
  for (let step = 0; step < REST.steps; step += 1) {
    const beforeMs = clusterCpuMs(system);
    await pause(REST.stepMs);
    if (!(clusterCpuMs(system) - beforeMs > REST.share * REST.stepMs)) return;
  }
}

function progressOf({ label }: Contestant, sample: Sample): string {
  const { allUs, api, failures, generatorUs, leaderUs, p50Ms, perSecond, round, row } = sample;
  return [
    `round ${round}`,
    `${row}/${api}`.padEnd(19),
    label.padEnd(11),
    `${Math.round(perSecond)}/s`.padStart(9),
    `p50 ${p50Ms.toFixed(2)} ms`,
    `${allUs.toFixed(0)} µs, leader ${leaderUs.toFixed(0)}, generator ${generatorUs.toFixed(0)}`,
    ...(failures === 0 ? [] : [`${failures} FAILED`]),
  ].join('  ');
}

/** The samples of one line, of Synod and of its rival. */
export function samplesOf(samples: readonly Sample[], row: string, api: Api) {
  const of = (isRival: boolean, wanted: Api): readonly Sample[] =>
    samples.filter((one) => one.row === row && one.isRival === isRival && one.api === wanted);
  const rival = of(true, api);
  return {
    own: of(false, api),
    rival: rival.length > 0 || api !== 'v1' ? rival : of(true, 'grpc'),
  };
}

/** Compares samples of the same round, because a disturbance then affects both systems. */
export function ratiosOf(
  { own, rival }: ReturnType<typeof samplesOf>,
  figure: 'perSecond' | 'p50Ms',
): readonly number[] {
  return own.flatMap((ours) =>
    rival.filter(({ round }) => round === ours.round).map((other) => ours[figure] / other[figure]),
  );
}
