/** Puts the systems under the same load, one after the other, for several rounds. */
import { applyLoad, type Generator, type LoadResult } from './load.ts';
import { type ProcessorTime, processorTime, timePerRequest } from './processor-time.ts';
import { residentMiB } from '../../test/harness/processes/process-usage.ts';
import { type System } from './system.ts';

export interface LoadCase {
  readonly operation: 'put' | 'get' | 'transaction';
  readonly connections: number;
}

export interface Sample extends LoadCase {
  readonly round: number;
  readonly system: System['name'];
  readonly replicas: number;
  readonly result: LoadResult;
  /** The leader's processor time for each request, in microseconds. */
  readonly leaderUs: number;
  /** The same of all replicas together. */
  readonly allUs: number;
  /** The same of each replica, by thread. The leader comes first. */
  readonly replicasUs: readonly ProcessorTime[];
}

export interface Memory {
  readonly system: System['name'];
  readonly when: 'loaded' | 'after the rounds';
  readonly leaderMiB: number;
}

export interface RoundsPlan {
  readonly systems: readonly System[];
  readonly cases: readonly LoadCase[];
  readonly rounds: number;
  readonly seconds: number;
  readonly keys: number;
  readonly valueBytes: number;
  readonly generator: Generator;
}

const WARM_UP_S = 3;
const WARM_UP_CONNECTIONS = 64;

export async function runRounds(plan: RoundsPlan): Promise<readonly Sample[]> {
  const operations = new Set(plan.cases.map(({ operation }) => operation));
  for (const system of plan.systems) {
    for (const operation of operations) {
      const warmUp = { operation, connections: WARM_UP_CONNECTIONS };
      await measure(system, warmUp, { ...plan, seconds: Math.min(WARM_UP_S, plan.seconds) }, 0);
    }
  }
  const samples: Sample[] = [];
  for (let round = 1; round <= plan.rounds; round += 1) {
    // The systems take turns at being measured first.
    const order = round % 2 === 1 ? plan.systems : plan.systems.toReversed();
    for (const one of plan.cases) {
      for (const system of order) {
        const sample = await measure(system, one, plan, round);
        samples.push(sample);
        console.log(lineOf(sample));
      }
    }
  }
  return samples;
}

async function measure(
  system: System,
  one: LoadCase,
  plan: RoundsPlan,
  round: number,
): Promise<Sample> {
  const leader = await system.leader();
  const followers = system.replicas().filter(({ id }) => id !== leader.id);
  const pids = [leader, ...followers].map(({ child }) => child.pid);
  const before = pids.map((pid) => ({ pid, time: processorTime(pid) }));
  const result = await applyLoad(plan.generator, {
    system: system.name,
    url: leader.clientUrl,
    seconds: plan.seconds,
    keys: plan.keys,
    valueBytes: plan.valueBytes,
    ...one,
  });
  const replicasUs = before.map(({ pid, time }) =>
    timePerRequest(time, processorTime(pid), result.requests),
  );
  const leaderUs = replicasUs[0]?.total ?? Number.NaN;
  const allUs = replicasUs.reduce((sum, { total }) => sum + total, 0);
  const measured = { result, leaderUs, allUs, replicasUs };
  return { ...one, round, system: system.name, replicas: pids.length, ...measured };
}

function lineOf(sample: Sample): string {
  const { result } = sample;
  const rate = `${Math.round(result.perSecond)}/s`.padStart(9);
  const latency = `p50 ${result.p50Ms.toFixed(2)} ms  p99 ${result.p99Ms.toFixed(2)} ms`;
  const failed = result.failures === 0 ? '' : `  ${result.failures} FAILED`;
  const what = `${sample.operation.padEnd(3)} ${String(sample.connections).padStart(4)}`;
  const leader = `leader ${sample.leaderUs.toFixed(0)}, all ${sample.allUs.toFixed(0)} us a request`;
  return `round ${sample.round}  ${sample.system.padEnd(9)}  ${what}  ${rate}  ${latency}  ${leader}${failed}`;
}

export async function leaderMemory(
  systems: readonly System[],
  when: Memory['when'],
): Promise<readonly Memory[]> {
  return Promise.all(
    systems.map(async (system) => {
      const leader = await system.leader();
      return { system: system.name, when, leaderMiB: residentMiB(leader.child.pid) };
    }),
  );
}
