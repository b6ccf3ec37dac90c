/** A small disk for one directory: a tmpfs, if this user may mount one. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { atExit } from '../../../src/dev/processes/at-exit.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';

function run(program: string, ...args: readonly string[]): boolean {
  return spawnSync(program, args, { stdio: 'ignore' }).status === 0;
}

export function canMount(): boolean {
  const folder = mkdtempSync(join(tmpdir(), 'synod-mount-'));
  const mounted = run('mount', '-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', folder);
  if (mounted) run('umount', folder);
  rmSync(folder, { recursive: true, force: true });
  return mounted;
}

export class SmallDisk {
  readonly path: string;
  readonly #forget: () => void;

  constructor(path: string, bytes: number) {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    if (!run('mount', '-t', 'tmpfs', '-o', `size=${bytes},mode=700`, 'tmpfs', path)) {
      throw new Error(`cannot mount a tmpfs at ${path}`);
    }
    this.path = path;
    // Lazily, because processes that are being killed may still have files open.
    this.#forget = atExit(() => void run('umount', '--lazy', path));
  }

  /** Fails if the disk holds more than this. */
  resize(bytes: number): void {
    if (!this.#remount(bytes)) {
      throw new Error(`cannot make the disk at ${this.path} ${bytes} bytes large`);
    }
  }

  /** Leaves no free byte. */
  fill(limitMs: number): Promise<void> {
    return this.leave(0, limitMs);
  }

  /**
   * Leaves this many bytes free. A process that writes at the same time may use more than the new
   * size, which the kernel refuses then.
   */
  async leave(bytes: number, limitMs: number): Promise<void> {
    await waitFor(
      () => {
        const { bsize, bavail, blocks } = statfsSync(this.path);
        return this.#remount((blocks - bavail) * bsize + bytes) || undefined;
      },
      { what: `full disk at ${this.path}`, limitMs, everyMs: 0 },
    );
  }

  #remount(bytes: number): boolean {
    return run('mount', '-o', `remount,size=${bytes}`, this.path);
  }

  /** Throws if a process still has files open on the disk. */
  remove(): void {
    if (!run('umount', this.path)) throw new Error(`the disk at ${this.path} is still in use`);
    this.#forget();
  }
}
