import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import path from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { loadNewMember } from '../../../src/cli/backup/new-member.ts';
import { restore } from '../../../src/cli/backup/restore.ts';
import { recover } from '../../../src/cli/recover/recover.ts';
import { settingsIn } from '../../../src/config/flags.ts';
import type { ConfigSources } from '../../../src/config/setting-sources.ts';
import { notice, reasonFields } from '../../../src/notices/notice.ts';
import { startStore } from '../../client/store.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('whoever names no configuration is told how to', () => {
  const settings = { flags: settingsIn(['--replica-id=1']), env: {} };
  const hints = [expect.stringContaining('--config FILE')];
  expect(() => loadNewMember(undefined, settings)).toThrow(expect.objectContaining({ hints }));
  expect(() => loadNewMember('package.json', settings)).toThrow(
    expect.objectContaining({ hints: [] }),
  );
});

/** Replicas 5 and 4, of which replica 5 runs. */
async function twoMembers(replicaId: number, otherUrl?: string) {
  const { replica, url } = await startStore();
  const members = [
    { id: 5, clientUrl: otherUrl ?? url, peerUrl: 'http://127.0.0.1:1' },
    { id: 4, clientUrl: 'http://127.0.0.1:2', peerUrl: 'http://127.0.0.1:3' },
  ];
  const dataDir = path.join(temporaryFolder(), 'new');
  const sources = { flags: [], env: {}, settings: { replicaId, dataDir, members } };
  return { dataDir, replica, sources, url };
}

async function listen(onConnection: (socket: Socket) => void) {
  const server = createServer((socket) => onConnection(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { port: Number(Object(server.address()).port), server };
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

  test.each<[string, (socket: Socket) => void]>([
    ['no response', () => undefined],
    ['socket hang up', (socket) => socket.resume().end()],
    ['status 404', (socket) => socket.resume().end('HTTP/1.1 404 Not Found\r\n\r\n')],
  ])('beside a member that cannot be checked, unlike one that is down: %s', async (seen, serve) => {
    const { port, server } = await listen(serve);
    const { sources } = await twoMembers(4, `http://127.0.0.1:${port}`);
    await expect(command(sources)).rejects.toThrow(new RegExp(`replica 5 at .*${port}.*${seen}`));
    server.close();
    await expect(command(sources)).rejects.toThrow('missing');
  });
});
