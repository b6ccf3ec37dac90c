/** Other people's programs: where they are, and what they print. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const RUN_LIMIT_MS = 60_000;
const OUTPUT_BYTES = 64 * 1024 * 1024;

/** Looks in `PATH`, and then in `folders`. */
export function findProgram(name: string, folders: readonly string[] = []): string | undefined {
  const all = [...(process.env['PATH'] ?? '').split(delimiter), ...folders];
  return all.map((folder) => join(folder, name)).find((file) => existsSync(file));
}

export interface Ran {
  readonly isOk: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program to its end. It inherits no variable that could point it at another server. */
export function runProgram(
  program: string,
  args: readonly string[],
  input = '',
  limitMs = RUN_LIMIT_MS,
): Promise<Ran> {
  const options = { env: bareEnvironment(), timeout: limitMs, maxBuffer: OUTPUT_BYTES };
  return new Promise((resolve) => {
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      resolve({ isOk: error === null, stdout, stderr });
    });
    // A program may end without reading its input.
    child.stdin?.on('error', () => undefined).end(input);
  });
}

/** What a program printed. Rejects if it failed. */
export async function outputOf(
  program: string,
  args: readonly string[],
  input = '',
  limitMs = RUN_LIMIT_MS,
): Promise<string> {
  const { isOk, stderr, stdout } = await runProgram(program, args, input, limitMs);
  if (isOk) return stdout;
  throw new Error(`${program} ${args.join(' ')} failed: ${stderr}${stdout}`);
}

export function bareEnvironment(): NodeJS.ProcessEnv {
  return { PATH: process.env['PATH'], ETCDCTL_API: '3' };
}
