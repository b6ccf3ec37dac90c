import { existsSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { loadNewMember } from '../../src/cli/backup/new-member.ts';
import { restore } from '../../src/cli/backup/restore.ts';
import { recover } from '../../src/cli/recover/recover.ts';
import { settingsIn } from '../../src/config/flags.ts';
import type { ConfigSources } from '../../src/config/setting-sources.ts';
import { notice, reasonFields } from '../../src/notices/notice.ts';
import { startStore } from '../client/store.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

test('whoever names no configuration is told how to', () => {
  const settings = { flags: settingsIn(['--replica-id=1']), env: {} };
  const hints = [expect.stringContaining('--config FILE')];
  expect(() => loadNewMember(undefined, settings)).toThrow(expect.objectContaining({ hints }));
  expect(() => loadNewMember('package.json', settings)).toThrow(
    expect.objectContaining({ hints: [] }),
  );
});

/** Replicas 5 and 4, of which replica 5 runs. */
async function twoMembers(replicaId: number) {
  const { replica, url } = await startStore();
  const members = [
    { id: 5, clientUrl: url, peerUrl: 'http://127.0.0.1:1' },
    { id: 4, clientUrl: 'http://127.0.0.1:2', peerUrl: 'http://127.0.0.1:3' },
  ];
  const dataDir = path.join(temporaryFolder(), 'new');
  const sources = { flags: [], env: {}, settings: { replicaId, dataDir, members } };
  return { dataDir, replica, sources, url };
}

/** Each fails with `missing` once it gets to its source. */
describe.each([
  ['restore', (sources: ConfigSources) => restore({ file: 'missing' }, sources)],
  ['recover', (sources: ConfigSources) => recover({ dir: ['missing'], write: true }, sources)],
])('%s makes no second cluster', (_, command) => {
  test('on another member than the one with the lowest id', async () => {
    const { dataDir, sources } = await twoMembers(5);
    await expect(command(sources)).rejects.toMatchObject({
      status: 2,
      message: expect.stringContaining('only replica 4'),
    });
    expect(existsSync(dataDir)).toBe(false);
  });

  test('beside a member that serves, unlike one that waits without data', async () => {
    const { replica, sources, url } = await twoMembers(4);
    await expect(command(sources)).rejects.toThrow(`replica 5 at ${url}`);
    vi.spyOn(replica, 'status').mockReturnValue({
      ...replica.status(),
      ready: false,
      ...reasonFields([notice('awaiting_admission')]),
    });
    await expect(command(sources)).rejects.toThrow('missing');
  });
});
