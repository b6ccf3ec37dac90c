/**
 * `scripts/fault`: causes a fault in a running cluster, and prints what it did and how to undo it.
 */
import { messageOf } from '../config/unknown-values.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import { guardOutput } from '../process/lost-output.ts';
import { unreachable } from '../kv/unreachable.ts';
import { UsageError } from './command-line.ts';
import { reportEarlyEnd } from './early-end.ts';
import { checkRepairable } from './faults/corruption.ts';
import {
  type Action,
  type FaultCommand,
  HELP,
  type LinkFault,
  parseFaultCommand,
  type ReplicaChoice,
} from './faults/fault-command.ts';
import { heal } from './faults/heal.ts';
import { causeLinkFault } from './faults/link-faults.ts';
import { findMembers } from './faults/members.ts';
import { reportWhenReady } from './faults/readiness.ts';
import { statusLines } from './faults/status.ts';
import { CLUSTER_COMMAND, FAULT } from './local-cluster/called-as.ts';
import { composeCluster } from './local-cluster/compose-cluster.ts';
import { askLauncher, type Harm } from './local-cluster/control.ts';
import { folderOf } from './local-cluster/options.ts';
import {
  launcherCluster,
  type ProcessAction,
  type RunningCluster,
} from './local-cluster/running-cluster.ts';
import { findLeader } from './processes/replica-status.ts';
import { poll } from './processes/wait.ts';

keepDebuggerClosed();
guardOutput();
reportEarlyEnd();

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

/** The cluster that was named, or else the one that is running. */
async function findCluster({ data, compose: isCompose }: FaultCommand): Promise<RunningCluster> {
  const folder = folderOf(data);
  if (!isCompose) {
    const answer = await askLauncher(folder, { do: 'status' });
    if (answer !== undefined) return launcherCluster(folder, data);
    if (data !== undefined) throw new Error(`no cluster is running in ${folder}`);
  }
  const compose = composeCluster();
  if (isCompose || (await compose.hasContainers())) return compose;
  throw new Error(
    `no cluster is running: start one with "${CLUSTER_COMMAND}" or "docker compose up --wait"`,
  );
}

async function findReplica(cluster: RunningCluster, who: ReplicaChoice) {
  const replicas = await cluster.replicas();
  const urls = replicas.map(({ clientUrl }) => clientUrl);
  // Waits for a leader only if it is needed.
  const leader = await poll(who === 'leader' ? LEADER_MS : 1, () => findLeader(urls));
  const id = who === 'leader' ? leader : who;
  if (id === undefined) throw new Error('there is no leader');
  const replica = replicas.find((one) => one.id === id);
  if (replica === undefined) throw new Error(`there is no replica ${id}`);
  return { id, clientUrl: replica.clientUrl, isLeader: id === leader };
}

async function signal(cluster: RunningCluster, action: ProcessAction, who: ReplicaChoice) {
  const { id, isLeader } = await findReplica(cluster, who);
  print(`${await cluster.carryOut(action, id)}${isLeader ? '; it was the leader' : ''}`);
  const undo = UNDO[action];
  if (undo !== undefined) print(`undo: ${FAULT} ${undo} ${id}${cluster.options}`);
  else await reportWhenReady(cluster, id, print);
}

async function changeLinks(cluster: RunningCluster, fault: LinkFault): Promise<void> {
  const affected = await causeLinkFault(cluster, fault, print);
  const links = affected === '' ? 'links' : `links ${affected}`;
  if (fault.type !== 'heal') print(`undo: ${FAULT} heal ${links}${cluster.options}`);
}

async function harm(cluster: RunningCluster, who: ReplicaChoice, wanted: Harm): Promise<void> {
  const { id } = await findReplica(cluster, who);
  if (wanted.type === 'corrupt') checkRepairable(id, (await findMembers(cluster)).members);
  print(await cluster.harm(id, wanted));
  // A damaged replica may take long to become ready, and one with a full disk never does.
  if (wanted.type === 'corrupt') {
    print(`undo: not needed, the replica repairs itself: ${FAULT} status${cluster.options}`);
  } else if (wanted.type === 'fullDisk') {
    print(`undo, together with all other faults: ${FAULT} heal${cluster.options}`);
  } else {
    await reportWhenReady(cluster, id, print);
    const isRight = wanted.type === 'offset' ? wanted.ms === 0 : wanted.rate === 1;
    if (!isRight) print(`undo: ${FAULT} skew ${id} 0${cluster.options}`);
  }
}

async function carryOut(cluster: RunningCluster, action: Action): Promise<void> {
  switch (action.type) {
    case 'help':
      return print(HELP);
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

try {
  const command = parseFaultCommand(process.argv.slice(2));
  const { action } = command;
  if (action.type === 'help') print(HELP);
  else await carryOut(await findCluster(command), action);
} catch (error) {
  const isUsage = error instanceof UsageError;
  const hint = isUsage ? ` (see ${FAULT} --help)` : '';
  console.error(`fault: ${messageOf(error)}${hint}`);
  process.exitCode = isUsage ? 2 : 1;
}
