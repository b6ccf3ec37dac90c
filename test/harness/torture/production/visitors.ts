/**
 * Clients that come and go. Each opens new TLS connections to one port, watches a new key, writes
 * it with a lease, waits for the event, and leaves with the watch open. Most abandon their lease,
 * and those of `/v1` a lock too.
 */
import { randomUUID } from 'node:crypto';
import { connect, SynodError } from '../../../../src/client/client.ts';
import { type EtcdApi, toBytes } from '../../etcd-wire/wire.ts';
import { WrongResponse } from '../client.ts';
import { type Failure, failureOf } from '../etcd/failures.ts';
import { PortClient } from '../etcd/port-client.ts';
import { outcomeOf } from '../library-client.ts';
import type { Ending } from '../recorder.ts';
import type { Workload } from '../workload.ts';
import { checkEnough } from '../workloads/history-check.ts';
import { USUAL_PACE } from '../workloads/pace.ts';
import { runWorkers, type Worker } from '../workloads/worker.ts';

export const VISITED = 'visitors/';
/** Its quota is too small for all who write there. */
export const SCARCE = `${VISITED}scarce/`;

const PACE = { ...USUAL_PACE, callsPerSecond: 4 };
const VISIT_MS = 4_000;
const TTL_S = 5;
/** Small values fill the cache. Large ones take the log and the history to their limits. */
const VALUE_BYTES = [100, 3_000, 3_000, 500_000];

export const VISITORS: Workload = {
  name: 'visitors',
  id: 'visitors',
  title: 'Clients that come and go',
  run: (context) =>
    runWorkers(context, { pace: PACE, clientsPerReplica: 3 }, (worker) =>
      worker.via === undefined ? visitV1(worker) : visitPort(worker, worker.via),
    ),
  check(events) {
    const seen = {
      'over the quota': events.filter(({ error }) => error === 'quota_exceeded').length,
    };
    const least = { visit: 2_000, 'over the quota': 20 };
    return [checkEnough(events, { name: 'visitors', least, seen, pace: PACE, isLenient: false })];
  },
};

async function visitV1(worker: Worker): Promise<void> {
  const { random } = worker.context;
  const { key, value } = drawItem(worker, random.chance(0.5) ? SCARCE : VISITED);
  const replica = worker.draw();
  const end = worker.begin({ f: 'visit', key, value: value.length }, replica);
  const client = connect(replica.url, { timeoutMs: VISIT_MS, ...replica.credentials });
  try {
    const watch = client.watch({ key, timeoutMs: VISIT_MS });
    await watch.ready;
    const { id: lease } = await client.leases.grant(`${TTL_S}s`);
    await client.put(key, value, { lease });
    const event = await watch[Symbol.asyncIterator]().next();
    mustBe(value, event.value?.item?.text, key);
    await client.locks.acquire(key, `${TTL_S}s`);
    if (random.chance(0.5)) await client.leases.revoke(lease);
    end({ type: 'ok' });
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    end(endingOf(outcomeOf(error)));
  } finally {
    await client.close();
  }
}

async function visitPort(worker: Worker, via: EtcdApi): Promise<void> {
  const { key, value } = drawItem(worker, VISITED);
  const port = new PortClient(worker.portOf(via));
  const end = worker.begin({ f: 'visit', key, value: value.length }, port);
  try {
    end(await watchOwnWrite(port, key, value));
  } catch (error) {
    end(endingOf(failureOf(error)));
  } finally {
    await port.close();
  }
}

async function watchOwnWrite(port: PortClient, key: string, value: string): Promise<Ending> {
  const message = { create_request: { key: toBytes(key) } };
  const signal = AbortSignal.timeout(VISIT_MS);
  for await (const { created, events } of port.stream({ rpc: 'watch', message, signal })) {
    if (events.length > 0) {
      mustBe(value, events[0]?.kv.value, key);
      return { type: 'ok' };
    }
    if (!created) continue;
    const grant = await port.call('grant', { TTL: TTL_S });
    if (grant.type !== 'ok') return endingOf(grant);
    const put = await port.call('put', {
      key: toBytes(key),
      value: toBytes(value),
      lease: grant.message.ID,
    });
    if (put.type !== 'ok') return endingOf(put);
  }
  return { type: 'info', error: 'the watch has ended' };
}

function drawItem({ context }: Worker, prefix: string) {
  const key = prefix + randomUUID();
  return { key, value: key.padEnd(context.random.pick(VALUE_BYTES), key) };
}

function mustBe(written: string, seen: unknown, key: string): void {
  if (seen !== written) throw new WrongResponse(`the first event of ${key} is not its only write`);
}

function endingOf(failure: Failure): Ending {
  if (failure.type === 'refused') return { type: 'fail', error: failure.code };
  return { type: failure.type === 'fail' ? 'fail' : 'info', error: failure.why };
}
