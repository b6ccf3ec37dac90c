/** `synod init`: writes the files of a secured cluster, adds a machine to them, or renews them. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { connect } from '../../client/client.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { isLoopback } from '../../config/loopback.ts';
import type { Config } from '../../config/settings-schema.ts';
import { messageOf } from '../../runtime/errors.ts';
import { SYNOD } from '../../dev/called-as.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { printedCommand } from '../../client/printed-commands.ts';
import { noteVariables } from '../cluster/context.ts';
import { checkContextName, readContexts, withContext, writeContexts } from '../contexts.ts';
import { refuseBeside } from '../option-pairs.ts';
import type { Output } from '../output.ts';
import type { RestoreFlags } from '../backup/source-options.ts';
import { ClusterFolder } from './cluster-folder.ts';
import {
  checkMachines,
  configOf,
  machineOf,
  memberOf,
  parseMachine,
  parseMachines,
} from './machines.ts';
import { showInstalls, showStart } from './start-commands.ts';

export interface InitOptions extends RestoreFlags {
  readonly restore?: string;
  readonly dir: string;
  readonly name?: string;
  readonly etcd?: boolean;
  readonly add?: string;
  readonly renew?: 'certificates' | 'secret';
}

const ASK_MS = 3_000;
const PER_MACHINE: ReadonlySet<string> = new Set(['replicaId', 'dataDir', 'listen', 'members']);

export async function init(hosts: readonly string[], options: InitOptions, out: Output) {
  const { add, dir, renew, restore } = options;
  for (const name of ['name', 'etcd'] as const)
    refuseBeside(options, name, ['add', 'renew', 'restore']);
  refuseBeside(options, 'add', ['renew', 'restore']);
  refuseBeside(options, 'renew', ['restore']);
  if (restore !== undefined) {
    const { restoreCluster } = await import('./restore-cluster.ts');
    return restoreCluster(new ClusterFolder(dir), hosts, { ...options, restore }, out);
  }
  if ((options.to ?? options.identity ?? options.oldRights ?? options.shortRevisions) !== undefined)
    throw new UsageError('--to, --identity, --old-rights and --short-revisions require --restore');
  if ((hosts.length === 0) === ((add ?? renew) === undefined)) {
    throw new UsageError('give the hosts of a new cluster, or one of --add and --renew');
  }
  const folder = new ClusterFolder(dir);
  if (add !== undefined) return addMachine(folder, add, out);
  if (renew !== undefined) return renewFiles(folder, renew, out);
  return create(folder, hosts, options, out);
}

async function create(
  folder: ClusterFolder,
  hosts: readonly string[],
  { etcd = false, name = path.basename(path.resolve(folder.path)) }: InitOptions,
  out: Output,
): Promise<void> {
  const machines = parseMachines(hosts);
  checkContextName(name);
  if (!folder.isEmpty) {
    throw new CommandError(EXIT.failed, `${folder.path} exists, and nothing was changed`, [
      'add a machine to that cluster:  synod init --add HOST',
      'or begin another one:           --dir DIR',
    ]);
  }
  const tokenFile = folder.operatorFile('admin-token');
  const saved = readContexts(process.env);
  const other = saved.contexts.find((context) => context.name === name);
  if (other !== undefined && other.tokenFile !== tokenFile) {
    throw new CommandError(EXIT.failed, `the context "${name}" belongs to another cluster`, [
      'give this one another name:  --name NAME',
    ]);
  }
  const members = machines.map(memberOf);
  const endpoints = members.map(({ clientUrl }) => clientUrl);
  const context = { name, endpoints, tokenFile, cacert: folder.operatorFile('ca.crt') };
  try {
    folder.create();
    for (const machine of machines)
      await folder.addMachine(machine, configOf(machine, members, etcd));
    writeContexts(process.env, { current: name, contexts: withContext(saved, context) });
  } catch (error) {
    folder.clear();
    throw error;
  }
  out.line(`Wrote ${folder.path}, with TLS and access control on.`);
  out.line(`Keep ${path.join(folder.path, 'operator')} safe: it has the key of the CA.`);
  out.line(`Commands now go to the context "${name}".\n`);
  showStart(folder, machines, out);
  out.line(`\nThen:  ${SYNOD} status`);
  if (machines.length % 2 === 0) {
    const [count, fewer] = [machines.length, machines.length - 1];
    out.note(`Warning: ${count} replicas survive no more failures than ${fewer}.`);
  }
  noteVariables(out);
}

/** Writes a new machine's files. Asks the cluster for its members, which may have changed. */
async function addMachine(folder: ClusterFolder, host: string, out: Output): Promise<void> {
  const byFolder = folder.read();
  const configs = [...byFolder.values()];
  const wanted = parseMachine(host, 0);
  const status = await askCluster(folder, byFolder);
  const members = status.members.map(({ clientUrl, id, peerUrl }) => ({ id, peerUrl, clientUrl }));
  const ids = [...members.map(({ id }) => id), ...configs.map(({ replicaId }) => replicaId)];
  const machine = { ...wanted, id: Math.max(...ids) + 1 };
  if (existsSync(folder.pathOf(machine))) {
    throw new CommandError(EXIT.failed, `${folder.pathOf(machine)} exists`, [
      'if that replica is not a member, move its folder away and repeat this',
    ]);
  }
  checkMachines([...members.map(machineOf), machine]);
  const member = memberOf(machine);
  const hasEtcd = configs.some(({ listen }) => listen.etcd.port !== undefined);
  await folder.addMachine(machine, configOf(machine, [...members, member], hasEtcd));
  out.line(`Wrote ${folder.pathOf(machine)}, for replica ${member.id}.\n`);
  showStart(folder, [machine], out);
  out.line(`\nThen:  ${SYNOD} members add ${member.id} ${member.peerUrl} ${member.clientUrl}`);
  warnOfEditedSettings(folder, [...byFolder.keys()], folder.pathOf(machine), out);
}

