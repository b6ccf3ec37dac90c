/** Thousands of idle or slow connections at both ports. Other clients must not notice them. */
import { request } from 'undici';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { HeldConnections, type Holding, HOLDINGS, openFilesLimit } from './hold-connections.ts';
import { expectLeadership, lastsUnderWatch } from './leadership.ts';
import { namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, expectAlone } from './recovery.ts';

const MAX_HELD: Readonly<Record<Holding, number>> = {
  idle: 4_000,
  slowHeaders: 1_000,
  slowBody: 1_000,
  slowRead: 200,
};
const MAX_AT_PEER_PORT = 1_000;
/** The largest share of this process's open files that one port may use. */
const SHARE = 0.4;
const MIN_MS = 4_000;
const PROBE_EVERY_MS = 500;
/** A response usually takes a few ms. The limit allows for slow machines. */
const PROBE_LIMIT_MS = 10_000;

export const SLOW_CLIENTS: Fault = {
  name: 'slow-clients',
  id: 'N29',
  title: 'Thousands of connections that send or read nothing, or one byte per second',
  episode: holdConnections,
};

async function holdConnections(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const replica = random.pick(cluster.members());
  const holding = random.pick(HOLDINGS);
  const bound = Math.floor(openFilesLimit() * SHARE);
  const count = Math.min(bound, random.between(MAX_HELD[holding] / 4, MAX_HELD[holding]));
  const atPeers = Math.min(bound, random.between(0, MAX_AT_PEER_PORT));
  const text = `${count} ${holding} and ${atPeers} at the peer port of ${namesOf([replica.id])}`;
  const end = context.begin(text, [replica.id]);
  const { clientPort, host, peerPort } = replica.plan;
  const held = new HeldConnections();
  held.open({ host, port: clientPort }, holding, count);
  held.open({ host, port: peerPort }, random.pick(['idle', 'slowHeaders']), atPeers);
  const ms = MIN_MS + drawPeriodMs(random);
  const [report] = await Promise.all([lastsUnderWatch(context, ms), probe(context, replica, ms)]);
  end(`${held.count} of them were still open`);
  held.close();
  expectLeadership(context, 'held connections', report, true);
  await becomeHealthy(context);
}

/** Opens a new connection each time, which must be served although so many others are open. */
async function probe(context: FaultContext, replica: TortureReplica, ms: number): Promise<void> {
  const until = performance.now() + ms;
  while (performance.now() < until && !context.isOver()) {
    const finding = await askOnce(replica);
    expectAlone(context, 'other clients are served while connections are held', finding);
    await context.lasts(PROBE_EVERY_MS);
  }
}

async function askOnce({ clientUrl, id }: TortureReplica): Promise<string | undefined> {
  try {
    const signal = AbortSignal.timeout(PROBE_LIMIT_MS);
    const response = await request(`${clientUrl}/livez`, { signal, reset: true });
    await response.body.dump();
    return response.statusCode === 200 ? undefined : `replica ${id}: ${response.statusCode}`;
  } catch (error) {
    return `replica ${id}: ${String(error)}`;
  }
}
