/** A lost slot, or one that is dropped with it, may have revoked a right. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repairWarnings } from '../../src/cli/backup/new-member.ts';
import { readAccess } from '../../src/kv/access/access-records.ts';
import type { Operation } from '../../src/kv/operation.ts';
import { planRecovery } from '../../src/recovery/plan.ts';
import { rebuildCluster } from '../../src/recovery/rebuild-cluster.ts';
import { openState } from '../storage/calls.ts';
import {
  accepted,
  batchOf,
  folder,
  genesisOf,
  IDS,
  openAll,
  withDirectory,
  writeDirectory,
} from './directories.ts';
import { putOf } from './every-feature.ts';

const GRANTS: readonly Operation[] = [
  { type: 'tokenCreate', name: 'web', hash: '1'.repeat(64), rules: [{ allow: 'write', keys: '' }] },
  { type: 'usersChange', change: { type: 'roleAdd', role: 'writer' } },
  { type: 'usersChange', change: { type: 'userAdd', user: 'ann' } },
];
const NOTHING = [putOf('key')];

/** Recovers from a log with these slots. It lacks those that are `undefined`. */
async function recovered(
  slots: readonly (readonly Operation[] | undefined)[],
  options: Partial<Parameters<typeof planRecovery>[1]> = {},
) {
  const root = await writeDirectory(join(folder(), 'a'), {
    genesis: { ...genesisOf(IDS), level: 8 },
    batches: slots.flatMap((all, at) => (all ? [[accepted(at + 1, batchOf(...all))]] : [])),
    chosenUpTo: 1,
  });
  const { closers, read } = await openAll([root]);
  const address = { peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' };
  const place = { dataDir: join(folder(), 'new'), replicaId: 1, clusterId: 'e'.repeat(32) };
  const plan = planRecovery(read, { pastLost: false, ...options });
  const made = await rebuildCluster(read, plan, { ...place, address, at: '2030-01-01T00:00:00Z' });
  for (const close of closers.splice(0).toReversed()) await close();
  return withDirectory(place.dataDir, 1, async ({ incarnation, state }) => {
    const { isOn, roles, tokens, users } = readAccess(
      await openState(state, { ...place, incarnation }),
    );
    const names = [...tokens.keys(), ...users.keys(), ...roles.keys()];
    return { isOn, names, said: repairWarnings(made.repairs).join('\n') };
  });
}

test.each([false, true])(
  'no token, user or role outlives a lost slot, and each is named (--past-lost: %s)',
  async (pastLost) => {
    const { names, said } = await recovered([GRANTS, undefined, NOTHING], { pastLost });
    expect(names).toEqual([]);
    for (const text of ['"web"', '"ann"', '"writer"', 'slot 2 is lost', '--old-rights'])
      expect(said).toContain(text);
  },
);

test('they stay if no slot is lost, or with --old-rights', async () => {
  const names = ['web', 'ann', 'writer'];
  expect(await recovered([GRANTS, NOTHING, NOTHING])).toMatchObject({ names, said: '' });
  const asked = await recovered([GRANTS, undefined, NOTHING], { oldRights: true });
  expect(asked).toMatchObject({ names, said: expect.stringContaining('is valid again') });
});

test('access control is on if a dropped slot turned it on, and otherwise stays off', async () => {
  const turnOn = [{ type: 'accessSwitch', isOn: true }] as const;
  expect((await recovered([NOTHING, undefined, turnOn])).isOn).toBe(true);
  const open = await recovered([NOTHING, undefined, NOTHING]);
  expect([open.isOn === true, open.said]).toEqual([false, '']);
});
