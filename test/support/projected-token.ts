/** A token file that is replaced as the kubelet does it: by swapping a symlink to its folder. */
import { mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from './temporary-folder.ts';

export class ProjectedToken {
  readonly #folder = temporaryFolder();
  readonly file = join(this.#folder, 'token');
  #current: string | undefined;

  constructor(token: string) {
    this.replace(token);
    symlinkSync(join('..data', 'token'), this.file);
  }

  /** The mode is 0640 in a pod with an `fsGroup`. */
  replace(token: string, mode = 0o644): void {
    const next = mkdtempSync(join(this.#folder, '..version'));
    writeFileSync(join(next, 'token'), token, { mode });
    symlinkSync(next, join(this.#folder, '..data_tmp'));
    renameSync(join(this.#folder, '..data_tmp'), join(this.#folder, '..data'));
    if (this.#current !== undefined) rmSync(this.#current, { recursive: true });
    this.#current = next;
  }
}
