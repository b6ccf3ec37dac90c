import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { claimArchive } from '../../src/backup/archive-manifest.ts';
import { encryptionTo } from '../../src/backup/encryption.ts';
import { openStore } from '../../src/backup/stores/locations.ts';
import { newerArchive, tryWriting } from '../../src/kubernetes/archives.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const MARCH = { clusterId: 'a'.repeat(32), revision: 50, wallMs: Date.UTC(2026, 2) };
const DECEMBER = { clusterId: 'b'.repeat(32), revision: 90, wallMs: Date.UTC(2026, 11) };

test.each([
  ['an older cluster', MARCH, true],
  ['one with higher revisions', { ...MARCH, revision: 99 }, true],
  ['an older single backup', { ...MARCH, wallMs: undefined }, true],
  ['an earlier revision of the newest', { ...DECEMBER, revision: 89 }, true],
  ['its last write, after which it was idle', { ...DECEMBER, wallMs: Date.UTC(2026, 10) }, false],
])('the newest archive is compared with a restore of %s', async (_, restored, isNewer) => {
  const path = temporaryFolder();
  for (const { clusterId, ...end } of [MARCH, DECEMBER]) {
    const archive = await claimArchive(
      await openStore(join(path, clusterId)),
      clusterId,
      await encryptionTo(),
    );
    await archive.writeLatest({ slot: 1, ...end });
  }
  const named = (await newerArchive(path, restored))?.split(',')[0];
  expect(named).toBe(isNewer ? join(path, DECEMBER.clusterId) : undefined);
});

test('the check of a destination leaves no file, and fails if it cannot write', async () => {
  const path = temporaryFolder();
  await tryWriting(path);
  expect(readdirSync(path, { recursive: true }).join()).not.toContain('write-check');
  writeFileSync(join(path, 'file'), '');
  await expect(tryWriting(join(path, 'file'))).rejects.toThrow(path);
});
