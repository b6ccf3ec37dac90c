import { expect, test, vi } from 'vitest';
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
    /^0: .*Warning: a token expires\nWarning: the disk of replica 1 is full.*synod health\n$/s,
  );
});
