/**
 * Observes what a link fault does to the cluster: who leads, and which replicas still serve
 * clients.
 */
import type { LinkTable } from '../links/fault-table.ts';
import type { RunningCluster } from '../local-cluster/running-cluster.ts';
import { reachablePeers } from '../processes/replica-status.ts';
import { poll } from '../processes/wait.ts';
import type { LinkFault } from './fault-actions.ts';
import { findMembers, type Member, namesOf } from './members.ts';

const SETTLE_MS = 8_000;
/** How long to observe a fault: enough for several elections. The first half is settling time. */
const OBSERVE_MS = 2_500;
const TOO_SLOW =
  'a leader can only be elected if responses arrive within the longest timeout: see docs/guide/configuration.md';

/** A replica's self-reported state. An unresponsive replica counts as not ready, with no peers. */
export interface Observation {
  readonly id: number;
  readonly ready: boolean;
  readonly leads: boolean;
  readonly leader: number | undefined;
  /** The peers that the replica receives messages from. */
  readonly hears: readonly number[];
}

export interface Effect {
  readonly leader: number | undefined;
  readonly serving: readonly number[];
  /** The replicas that are not serving clients. */
  readonly out: readonly number[];
}

export interface LinksChanged {
  readonly cluster: RunningCluster;
  readonly fault: LinkFault;
  readonly table: LinkTable;
  readonly report: (line: string) => void;
}

export async function reportEffect(changed: LinksChanged): Promise<void> {
  const { cluster, fault, table, report } = changed;
  if (fault.type === 'partition' || fault.type === 'isolate') {
    const effect = await poll(SETTLE_MS, async () => {
      const settled = settledEffect(await observe(cluster), table);
      return settled !== undefined && settled.out.length > 0 && settled;
    });
    if (effect === undefined) report('the replicas have not settled yet');
    else reportLeader(effect, report);
    return;
  }
  const samples: (readonly Observation[])[] = [];
  await poll(OBSERVE_MS, async () => {
    samples.push(await observe(cluster));
    return false;
  });
  const effect = lastingEffect(samples.slice(samples.length / 2));
  if (effect === undefined)
    report('the leader keeps changing: clients have to wait, or are refused');
  else reportLeader(effect, report);
  if (effect?.leader === undefined && fault.type === 'slow') report(TOO_SLOW);
}

function reportLeader({ leader, serving, out }: Effect, report: (line: string) => void): void {
  if (leader !== undefined)
    report(`replica ${leader} leads; ${namesOf(serving)} can serve clients`);
  if (out.length > 0) report(`no leader reaches ${namesOf(out)}: no service there`);
}

async function observe(cluster: RunningCluster): Promise<readonly Observation[]> {
  return (await findMembers(cluster)).members.map(observationOf);
}

function observationOf({ id, status }: Member): Observation {
  return {
    id,
    ready: status?.ready === true,
    leads: status?.role === 'leader',
    leader: status?.leader ?? undefined,
    hears: reachablePeers(status, id),
  };
}

/** Returns how link cuts affect the cluster, or `undefined` until all replicas notice them. */
export function settledEffect(
  replicas: readonly Observation[],
  table: LinkTable,
): Effect | undefined {
  const isCut = (from: number, to: number) =>
    table.some((link) => link.from === from && link.to === to && link.rules.cut === true);
  const areLinked = (a: number, b: number) => a === b || (!isCut(a, b) && !isCut(b, a));
  if (replicas.some(({ id, hears }) => hears.some((peer) => isCut(peer, id)))) return undefined;
  const serving = replicas.filter(({ ready }) => ready);
  const leaders = serving.filter(({ leads }) => leads).map(({ id }) => id);
  const leader = leaders[0];
  const out = replicas.filter(({ ready }) => !ready).map(({ id }) => id);
  const hasMajority = (one: number) =>
    2 * replicas.filter(({ id }) => areLinked(id, one)).length > replicas.length;
  if (leader === undefined) {
    const mayElect = replicas.some(({ id }) => hasMajority(id));
    return serving.length > 0 || mayElect ? undefined : { leader, serving: [], out };
  }
  const isTrue = serving.every((one) => one.leader === leader && areLinked(one.id, leader));
  if (leaders.length > 1 || !hasMajority(leader) || !isTrue) return undefined;
  return { leader, serving: serving.map(({ id }) => id), out };
}

/**
 * Summarizes which replicas kept serving over slow or lossy links. Each sample holds every
 * replica's state at one time. Returns `undefined` if the leader changed between samples.
 */
export function lastingEffect(samples: readonly (readonly Observation[])[]): Effect | undefined {
  const leaders = new Set(samples.map((replicas) => replicas.find(isLeading)?.id));
  if (leaders.size !== 1) return undefined;
  const [leader] = leaders;
  const ids = samples[0]?.map(({ id }) => id) ?? [];
  const isServing = (id: number) =>
    samples.every((replicas) => replicas.some((one) => one.id === id && one.ready));
  return {
    leader,
    serving: leader === undefined ? [] : ids.filter(isServing),
    out: leader === undefined ? ids : ids.filter((id) => !isServing(id)),
  };
}

function isLeading({ leads, ready }: Observation): boolean {
  return leads && ready;
}
