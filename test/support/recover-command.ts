/** Runs `synod recover` as a user does. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { startChild } from '../../src/dev/processes/child.ts';

/** Creates a temporary folder that is deleted with the test. */
export function folder(): string {
  const path = mkdtempSync(join(tmpdir(), 'synod-recovered-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

export interface Recovered {
  /** The exit status, or the signal that ended the process. */
  readonly code: unknown;
  readonly said: string;
}

export function recover(...args: readonly string[]): Promise<Recovered> {
  return recoverWith([], ...args);
}

export async function recoverWith(
  flags: readonly string[],
  ...args: readonly string[]
): Promise<Recovered> {
  const logFile = join(folder(), 'recover.log');
  const command = [...flags, 'dist/src/cli/main.js', 'recover', ...args];
  const child = startChild(process.execPath, command, { output: logFile });
  return { code: await child.ended, said: readFileSync(logFile, 'utf8') };
}
