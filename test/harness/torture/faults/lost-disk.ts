/**
 * A replica loses its disk, and comes back with an empty one and the same id. The cluster must
 * not accept it as the old member. An operator then replaces the member by this replica. `old-copy`: it
 * comes back with an older copy of its disk.
 */
import { cpSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { whileStopped } from './disk-episode.ts';
import { drawTarget } from './targets.ts';
import { becomeVoters, stakingVotes } from './votes.ts';
import { becomeHealthy, drawPeriodMs, expectAlone } from './recovery.ts';

const REFUSAL = 'refused this replica';
const REFUSAL_LIMIT_MS = 30_000;
const ORDER_LIMIT_MS = 60_000;
const ORDER_EVERY_MS = 500;
const RESPONSE_MS = 10_000;

export const LOST_DISK: Fault = {
  name: 'lost-disk',
  id: 'N20',
  title: 'An empty disk with the same id; then the member is replaced',
  episode: stakingVotes(loseDisk),
};

export const OLD_COPY: Fault = {
  name: 'old-copy',
  id: 'N21',
  title: 'A replica comes back with an older copy of its disk',
  episode: stakingVotes(putOldCopy),
};

async function loseDisk(context: FaultContext): Promise<void> {
  const [replica] = await drawTarget(context, ['one', 'leader', 'nonLeader']);
  if (replica === undefined) return;
  const { id, plan } = replica;
  const end = context.begin(`replica ${id} loses its disk`, [id]);
  const before = replica.wholeLog().length;
  await whileStopped([replica], () => {
    rmSync(plan.directory, { recursive: true });
    replica.shim?.forget();
  });
  expectAlone(context, 'a replica with an empty disk is refused', await refusal(replica, before));
  const finding = await replace(context, replica);
  if (finding !== undefined)
    expectAlone(context, 'a member that lost its disk can be replaced', finding);
  end('replaced');
  await becomeVoters(context, [replica]);
}

async function refusal(replica: TortureReplica, before: number): Promise<string | undefined> {
  const ask = async (): Promise<'refused' | 'ready' | undefined> => {
    if (replica.wholeLog().slice(before).includes(REFUSAL)) return 'refused';
    return (await replica.isReady()) ? 'ready' : undefined;
  };
  try {
    const became = await waitFor(ask, { what: 'refusal', limitMs: REFUSAL_LIMIT_MS });
    return became === 'refused' ? undefined : `replica ${replica.id} is ready with an empty disk`;
  } catch {
    return `replica ${replica.id} did not log a refusal within ${REFUSAL_LIMIT_MS} ms`;
  }
}

/** Replaces the member, as an operator would, and repeats the request until it succeeds. */
async function replace(
  { cluster }: FaultContext,
  { id, plan }: TortureReplica,
): Promise<string | undefined> {
  const { peerUrl, clientUrl } = plan;
  const body = JSON.stringify({ id, peerUrl, clientUrl });
  let answered = 'nothing';
  const ask = async (): Promise<true | undefined> => {
    const leader = await cluster.leader();
    const asked = leader ?? cluster.members().find((other) => other.id !== id);
    const response = await fetch(`${asked?.clientUrl}/v1/cluster/members/${id}/replace`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body,
      signal: AbortSignal.timeout(RESPONSE_MS),
    });
    answered = `${response.status} ${await response.text()}`;
    return response.ok || undefined;
  };
  try {
    const what = 'response to the order';
    await waitFor(ask, { what, limitMs: ORDER_LIMIT_MS, everyMs: ORDER_EVERY_MS });
    return undefined;
  } catch {
    return `the request to replace replica ${id} got ${answered}`;
  }
}

async function putOldCopy(context: FaultContext): Promise<void> {
  const [replica] = await drawTarget(context, ['one', 'leader', 'nonLeader']);
  if (replica === undefined) return;
  const { id, plan } = replica;
  const copy = join(dirname(plan.directory), 'older');
  await whileStopped([replica], () => cpSync(plan.directory, copy, { recursive: true }));
  await becomeHealthy(context, [replica]);
  await context.lasts(drawPeriodMs(context.random));
  context.once(`replica ${id} gets an older copy of its disk`, [id]);
  await whileStopped([replica], () => {
    rmSync(plan.directory, { recursive: true });
    cpSync(copy, plan.directory, { recursive: true });
    replica.shim?.forget();
  });
  rmSync(copy, { recursive: true });
  await becomeVoters(context, [replica]);
}
