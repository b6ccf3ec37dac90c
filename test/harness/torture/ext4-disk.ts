/** A real ext4 in a file, for a replica that does not run as root. Only root can mount one. */
import { execFileSync, spawnSync } from 'node:child_process';
import { chownSync, closeSync, mkdirSync, openSync, rmSync, writeSync } from 'node:fs';
import { existsSync, statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { atExit } from '../../../src/dev/processes/at-exit.ts';

const NOBODY = 65_534;
const MIB = 1024 * 1024;

export const canMountExt4 =
  process.getuid?.() === 0 &&
  existsSync('/dev/loop-control') &&
  spawnSync('sh', ['-c', 'command -v mkfs.ext4 && command -v setpriv']).status === 0;

/** Runs a command as a user who may read the checkout, but not use the reserved blocks. */
export function asNobody(command: readonly string[]): readonly string[] {
  const ids = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'];
  const rights = ['--inh-caps=+dac_read_search', '--ambient-caps=+dac_read_search'];
  return ['setpriv', ...ids, ...rights, ...command];
}

export class Ext4Disk {
  readonly #path: string;
  readonly #filler: string;
  readonly #forget: () => void;
  #files = 0;

  /** A quarter is reserved for root: as on a large disk, far more than the reserves of a replica. */
  constructor(path: string) {
    mkdirSync(path, { recursive: true });
    const image = `${path}.img`;
    writeFileSync(image, '');
    truncateSync(image, 256 * MIB);
    execFileSync('mkfs.ext4', ['-q', '-b', '4096', '-m', '25', '-N', '512', image]);
    execFileSync('mount', ['-o', 'loop', image, path]);
    this.#forget = atExit(() => void spawnSync('umount', ['--lazy', path]));
    chownSync(path, NOBODY, NOBODY);
    this.#path = path;
    this.#filler = join(path, 'filler');
    mkdirSync(this.#filler);
  }

  /** Takes all blocks, even the reserved ones. */
  fillBlocks(): void {
    const file = openSync(join(this.#filler, 'blocks'), 'a');
    for (const piece of [Buffer.alloc(MIB), Buffer.alloc(4096)])
      untilFull(() => writeSync(file, piece));
    closeSync(file);
  }

  fillInodes(): void {
    untilFull(() => writeFileSync(join(this.#filler, `${(this.#files += 1)}`), ''));
  }

  get free(): { readonly blocks: number; readonly inodes: number } {
    const { bavail, ffree } = statfsSync(this.#path);
    return { blocks: bavail, inodes: ffree };
  }

  empty(): void {
    rmSync(this.#filler, { recursive: true });
    mkdirSync(this.#filler);
  }

  /** Throws if a process still has files open on the disk. */
  remove(): void {
    execFileSync('umount', [this.#path]);
    this.#forget();
  }
}

function untilFull(write: () => unknown): void {
  try {
    for (;;) write();
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error;
  }
}
