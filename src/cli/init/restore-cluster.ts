/**
 * `synod init --restore`: restores a backup as a new cluster. Each machine's folder gets a data
 * directory for `install.sh --restore`. The CA, cluster secret, admin token and settings are kept.
 */
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import type { JsonObject } from '../../client/json.ts';
import { shellCommand } from '../../client/shell-words.ts';
import { isLoopback } from '../../config/loopback.ts';
import type { Config } from '../../config/settings-schema.ts';
import { SYNOD } from '../../dev/called-as.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { whileLocked } from '../../recovery/directory-lock.ts';
import { openScratch } from '../../recovery/scratch-directory.ts';
import { clusterIdIn, writeFoundingRecord } from '../../storage/directory/founding-record.ts';
import { dataWarnings } from '../backup/new-member.ts';
import { restoreReplicas } from '../backup/restore.ts';
import { acceptsConnections } from '../backup/second-cluster.ts';
import type { RestoreFlags } from '../backup/source-options.ts';
import { LOCAL, readContexts, withContext, writeContexts } from '../contexts.ts';
import type { Output } from '../output.ts';
import { keyCount } from '../progress.ts';
import type { ClusterFolder } from './cluster-folder.ts';
import {
  configOf,
  folderOf,
  type Machine,
  machineOf,
  memberOf,
  parseMachines,
} from './machines.ts';
import { showStart } from './start-commands.ts';
import { makeFolder, replaceFile, syncFolder } from '../../runtime/user-files.ts';

interface OldMachine extends Machine {
  readonly place: string;
  readonly config: Config;
  /** The configuration as the operator has edited it. */
  readonly settings: JsonObject;
}

/** The file with the restored cluster's id. install.sh reads it to find the `restored-ID` data. */
const RESTORED = 'restored';

export async function restoreCluster(
  folder: ClusterFolder,
  hosts: readonly string[],
  flags: RestoreFlags & { readonly restore: string },
  out: Output,
): Promise<void> {
  const old = oldMachines(folder);
  const machines = hosts.length > 0 ? parseMachines(hosts) : sameMachines(old);
  const retired = old.filter((one) => !machines.some((machine) => isSame(machine, one)));
  const stopped = old.filter((one) => retired.includes(one) || isLoopback(one.host));
  await refuseRunning(stopped);
  const replaced = [
    ...stopped.map(({ config }) => config.dataDir),
    ...machines.filter(({ host }) => isLoopback(host)).map((one) => dataIn(folder.pathOf(one))),
  ];
  const scratch = await openScratch(folder.path, []);
  try {
    // Refuse before the long part. The locks are taken again for the move.
    await whileLocked(replaced, scratch.path, () => undefined);
    const dataOf = ({ id }: Machine): string => path.join(scratch.path, `${id}`);
    const [first, ...others] = machines.map((machine) => {
      const { id, ...address } = memberOf(machine);
      return { replicaId: id, address, dataDir: dataOf(machine) };
    });
    if (first === undefined) throw new UsageError('name the hosts of the restored cluster');
    const made = await restoreReplicas(flags.restore, flags, first, ...others);
    const { clusterId } = made.membership;
    for (const machine of machines) {
      await folder.addMachine(machine, settingsOf(machine, machines, old));
    }
    // Nothing is awaited in here, so a signal cannot leave only some machines with new data.
    await whileLocked(replaced, scratch.path, () => {
      for (const machine of machines) {
        placeData(folder.pathOf(machine), dataOf(machine), clusterId, isLoopback(machine.host));
      }
      for (const { place } of retired)
        move(place, path.join(folder.path, 'retired', clusterId, path.basename(place)));
    });
    out.line(
      `Restored ${keyCount(made.keys)} as of ${made.moment}, as the new cluster ${clusterId}.`,
    );
    for (const warning of dataWarnings(made)) out.note(`Warning: ${warning}`);
  } finally {
    await scratch.remove();
  }
  updateContexts(folder, machines, out);
  showNextSteps(folder, machines, retired, out);
}

function oldMachines(folder: ClusterFolder): readonly OldMachine[] {
  const machines = [...folder.read()].flatMap(([place, config]) => {
    const settings = folder.writtenSettings(place);
    const own = config.members.find(({ id }) => id === config.replicaId);
    return own === undefined ? [] : { ...machineOf(own), place, config, settings };
  });
  return machines.toSorted((a, b) => a.id - b.id);
}

/** Reuses the old machines. Throws if membership has changed, since some may be out of use. */
function sameMachines(old: readonly OldMachine[]): readonly Machine[] {
  const ids = old.map(({ id }) => id).join();
  if (old.every(({ config }) => config.members.map(({ id }) => id).join() === ids)) return old;
  throw new UsageError(
    'the members of this cluster have changed: name the hosts to restore it on',
    `its folder has ${old.map(({ host, port }) => `${host}:${port}`).join(', ')}`,
  );
}

