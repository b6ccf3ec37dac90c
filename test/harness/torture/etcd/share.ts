/** Which calls of a run go through the etcd port, and the check that they did. */
import type { Random } from '../../simulator/random.ts';
import type { HistoryEvent } from '../../checkers/history.ts';
import { ETCD_APIS, type EtcdApi } from '../../etcd-wire/wire.ts';
import type { Check } from '../run-record.ts';
import type { PortClient } from './port-client.ts';

export const ETCD_SHARES = ['none', 'some', 'all'] as const;
export type EtcdShare = (typeof ETCD_SHARES)[number];

/** The etcd ports of a run that uses them. */
export interface EtcdPorts {
  readonly share: Exclude<EtcdShare, 'none'>;
  clientOf(replica: number, via: EtcdApi): PortClient;
}

export const PORT_IS_USED = 'the etcd port is used';
const SOME = 0.5;

/** Draws the API for a client's next piece of work; `undefined` for `/v1`. */
export function drawApi(random: Random, ports: EtcdPorts | undefined): EtcdApi | undefined {
  if (ports === undefined || (ports.share === 'some' && !random.chance(SOME))) return undefined;
  return random.pick(ETCD_APIS);
}

/** Each workload must have had calls that succeeded over gRPC, and over JSON. */
export function checkPortUse(histories: ReadonlyMap<string, readonly HistoryEvent[]>): Check {
  const all = [...histories.values()].flat();
  const findings = [...histories].flatMap(([name, events]) =>
    ETCD_APIS.filter((via) => countOf(events, via, 'ok') === 0).map((via) => ({
      text: `${name}: no call over ${via} succeeded`,
    })),
  );
  const parts = ETCD_APIS.map((via) => {
    const [ok, failed, unknown] = ['ok', 'fail', 'info'].map((type) => countOf(all, via, type));
    return `over ${via} ${ok} calls ok, ${failed} failed, ${unknown} unknown`;
  });
  const result = findings.length === 0 ? 'passed' : 'failed';
  return { name: PORT_IS_USED, result, text: parts.join('; '), findings };
}

function countOf(events: readonly HistoryEvent[], via: EtcdApi, type: string): number {
  return events.filter((event) => event.via === via && event.type === type).length;
}
