/** Formats the state of a cluster, its links and its faults for display. */
import type { LinksResponse, LinkTable, RuledLink } from '../links/fault-table.ts';
import type { RunningCluster, RunningReplica } from '../local-cluster/running-cluster.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { clusterStatus, reachablePeers } from '../processes/replica-status.ts';

/** Formats the cluster status: a line per replica, a line per faulty link, and message counts. */
export async function statusLines(cluster: RunningCluster): Promise<readonly string[]> {
  const replicas = await cluster.replicas();
  const statuses = await Promise.all(replicas.map(({ clientUrl }) => clusterStatus(clientUrl)));
  const links = await cluster.links();
  return [
    ...replicas.map(({ id, state, clientUrl, pid, harm = [] }, index) => {
      const process = pid === undefined ? '' : `  process ${pid}`;
      const words = [describeStatus(statuses[index], id), ...harm].join('; ');
      return `replica ${id}  ${state.padEnd(7)}  ${clientUrl}${process}  ${words}`;
    }),
    ...(links === undefined ? [] : linkLines(links)),
  ];
}

function describeStatus(status: ClusterStatus | undefined, own: number): string {
  if (status === undefined) return 'does not answer';
  const hears = `hears ${reachablePeers(status, own).join(', ') || 'nobody'}`;
  if (!status.ready) return `not ready (${status.reasons.join('; ')}), ${hears}`;
  const role = status.role === 'leader' ? 'leads' : `follows ${status.leader ?? 'nobody'}`;
  return `${role}, ${hears}`;
}

/** All faults that are active now. */
export function activeFaults(
  replicas: readonly RunningReplica[],
  table: LinkTable,
): readonly string[] {
  return [
    ...replicas.flatMap(({ id, state, harm = [] }) => {
      const words = state === 'running' ? harm : [state, ...harm];
      return words.map((word) => `replica ${id}: ${word}`);
    }),
    ...(table.length === 0 ? [] : [`${table.length} links with faults`]),
  ];
}

export function linkLines({ links = [], counts = {} }: LinksResponse): readonly string[] {
  const figures = Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([name, count]) => `${count} ${name}`);
  return [
    ...links.map((link) => `link ${link.from} -> ${link.to}  ${describeRules(link).join(', ')}`),
    ...(figures.length === 0 ? [] : [`messages  ${figures.join(', ')}`]),
  ];
}

function describeRules({ rules, flapMs }: RuledLink): readonly string[] {
  const { cut, loss, delayMs, duplication } = rules;
  return [
    ...(cut === true ? ['cut'] : []),
    ...(flapMs === undefined ? [] : [`cut and restored every ${flapMs} ms`]),
    ...(delayMs === undefined ? [] : [`delayed by ${[...new Set(delayMs)].join(' to ')} ms`]),
    ...(loss === undefined ? [] : [`${percent(loss)} lost`]),
    ...(duplication === undefined ? [] : [`${percent(duplication)} repeated`]),
  ];
}

function percent(share: number): string {
  return `${Math.round(share * 1000) / 10} %`;
}
