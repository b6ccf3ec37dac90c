/** Compiles the shim's C library on the machine that uses it, so that it matches the local libc. */
import { execFile, execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { definitions } from './layout.ts';

const SOURCES = ['shim.c', 'rules.c', 'clock.c', 'files.c', 'names.c', 'calls.c', 'stdio.c'];
const FLAGS = ['-O2', '-std=gnu11', '-Wall', '-Wextra', '-shared', '-fPIC', '-fno-builtin'];

/** Why replicas cannot run with the shim on this host; `undefined` if they can. */
export async function shimMissing(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'faults of disks and clocks need Linux';
  try {
    await promisify(execFile)('gcc', ['--version']);
    return undefined;
  } catch {
    return 'faults of disks and clocks need gcc, which is not installed';
  }
}

/** The compiled shim library, cached because it is the same for all replicas. */
let built: Buffer | undefined;

/** Builds `shim.so` in `folder` if it is missing. On failure, throws with the compiler's output. */
export function buildShim(folder: string): string {
  const library = join(folder, 'shim.so');
  if (existsSync(library)) return library;
  mkdirSync(folder, { recursive: true });
  if (built === undefined) compile(library);
  else writeFileSync(library, built);
  built ??= readFileSync(library);
  return library;
}

function compile(library: string): void {
  const sources = SOURCES.map((name) => fileURLToPath(new URL(name, import.meta.url)));
  const libraries = ['-ldl', '-lpthread'];
  execFileSync('gcc', [...FLAGS, ...definitions(), '-o', library, ...sources, ...libraries]);
}