/** Edited settings are not copied, because they may name files that only their machine has. */
function warnOfEditedSettings(
  folder: ClusterFolder,
  others: readonly string[],
  added: string,
  out: Output,
): void {
  const fresh = folder.writtenSettings(added);
  const edited = others
    .flatMap((place) => Object.entries(folder.writtenSettings(place)))
    .filter(([name, value]) => !PER_MACHINE.has(name) && !isDeepStrictEqual(value, fresh[name]));
  if (edited.length === 0) return;
  const names = [...new Set(edited.map(([name]) => name))].join(', ');
  out.note(`Warning: the new replica lacks your changes to these settings: ${names}.`);
  out.note(`  Copy them into ${path.join(added, 'config.json')} before you start it.`);
}

/**
 * Fetches the cluster status from the first ready replica, trying the newest first. A removed or
 * partitioned replica may have stale membership, and should not get the admin token needlessly.
 */
async function askCluster(
  folder: ClusterFolder,
  configs: ReadonlyMap<string, Config>,
): Promise<ClusterStatus> {
  const machines = [...configs]
    .flatMap(([, { members, replicaId }]) => members.filter(({ id }) => id === replicaId))
    .toSorted((a, b) => b.id - a.id);
  const cluster = {
    '--endpoints': machines.map(({ clientUrl }) => clientUrl).join(','),
    '--token-file': folder.operatorFile('admin-token'),
    '--cacert': folder.operatorFile('ca.crt'),
  };
  let failure: unknown = new CommandError(EXIT.notDone, 'no replica is ready', [
    `see why:  ${printedCommand(['health'], cluster)}`,
  ]);
  for (const { clientUrl } of machines) {
    const client = connect(clientUrl, { timeoutMs: ASK_MS, ...folder.credentials() });
    try {
      const status = await client.cluster.status();
      if (status.ready) return status;
    } catch (error) {
      failure = error;
    } finally {
      await client.close();
    }
  }
  throw failure;
}

/** Renewal also works offline, because expired certificates make the cluster unreachable. */
async function renewFiles(folder: ClusterFolder, what: string, out: Output): Promise<void> {
  const configs = folder.read();
  const status = await askCluster(folder, configs).catch((error: unknown) => {
    out.note(`Warning: the cluster did not name its members (${messageOf(error)}).`);
    out.note('  If one of these machines was removed, delete its folder and do not install it.');
  });
  const machines = [...configs].flatMap(([place, { members, replicaId }]) => {
    // If the cluster is unreachable, skip machine folders with an outdated cluster secret: an
    // earlier renewal left those machines out.
    const known = status?.members ?? (folder.hasCurrentSecret(place) ? members : []);
    const own = known.find(({ id }) => id === replicaId);
    if (own !== undefined) {
      const written = members.find(({ id }) => id === replicaId) ?? own;
      if (new URL(written.peerUrl).hostname !== new URL(own.peerUrl).hostname) {
        out.note(
          `Warning: replica ${replicaId} has moved to ${own.peerUrl}, but ${place} has its old address. Correct "members" in its config.json, and repeat this before you install it.`,
        );
      }
      return [[place, machineOf(written)] as const];
    }
    out.note(
      `Left out ${place}: replica ${replicaId} is not a member. Delete the folder; "init --add" writes a new one.`,
    );
    return [];
  });
  const users = what === 'secret' ? [] : await folder.renewUsers();
  if (what === 'secret') folder.replaceSecret(machines.map(([place]) => place));
  else for (const [place, machine] of machines) await folder.issueCertificate(place, machine);
  for (const [place] of machines) folder.copyShipped(place, 'install.sh');
  out.line(`Renewed the ${what} in ${folder.path}.`);
  if (users.length > 0) out.line('Give each of these to its user, with the new key beside it:');
  for (const file of users) out.line(`  ${file}`);
  const remote = machines.filter(([, { host }]) => !isLoopback(host));
  if (remote.length > 0) out.line('Install each folder again. The replicas keep running:');
  showInstalls(remote, out);
}