function isSame(one: Machine, other: Machine): boolean {
  return folderOf(one) === folderOf(other);
}

/**
 * Throws if an old replica is still running on a retired or local machine. install.sh will not run
 * there to stop it, so it would keep serving old data.
 */
async function refuseRunning(machines: readonly Machine[]): Promise<void> {
  const accepts = await Promise.all(
    machines.map((machine) => acceptsConnections(memberOf(machine).clientUrl)),
  );
  const running = machines.filter((_, at) => accepts[at]);
  if (running.length === 0) return;
  throw new CommandError(
    EXIT.failed,
    'nothing was changed: old replicas are still running or paused, since their ports accept connections. Stop them first:',
    running.map(stopCommand),
  );
}

function stopCommand({ host, port }: Machine): string {
  return isLoopback(host)
    ? `the one at ${host}:${port}`
    : shellCommand(['ssh', host, 'sudo', 'systemctl', 'disable', '--now', 'synod']);
}

/** A machine keeps its own settings. A new one gets those of the first old machine. */
function settingsOf(
  machine: Machine,
  machines: readonly Machine[],
  old: readonly OldMachine[],
): object {
  const own = old.find((one) => isSame(one, machine));
  const hasEtcd = old.some(({ config }) => config.listen.etcd.port !== undefined);
  const fresh = configOf(machine, machines.map(memberOf), hasEtcd);
  const { dataDir, listen, members, replicaId } = fresh;
  // Reset quorums to majorities, since the old quorum sizes may not fit the new number of machines.
  return {
    ...fresh,
    ...(own ?? old[0])?.settings,
    replicaId,
    dataDir,
    members,
    quorums: undefined,
    ...(own === undefined && { listen }),
  };
}

function dataIn(place: string): string {
  return path.join(place, 'data', 'replica');
}

/** Stages restored data for install.sh, or installs it directly if the replica runs locally. */
function placeData(place: string, data: string, clusterId: string, isHere: boolean): void {
  if (isHere) {
    const replica = dataIn(place);
    const record = path.join(place, 'founded', 'config.id');
    const old = clusterIdIn(replica);
    if (old !== undefined) writeFoundingRecord(record, old, 0);
    if (existsSync(replica)) move(replica, `${replica}-before-${clusterId}`);
    move(data, replica);
    return writeFoundingRecord(record, clusterId, 0);
  }
  for (const name of readdirSync(place).filter((one) => one.startsWith(`${RESTORED}-`))) {
    rmSync(path.join(place, name), { recursive: true });
  }
  // Name the folder by cluster id, so that scp cannot merge it with one from an earlier restore.
  move(data, path.join(place, `${RESTORED}-${clusterId}`));
  replaceFile({ path: path.join(place, RESTORED), content: `${clusterId}\n` });
}

function move(from: string, to: string): void {
  makeFolder(path.dirname(to));
  renameSync(from, to);
  for (const end of [to, from]) syncFolder(path.dirname(end));
}

/** Points this cluster's CLI contexts at the new machines, or creates a context if it has none. */
function updateContexts(folder: ClusterFolder, machines: readonly Machine[], out: Output): void {
  const endpoints = machines.map((machine) => memberOf(machine).clientUrl);
  const [tokenFile, cacert] = [folder.operatorFile('admin-token'), folder.operatorFile('ca.crt')];
  let saved = readContexts(process.env);
  const own = saved.contexts.filter((context) => context.cacert === cacert);
  let name = path.basename(path.resolve(folder.path)).replaceAll(/[^\w.-]/g, '-');
  const taken = new Set([LOCAL, ...saved.contexts.map((context) => context.name)]);
  while (taken.has(name)) name += '-restored';
  const current = (own.find((context) => context.name === saved.current) ?? own[0])?.name ?? name;
  for (const context of own.length > 0 ? own : [{ name, tokenFile, cacert }]) {
    saved = { current, contexts: withContext(saved, { ...context, endpoints }) };
  }
  writeContexts(process.env, saved);
  out.line(`Commands now go to the context "${current}".\n`);
}

function showNextSteps(
  folder: ClusterFolder,
  machines: readonly Machine[],
  retired: readonly Machine[],
  out: Output,
): void {
  const isHere = machines.every(({ host }) => isLoopback(host));
  if (retired.length > 0)
    out.line(`The old replicas on ${retired.map(folderOf).join(', ')} must never start again.`);
  out.line(
    isHere
      ? 'Any old data is now in data/replica-before-*, in the folder of each replica.'
      : "Stop your clients. install.sh stops each machine's old replica, and moves its data aside.",
  );
  showStart(folder, machines, out, true);
  out.line(`\nThen:  ${SYNOD} health`);
  out.line('A restored cluster needs a new archive: give "backup --follow" another path.');
}
