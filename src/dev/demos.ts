/**
 * Live demos on the cluster of `synod dev`. Each one causes a fault, says what happens, checks that
 * nothing was lost, and repairs the cluster.
 */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { INSTALLED } from './called-as.ts';

export const DEMOS: ReadonlyMap<string, string> = new Map([
  ['lost-leader', 'the leader is killed; another one takes over, and the killed one catches up'],
  ['old-leader', 'the leader is cut off and replaced, and can no longer write anything'],
  ['one-way', 'a follower cannot hear the leader, and another one has bad links'],
  ['clock-disk-power', 'a wrong clock, a full disk, and a power failure of all replicas'],
]);

const STORIES = fileURLToPath(new URL('stories', import.meta.url));
const FAULT = fileURLToPath(new URL('../../scripts/fault.js', import.meta.url));
const SIGNALLED = 128;

/** Runs a demo, and sets the exit status of the process. */
export async function runDemo(name: string, data: string): Promise<void> {
  const folder = path.resolve(data);
  if (name !== 'lost-leader') return void (process.exitCode = await tell(name, ['--data', folder]));
  const { showLostLeader } = await import('./lost-leader.ts');
  await showLostLeader({ data: folder }, INSTALLED);
}

/** Runs a demo's shell script, which calls `fault`. Resolves to its exit status. */
function tell(name: string, options: readonly string[]): Promise<number> {
  const story = path.join(STORIES, `${name}.sh`);
  const env = { ...process.env, FAULT_NODE: process.execPath, FAULT_PROGRAM: FAULT };
  const child = spawn('sh', [story, ...options], { stdio: 'inherit', env });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code, signal) => {
      resolve(code ?? SIGNALLED + (signal === null ? 0 : constants.signals[signal]));
    });
  });
}
