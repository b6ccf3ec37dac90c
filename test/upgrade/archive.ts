/** `synod backup --follow` beside an upgrade. */
import { expect } from 'vitest';
import type { ReleasedBuild } from '../support/released-build.ts';
import { commandOf, type Site } from './site.ts';

/** Returns a function that stops the backup, and expects the cluster's keys in the archive. */
export function followInto(folder: string, site: Site, build: ReleasedBuild): () => Promise<void> {
  const synod = commandOf(site, build);
  const follower = synod.start(['backup', '--follow', folder]);
  // The times to live change.
  const exported = async (...flags: string[]) =>
    (await synod.output('export', ...flags)).replaceAll(/,"ttl":"[\w.]+"/g, '').split('\n');
  return async () => {
    follower.signal('SIGTERM');
    const { status, stderr } = await follower.ended;
    expect(status, `the backup printed: ${stderr}`).toBe(0);
    expect(await exported('--from', folder)).toEqual(await exported());
  };
}
