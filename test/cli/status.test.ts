import { expect, test, vi } from 'vitest';
import { status } from '../../src/cli/cluster/status.ts';
import { upgrade } from '../../src/cli/cluster/upgrade.ts';
import { OLDEST_SERVED_LEVEL } from '../../src/paxos/cluster-level.ts';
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
    /^0: .*Warning: a token expires\nWarning: the disk of replica 1 is full.*synod health\n$/s,
  );
});

test('upgrade names both ways only for a cluster that this version cannot join', async () => {
  const { replica, url } = await startStore();
  const now = replica.status();
  const told = vi.spyOn(replica, 'status');
  told.mockReturnValue({ ...now, level: OLDEST_SERVED_LEVEL });
  expect(await run({ endpoints: url }, upgrade, '', {})).not.toContain('two ways');
  told.mockReturnValue({ ...now, level: OLDEST_SERVED_LEVEL - 1 });
  expect(await run({ endpoints: url }, upgrade, '', {})).toMatch(/stop all.*live to 0\.8\.0/s);
});
