/** `synod fault`: causes a fault in a running cluster, and prints what it did and how to undo it. */
import { unreachable } from '../runtime/assert.ts';
import type { CalledAs } from './called-as.ts';
import { checkRepairable } from './faults/corruption.ts';
import type { Action, LinkFault, ReplicaChoice } from './faults/fault-actions.ts';
import { heal } from './faults/heal.ts';
import { causeLinkFault } from './faults/link-faults.ts';
import { findMembers } from './faults/members.ts';
import { reportWhenReady } from './faults/readiness.ts';
import { statusLines } from './faults/status.ts';
import { type ClusterChoice, findCluster } from './local-cluster/cluster-choice.ts';
import type { Harm } from './local-cluster/control.ts';
import { dataFolder } from './local-cluster/data-folder.ts';
import type { ProcessAction, RunningCluster } from './local-cluster/running-cluster.ts';
import { findLeader } from './processes/replica-status.ts';
import { poll } from './processes/wait.ts';

const LEADER_MS = 5_000;
const UNDO: Readonly<Record<ProcessAction, string | undefined>> = {
  kill: 'restart',
  restart: undefined,
  pause: 'resume',
  resume: undefined,
};

function print(line: string): void {
  console.log(line);
}

export async function causeFault(
  action: Action,
  choice: ClusterChoice,
  calledAs: CalledAs,
): Promise<void> {
  const cluster = await findCluster(choice, calledAs);
  if (cluster !== undefined) return execute(cluster, action);
  throw new Error(
    choice.data === undefined
      ? `no cluster is running: start one with "${calledAs.dev}" or "docker compose up --wait"`
      : `no cluster is running in ${dataFolder(choice.data, calledAs)}`,
  );
}

async function findReplica(cluster: RunningCluster, who: ReplicaChoice) {
  const replicas = await cluster.replicas();
  const urls = replicas.map(({ clientUrl }) => clientUrl);
  // Wait for an election only if the fault targets the leader.
  const leader = await poll(who === 'leader' ? LEADER_MS : 1, () => findLeader(urls));
  const id = who === 'leader' ? leader : who;
  if (id === undefined) throw new Error('there is no leader');
  const replica = replicas.find((one) => one.id === id);
  if (replica === undefined) throw new Error(`there is no replica ${id}`);
  return { id, clientUrl: replica.clientUrl, isLeader: id === leader };
}

async function signal(cluster: RunningCluster, action: ProcessAction, who: ReplicaChoice) {
  const { id, isLeader } = await findReplica(cluster, who);
  print(`${await cluster.execute(action, id)}${isLeader ? '; it was the leader' : ''}`);
  const undo = UNDO[action];
  if (undo !== undefined) print(`undo: ${cluster.faultCommand(`${undo} ${id}`)}`);
  else await reportWhenReady(cluster, id, print);
}

async function changeLinks(cluster: RunningCluster, fault: LinkFault): Promise<void> {
  const affected = await causeLinkFault(cluster, fault, print);
  const links = affected === '' ? 'links' : `links ${affected}`;
  if (fault.type !== 'heal') print(`undo: ${cluster.faultCommand(`heal ${links}`)}`);
}

async function harm(cluster: RunningCluster, who: ReplicaChoice, wanted: Harm): Promise<void> {
  const { id } = await findReplica(cluster, who);
  if (wanted.type === 'corrupt') checkRepairable(id, (await findMembers(cluster)).members);
  print(await cluster.harm(id, wanted));
  // A damaged replica may take long to become ready, and one with a full disk never does.
  if (wanted.type === 'corrupt') {
    print(`undo: not needed, the replica repairs itself: ${cluster.faultCommand('status')}`);
  } else if (wanted.type === 'fullDisk') {
    print(`undo, together with all other faults: ${cluster.faultCommand('heal')}`);
  } else {
    await reportWhenReady(cluster, id, print);
    const isRight = wanted.type === 'offset' ? wanted.ms === 0 : wanted.rate === 1;
    if (!isRight) print(`undo: ${cluster.faultCommand(`skew ${id} 0`)}`);
  }
}

async function execute(cluster: RunningCluster, action: Action): Promise<void> {
  switch (action.type) {
    case 'status':
      return (await statusLines(cluster)).forEach(print);
    case 'leader':
      return print(String((await findReplica(cluster, 'leader')).id));
    case 'url':
      return print((await findReplica(cluster, action.who)).clientUrl);
    case 'heal':
      return heal(cluster, print);
    case 'kill':
    case 'restart':
    case 'pause':
    case 'resume':
      return signal(cluster, action.type, action.who);
    case 'link':
      return changeLinks(cluster, action.fault);
    case 'harm':
      return harm(cluster, action.who, action.harm);
    default:
      return unreachable(action);
  }
}
