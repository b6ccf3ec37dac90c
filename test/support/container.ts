/** A process namespace, whose first process the kernel treats like that of a container. */
import { spawnSync } from 'node:child_process';

/** Arguments for `unshare`. */
export const NEW_CONTAINER = ['-r', '-f', '-p', '--mount-proc', '--kill-child'];

export const canContain = spawnSync('unshare', [...NEW_CONTAINER, 'true']).status === 0;
if (!canContain)
  console.error('SKIPPED: `unshare` cannot create a process namespace on this machine');
