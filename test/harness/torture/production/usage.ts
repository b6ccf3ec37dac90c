/** Samples what the replicas and the archiver use, into `usage.jsonl` of the run. */
import { appendFileSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Child } from '../../../../src/dev/processes/child.ts';
import { pauseUnless } from '../pauses.ts';
import { anonymousMiB, openFiles, unlessGone } from '../../processes/process-usage.ts';
import type { Usage } from './growth.ts';
import type { Site } from './site.ts';

const EVERY_MS = 2_000;
const MIB = 1024 * 1024;

export async function sampleUsage(
  site: Site,
  archiver: Child,
  isOver: () => boolean,
): Promise<readonly Usage[]> {
  const samples: Usage[] = [];
  const startMs = performance.now();
  const sample = (name: string, { pid }: Child, directory: string): void => {
    const heap = unlessGone(() => readFileSync(site.heapFile(name), 'utf8')) ?? '';
    const usage = {
      name,
      pid,
      atMs: Math.round(performance.now() - startMs),
      memoryMiB: anonymousMiB(pid),
      heapMiB: Number.parseInt(heap, 10) / MIB,
      openFiles: openFiles(pid),
      diskMiB: (unlessGone(() => bytesIn(directory)) ?? Number.NaN) / MIB,
    };
    samples.push(usage);
    appendFileSync(join(site.folder.path, 'usage.jsonl'), `${JSON.stringify(usage)}\n`);
  };
  while (!isOver()) {
    for (const { child, id, plan } of site.replicas) sample(`replica-${id}`, child, plan.directory);
    sample('archiver', archiver, site.path('archive'));
    await pauseUnless(isOver, EVERY_MS);
  }
  return samples;
}

function bytesIn(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return names.reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);
}
