/** The rate and the processor time of Synod's etcd port, and of etcd under the same load. */
import { ETCD_APIS, type EtcdApi } from '../../test/harness/etcd-wire/wire.ts';
import { processorSeconds } from '../../test/harness/processes/process-usage.ts';
import { median } from './latency.ts';
import { applyLoad, type Generator } from './load.ts';
import { table } from './markdown.ts';
import { PORT_WATCHERS, PortWatchers } from './port-watchers.ts';
import type { System } from './system.ts';

interface PortCase {
  readonly operation: 'put' | 'get' | 'watch';
  readonly api: EtcdApi;
}

export interface PortSample extends PortCase {
  readonly round: number;
  readonly system: System['name'];
  /** Of requests; for watches, of delivered events. */
  readonly perSecond: number;
  /** The processor time of all replicas together for each of those, in microseconds. */
  readonly allUs: number;
  readonly failures: number;
}

export interface PortPlan {
  readonly rounds: number;
  readonly seconds: number;
  readonly keys: number;
  readonly valueBytes: number;
  readonly generator: Generator;
}

type Figures = Pick<PortSample, 'perSecond' | 'allUs' | 'failures'>;

const CLIENTS = 64;
const WARM_UP_S = 2;
const US_PER_S = 1_000_000;
const MS_PER_S = 1_000;
const CASES: readonly PortCase[] = (['put', 'get', 'watch'] as const).flatMap((operation) =>
  ETCD_APIS.map((api) => ({ operation, api })),
);
const OPERATIONS = {
  put: `put, ${CLIENTS} clients`,
  get: `get, ${CLIENTS} clients`,
  watch: `event, ${PORT_WATCHERS} watchers`,
} as const;
const APIS = { grpc: 'gRPC', json: 'JSON' } as const;

/** The `clientUrl` of each replica must speak etcd's API. */
export async function measurePorts(
  systems: readonly System[],
  plan: PortPlan,
): Promise<readonly PortSample[]> {
  const warmUp = { ...plan, seconds: Math.min(WARM_UP_S, plan.seconds) };
  for (const one of CASES) for (const system of systems) await measure(system, one, warmUp);
  const samples: PortSample[] = [];
  for (let round = 1; round <= plan.rounds; round += 1) {
    // The systems take turns at being measured first.
    const order = round % 2 === 1 ? systems : systems.toReversed();
    for (const one of CASES) {
      for (const system of order) {
        const sample = {
          ...one,
          round,
          system: system.name,
          ...(await measure(system, one, plan)),
        };
        samples.push(sample);
        console.log(lineOf(sample));
      }
    }
  }
  return samples;
}

async function measure(system: System, one: PortCase, plan: PortPlan): Promise<Figures> {
  const { api, operation } = one;
  const { keys, seconds, valueBytes } = plan;
  const { clientUrl: url } = await system.leader();
  if (operation === 'watch') {
    return measureEvents(system, new PortWatchers({ api, url, seconds, valueBytes }));
  }
  const before = processorUs(system);
  const { failures, perSecond, requests } = await applyLoad(plan.generator, {
    system: api === 'grpc' ? 'etcd-grpc' : 'etcd',
    connections: CLIENTS,
    operation,
    url,
    keys,
    seconds,
    valueBytes,
  });
  return { perSecond, failures, allUs: (processorUs(system) - before) / requests };
}

async function measureEvents(system: System, watchers: PortWatchers): Promise<Figures> {
  try {
    await watchers.open();
    const [before, startedMs] = [processorUs(system), performance.now()];
    const events = await watchers.deliver();
    const perSecond = (events * MS_PER_S) / (performance.now() - startedMs);
    return { perSecond, failures: 0, allUs: (processorUs(system) - before) / events };
  } finally {
    watchers.close();
  }
}

function processorUs(system: System): number {
  const seconds = system.replicas().map(({ child }) => processorSeconds(child.pid));
  return seconds.reduce((sum, one) => sum + one, 0) * US_PER_S;
}

function lineOf(sample: PortSample): string {
  const { allUs, api, failures, operation, perSecond, round, system } = sample;
  const what = `${system.padEnd(5)}  ${operation.padEnd(5)} ${api}`;
  const failed = failures === 0 ? '' : `  ${failures} FAILED`;
  return `round ${round}  ${what}  ${rateText(perSecond).padStart(10)}  ${timeText(allUs)}${failed}`;
}

export function portText(samples: readonly PortSample[]): string {
  const header = ['', 'processor time: Synod', 'etcd', 'ratio', 'rate: Synod', 'etcd', 'ratio'];
  const rows = CASES.map(({ api, operation }) => {
    const own = samples.filter((one) => one.api === api && one.operation === operation);
    const failures = own.reduce((sum, one) => sum + one.failures, 0);
    const failed = failures === 0 ? '' : ` (${failures} FAILED)`;
    const what = `${OPERATIONS[operation]}, ${APIS[api]}${failed}`;
    return [what, ...cellsOf(own, 'allUs', timeText), ...cellsOf(own, 'perSecond', rateText)];
  });
  return table(header, rows);
}

/** Ratios are taken within a round, because a disturbance then affects both systems. */
function cellsOf(
  samples: readonly PortSample[],
  figure: 'allUs' | 'perSecond',
  textOf: (value: number) => string,
): readonly string[] {
  const synod = samples.filter(({ system }) => system === 'synod');
  const etcd = samples.filter(({ system }) => system === 'etcd');
  const ratios = synod.flatMap((ours) =>
    etcd.filter(({ round }) => round === ours.round).map((other) => ours[figure] / other[figure]),
  );
  const medians = [synod, etcd].map((own) =>
    own.length === 0 ? '-' : textOf(median(own.map((one) => one[figure]))),
  );
  return [...medians, ratios.length === 0 ? '-' : median(ratios).toFixed(2)];
}

function timeText(us: number): string {
  return `${us.toFixed(us < 100 ? 1 : 0)} µs`;
}

function rateText(perSecond: number): string {
  return `${Math.round(perSecond).toLocaleString('en-US')}/s`;
}
