import { expect, test, vi } from 'vitest';
import { health } from '../../src/cli/cluster/health.ts';
import { status } from '../../src/cli/cluster/status.ts';
import { notice, warningFields } from '../../src/notices/notice.ts';
import { startStore } from '../client/store.ts';
import { run } from './undo-commands.ts';

test('status ends with the warnings and full disks, and points to health', async () => {
  const { replica, url } = await startStore();
  expect(await run({ endpoints: url }, status, '', {})).not.toContain('health');
  const healthy = replica.status();
  vi.spyOn(replica, 'status').mockReturnValue({
    ...healthy,
    ...warningFields([notice('token_expiring', { name: 'web' }, 'a token expires')]),
    members: healthy.members.map((member) => ({ ...member, disk: 'full' })),
  });
  expect(await run({ endpoints: url }, status, '', {})).toMatch(
    /^0: .*Warning: a token expires\nWarning: the disk of replica 1 is full.*synod health --endpoints=\S+\n$/s,
  );
});

test.each([
  ['status', status, false],
  ['status --json', status, true],
  ['health', health, false],
])('%s fails if the endpoints belong to different clusters', async (_, command, json) => {
  const [one, other] = [await startStore(), await startStore()];
  const user = { endpoints: `${one.url},${other.url}`, json };
  expect(await run(user, command, '', {})).not.toContain('different clusters');
  // To the old cluster, a member that was restored is one that does not answer.
  const old = one.replica.status();
  const gone = old.members.map((own) => ({
    ...own,
    id: 9,
    clientUrl: other.url,
    reachable: false,
  }));
  vi.spyOn(one.replica, 'status').mockReturnValue({ ...old, members: [...old.members, ...gone] });
  vi.spyOn(other.replica, 'status').mockReturnValue({ ...old, clusterId: 'f'.repeat(32) });
  const said = await run(user, command, '', {});
  expect(said).toMatch(/^8: .*belong to different clusters/s);
  expect(said).toContain(`${other.url} in ${'f'.repeat(32)}`);
  expect(said).not.toMatch(/serve|leads/);
});
