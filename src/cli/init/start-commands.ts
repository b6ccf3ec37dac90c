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
  const places = machines.map((machine) => [folder.pathOf(machine), machine] as const);
  if (!isHere) return showInstalls(places, out, isRestore);
  for (const [place] of places) {
    const config = path.join(place, 'config.json');
    out.line(`  ${shellCommand([...SYNOD.split(' '), 'serve', '--config', config])}`);
  }
}

/** The lines are one command, so that a failure on one machine leaves the others alone. */
export function showInstalls(
  places: readonly (readonly [string, Machine])[],
  out: Output,
  isRestore = false,
): void {
  for (const [at, [place, machine]] of places.entries())
    out.line(
      `  ${installCommand(place, machine, isRestore)}${at < places.length - 1 ? ' &&' : ''}`,
    );
}

function installCommand(place: string, { host }: Machine, isRestore: boolean): string {
  const target = host.includes(':') ? `[${host}]:` : `${host}:`;
  const install = ['ssh', host, 'sudo', 'sh', `${path.basename(place)}/install.sh`];
  const command = `${shellCommand(['scp', '-rp', place, target])} && ${shellCommand(install)}`;
  // Delete the restored data after use: installing it again would erase the replica's Paxos votes.
  return isRestore ? `${command} --restore && rm -r ${shellCommand([place])}/restored*` : command;
}
