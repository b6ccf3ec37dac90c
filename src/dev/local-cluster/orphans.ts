/**
 * Cleans up replicas whose launcher was killed. Such orphans exit automatically unless they are
 * paused. The next launcher resumes them, waits, and kills any that are still running. It only
 * touches processes that were started with a configuration file from its own folder.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { poll } from '../processes/wait.ts';
import { fileOf } from './data-folder.ts';

const ORPHAN_MS = 12_000;

export async function endOrphans(
  folder: string,
  ids: readonly number[],
  report: (text: string) => void,
): Promise<void> {
  const orphans = ids.flatMap((id) => {
    const pid = orphanOf(folder, id);
    return pid === undefined ? [] : [{ id, pid }];
  });
  if (orphans.length === 0) return;
  const names = orphans.map(({ id, pid }) => `${id} (process ${pid})`).join(', ');
  report(`an earlier launcher was killed; waiting for its replicas to end: ${names}`);
  for (const { pid } of orphans) signal(pid, 'SIGCONT');
  await poll(ORPHAN_MS, async () => orphans.every(({ id }) => !orphanOf(folder, id)));
  for (const { id } of orphans) {
    const pid = orphanOf(folder, id);
    if (pid !== undefined) signal(pid, 'SIGKILL');
    rmSync(fileOf(folder, id, 'pid'), { force: true });
  }
  await poll(ORPHAN_MS, async () => orphans.every(({ pid }) => commandOf(pid) === ''));
}

function orphanOf(folder: string, id: number): number | undefined {
  const file = fileOf(folder, id, 'pid');
  if (!existsSync(file)) return undefined;
  const text = readFileSync(file, 'utf8').trim();
  const pid = /^[1-9]\d{0,9}$/.test(text) ? Number(text) : undefined;
  if (pid === undefined) return undefined;
  return commandOf(pid).includes(fileOf(folder, id, 'json')) ? pid : undefined;
}

/** Returns a process's command line, or '' if it has exited, even if it is not yet reaped. */
export function commandOf(pid: number): string {
  try {
    if (existsSync('/proc/self/cmdline')) return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    return execFileSync('ps', ['-o', 'command=', '-p', String(pid)], { encoding: 'utf8' });
  } catch {
    return '';
  }
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // The process has already exited.
  }
}
