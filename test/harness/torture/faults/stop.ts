/**
 * SIGTERM. A replica must hand over leadership, answer pending requests, and end with status 0.
 */
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, expectAlone, revive } from './recovery.ts';

const ROLLING_CHANCE = 0.5;
const DISK = /did not shut down within|ENOSPC|No space left|EIO|Input\/output error|disk is full/;
const ROLE = /"role":"([a-z]+)"/g;

export const STOP: Fault = {
  name: 'stop',
  id: 'N2',
  title: 'SIGTERM and restart of some replicas at once, or of one after the other',
  episode: (context) => (context.random.chance(ROLLING_CHANCE) ? roll(context) : stopSome(context)),
};

async function stopSome(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const affected = await drawTarget(context);
  const downMs = random.chance(0.5) ? drawPeriodMs(random) : 0;
  const old = await cluster.leader();
  const end = context.begin(`SIGTERM ${namesOf(idsOf(affected))}`, idsOf(affected));
  await Promise.all(affected.map((replica) => stop(context, replica)));
  const isEnough = affected.length <= (cluster.members().length - 1) / 2;
  if (isEnough && old !== undefined && affected.includes(old)) expectHandOver(context, old);
  await context.lasts(downMs);
  revive(affected);
  // The fault lasts until the replicas serve clients again.
  await becomeHealthy(context, affected);
  end(`started again after ${downMs} ms`);
}

/** As in an upgrade: each replica is ready before the next one stops, and the leader comes last. */
async function roll(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const leader = await cluster.leader();
  const others = random.shuffle(cluster.members().filter((replica) => replica !== leader));
  const order = leader === undefined ? others : [...others, leader];
  const end = context.begin(`rolling restart: ${idsOf(order).join(', ')}`, idsOf(order));
  for (const replica of order) {
    if (context.isOver()) break;
    await stop(context, replica);
    revive([replica]);
    await becomeHealthy(context, [replica]);
  }
  end();
}

async function stop(context: FaultContext, replica: TortureReplica): Promise<void> {
  const seen = replica.wholeLog().length;
  const how = await replica.stop();
  // Another fault has already ended it.
  if (how === undefined) return;
  const isExcused =
    context.isAlone === false && isExplainedByAnotherFault(how, replica.wholeLog().slice(seen));
  const finding = how === 0 || isExcused ? undefined : `replica ${replica.id} ended with ${how}`;
  context.expect('SIGTERM ends a replica with status 0', finding);
}

/**
 * Whether another fault explains how the replica ended: a signal, or a disk that hung or failed
 * according to its log.
 */
export function isExplainedByAnotherFault(how: number | string, said: string): boolean {
  return typeof how === 'string' || DISK.test(said);
}

function expectHandOver(context: FaultContext, replica: TortureReplica): void {
  const finding = ledUntilItEnded(replica.wholeLog())
    ? `replica ${replica.id} was the leader until it ended`
    : undefined;
  expectAlone(context, 'a leader hands over before it ends', finding);
}

/** Whether the last role in the replica's log is that of the leader. */
export function ledUntilItEnded(log: string): boolean {
  return [...log.matchAll(ROLE)].at(-1)?.[1] === 'leader';
}
