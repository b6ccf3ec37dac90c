/**
 * Programs that keep the processors and the disk busy. They are children of this process, with
 * its session, control group and priority. So Linux schedules them as equals of the clients, and of
 * replicas that have no group of their own.
 * Each ends by itself when this process is gone, even after SIGKILL.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { startChild } from '../../src/dev/processes/child.ts';

export const BUSY_LOOPS = 24;
const SYNCED_MIB = 16;

export const BUSY_LOOP =
  'while kill -0 $PPID; do n=0; while [ $n -lt 10000 ]; do n=$((n + 1)); done; done';
const WRITER = `
  const fs = require('node:fs');
  const [file, parent] = process.argv.slice(1);
  const bytes = require('node:crypto').randomBytes(${SYNCED_MIB} * 1024 * 1024);
  while (process.ppid === Number(parent)) fs.writeFileSync(file, bytes, { flush: true });`;

/** Does the work beside these programs. Rejects if one of them ended before the work did. */
export async function whileBusy<T>(directory: string, work: () => Promise<T>): Promise<T> {
  const file = join(directory, 'written-and-synced');
  const options = { output: console.error };
  const children = [
    startChild(process.execPath, ['-e', WRITER, file, String(process.pid)], options),
    ...Array.from({ length: BUSY_LOOPS }, () => startChild('sh', ['-c', BUSY_LOOP], options)),
  ];
  try {
    const result = await work();
    if (children.every((child) => child.isRunning())) return result;
    throw new Error('a program that should keep the machine busy has ended');
  } finally {
    for (const child of children) child.signal('SIGKILL');
    await Promise.all(children.map((child) => child.ended));
    rmSync(file, { force: true });
  }
}
