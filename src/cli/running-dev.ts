/**
 * A note beside the contexts that `synod dev` is running, and that no context has been chosen
 * since it started. A command without a named target may then be meant for either cluster.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { contextsFile } from './contexts.ts';

function noteFile(): string {
  return path.join(path.dirname(contextsFile(process.env)), 'dev.pid');
}

/** Leaves the note until this process ends. */
export function noteRunningDev(): void {
  try {
    mkdirSync(path.dirname(noteFile()), { recursive: true });
    writeFileSync(noteFile(), `${process.pid}`);
  } catch {
    // An account without a home of its own, as in a container, cannot save contexts either.
    return;
  }
  process.on('exit', () => runningDev() === process.pid && forgetRunningDev());
}

export function forgetRunningDev(): void {
  rmSync(noteFile(), { force: true });
}

/** The process id in the note, if that process is alive. */
export function runningDev(): number | undefined {
  try {
    const pid = Number(readFileSync(noteFile(), 'utf8'));
    return pid > 0 && process.kill(pid, 0) ? pid : undefined;
  } catch {
    return undefined;
  }
}
