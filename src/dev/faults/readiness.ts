/**
 * Waits until replicas are ready, or fails at once if something keeps one from ever becoming ready.
 */
import { hasCode } from '../../notices/notice.ts';
import type { LinkTable } from '../links/fault-table.ts';
import type { RunningCluster } from '../local-cluster/running-cluster.ts';
import { poll } from '../processes/wait.ts';
import { findMembers, isSuspect, type Member, namesOf } from './members.ts';

const READY_MS = 30_000;
const SUSPECT_PAGE = 'docs/guide/operations.md, "A replica may have forgotten votes"';
const CUT_OFF = 'cut links separate it from every majority';
/** The launcher's and Docker's names for states in which a replica is down. */
const DOWN = new Set(['killed', 'ended', 'paused', 'exited', 'dead', 'created']);

/** Waits for one replica, or for all members, and reports how long it took. */
export async function reportWhenReady(
  cluster: RunningCluster,
  who: number | 'all',
  report: (line: string) => void,
): Promise<void> {
  const startedAtMs = performance.now();
  await untilReady(cluster, who);
  const name = who === 'all' ? 'all replicas are' : `replica ${who} is`;
  report(`${name} ready, after ${Math.round(performance.now() - startedAtMs)} ms`);
}

export async function untilReady(cluster: RunningCluster, who: number | 'all'): Promise<void> {
  const table = (await cluster.links())?.links ?? [];
  let late: Member | undefined;
  const isDone = await poll(READY_MS, async () => {
    const { members, removed } = await findMembers(cluster);
    if (who !== 'all' && removed.includes(who)) {
      throw new Error(`replica ${who} runs, but was removed from the cluster`);
    }
    const waiting = members.filter(
      ({ id, status }) => status?.ready !== true && (who === 'all' || who === id),
    );
    for (const one of waiting) {
      const obstacle = obstacleOf(one, members, table);
      if (obstacle === undefined) continue;
      const advice = obstacle === CUT_OFF ? `: ${cluster.faultCommand('status')} shows them` : '';
      throw new Error(`replica ${one.id} cannot become ready: ${obstacle}${advice}`);
    }
    [late] = waiting;
    return waiting.length === 0;
  });
  if (isDone === true || late === undefined) return;
  const why = late.status?.reasons.join('; ') ?? 'it does not answer';
  throw new Error(`replica ${late.id} is not ready after ${READY_MS / 1000} s: ${why}`);
}

/** Returns what prevents a replica from ever becoming ready, or `undefined` if nothing does. */
export function obstacleOf(
  one: Member,
  members: readonly Member[],
  table: LinkTable,
): string | undefined {
  const { harm = [], state } = one;
  if (state !== 'running' && isDown(one)) {
    const why = harm.length === 0 ? '' : ` because of this fault: ${harm.join(', ')}`;
    return state === 'waiting' ? `its process keeps ending${why}` : `it is ${state}`;
  }
  const refusal = one.status?.reasonCodes?.find((reason) =>
    hasCode(reason, 'refused_until_added', 'refused_until_replaced'),
  );
  if (refusal !== undefined) return refusal.text;
  const suspects = members.filter(isSuspect);
  if (!isMajority(members.length - suspects.length, members)) {
    return (
      `${namesOf(idsOf(suspects))} may have forgotten votes, and too few other replicas are left to ` +
      `let them vote again: see ${SUSPECT_PAGE}`
    );
  }
  const running = members.filter((member) => !isDown(member));
  if (!isMajority(running.length, members)) {
    return `there is no majority: only ${namesOf(idsOf(running))} of ${members.length} run`;
  }
  const areLinked = (a: Member, b: Member) => a.id === b.id || isLinkWhole(table, a.id, b.id);
  const canLead = (leader: Member) =>
    isMajority(running.filter((member) => areLinked(leader, member)).length, members);
  if (running.some((leader) => areLinked(leader, one) && canLead(leader))) return undefined;
  return CUT_OFF;
}

/** Whether messages can pass in both directions between replicas `a` and `b`. */
function isLinkWhole(table: LinkTable, a: number, b: number): boolean {
  return !table.some(
    ({ from, to, rules }) =>
      rules.cut === true && ((from === a && to === b) || (from === b && to === a)),
  );
}

/** A replica awaiting restart counts as down if a fault is active, since it would crash again. */
function isDown({ harm = [], state }: Member): boolean {
  return state === 'waiting' ? harm.length > 0 : DOWN.has(state);
}

function isMajority(count: number, members: readonly Member[]): boolean {
  return 2 * count > members.length;
}

function idsOf(members: readonly Member[]): readonly number[] {
  return members.map(({ id }) => id);
}
