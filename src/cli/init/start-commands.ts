/** The commands that install or start the machines of a cluster folder. */
import path from 'node:path';
import { shellCommand } from '../../client/shell-words.ts';
import { isLoopback } from '../../config/loopback.ts';
import { SYNOD } from '../../dev/called-as.ts';
import type { Output } from '../output.ts';
import type { ClusterFolder } from './cluster-folder.ts';
import type { Machine } from './machines.ts';

export function showStart(
  folder: ClusterFolder,
  machines: readonly Machine[],
  out: Output,
  isRestore = false,
): void {
  const isHere = machines.every(({ host }) => isLoopback(host));
  out.line(
    isHere
      ? 'Start each replica in a terminal of its own:'
      : 'Start each replica. If Synod is not installed there, give install.sh the packed file:',
  );
  for (const machine of machines) {
    const place = folder.pathOf(machine);
    const serve = shellCommand([
      ...SYNOD.split(' '),
      'serve',
      '--config',
      path.join(place, 'config.json'),
    ]);
    out.line(`  ${isHere ? serve : installCommand(place, machine, isRestore)}`);
  }
}

export function installCommand(place: string, { host }: Machine, isRestore = false): string {
  const target = host.includes(':') ? `[${host}]:` : `${host}:`;
  const install = ['ssh', host, 'sudo', 'sh', `${path.basename(place)}/install.sh`];
  const command = `${shellCommand(['scp', '-rp', place, target])} && ${shellCommand(install)}`;
  // Delete the restored data after use: installing it again would erase the replica's Paxos votes.
  return isRestore ? `${command} --restore && rm -r ${shellCommand([place])}/restored*` : command;
}
