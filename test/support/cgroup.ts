/** Real memory limits, in cgroups beneath the one that runs the tests. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { memoryCgroup } from '../../src/config/cgroup.ts';

const FILES = {
  1: { limit: 'memory.limit_in_bytes', swap: 'memory.swappiness' },
  2: { limit: 'memory.max', swap: 'memory.swap.max' },
};

export class LimitedCgroup {
  readonly #files: (typeof FILES)[1];
  readonly #limited: string;
  readonly #joined: string;

  /** `limitOn`: whether processes join the limited cgroup itself, or a child without a limit. */
  constructor(bytes: number, limitOn: 'own' | 'parent') {
    const { directories: [outer] = [], version = 2 } = memoryCgroup() ?? {};
    if (outer === undefined) throw new Error('no memory cgroup is mounted');
    this.#files = FILES[version];
    this.#limited = mkdtempSync(join(outer, 'synod-test-'));
    this.#joined = limitOn === 'own' ? this.#limited : join(this.#limited, 'child');
    try {
      writeFileSync(join(this.#limited, this.#files.limit), String(bytes));
      const swap = join(this.#limited, this.#files.swap);
      if (existsSync(swap)) writeFileSync(swap, '0');
      mkdirSync(this.#joined, { recursive: true });
    } catch (error) {
      rmdirSync(this.#limited);
      throw error;
    }
  }

  wrap(command: readonly string[]): readonly string[] {
    return ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', this.#joined, ...command];
  }

  /** The memory in use that Linux cannot reclaim, unlike the page cache. */
  get anonymousBytes(): number {
    const stat = readFileSync(join(this.#limited, 'memory.stat'), 'utf8');
    return Number(/^(?:total_rss|anon) (\d+)$/m.exec(stat)?.[1]);
  }

  /** Its processes must have ended. */
  remove(): void {
    for (const directory of new Set([this.#joined, this.#limited])) rmdirSync(directory);
  }
}

/** Why no memory limit can be set on this machine, if so. */
export function cgroupMissing(): string | undefined {
  try {
    new LimitedCgroup(2 ** 30, 'parent').remove();
    return undefined;
  } catch (error) {
    return `cannot create a cgroup with a memory limit: ${String(error)}`;
  }
}
