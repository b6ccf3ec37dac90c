/** Tests a file in a process of its own, because the reader's code may exit or use up the memory. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import type { Lab } from '../../src/course/labs.ts';
import type { Language } from '../../src/course/engine/words.ts';
import { TEST_SECONDS, TOO_SLOW } from '../../src/course/labs/limits.ts';
import type { Verdict } from './verdict.ts';
import { WORDS } from './words.ts';

/** Not the standard output, to which the reader's code can write too. */
export const VERDICT_DESCRIPTOR = 3;
const WORKER = path.join(import.meta.dirname, 'worker.js');
const HEAP_MIB = 256;

export interface Job {
  readonly lab: Lab;
  readonly file: string;
  readonly language: Language;
}

export function testInIsolation(job: Job): Verdict {
  const args = [`--max-old-space-size=${HEAP_MIB}`, WORKER, JSON.stringify(job)];
  const { error, output, stderr } = spawnSync(process.execPath, args, {
    stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
    encoding: 'utf8',
    timeout: TEST_SECONDS * 1_000,
    killSignal: 'SIGKILL',
  });
  const words = WORDS[job.language];
  const failed = (why: string): Verdict => ({ hasPassed: false, text: words.failed + why });
  if (error !== undefined) {
    if ('code' in error && error.code === 'ETIMEDOUT') return failed(TOO_SLOW[job.language]);
    throw error;
  }
  const verdict = output[VERDICT_DESCRIPTOR];
  if (verdict) return JSON.parse(verdict);
  if (/out of memory|invalid size/.test(stderr)) return failed(words.outOfMemory);
  return failed(`${words.ended}\n${stderr}`.trimEnd());
}
