/** Version 0.9.0 can open a directory as long as its cluster is at level 9, and no longer. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { Membership } from '../../../src/paxos/membership.ts';
import { openDataDirectory } from '../../../src/storage/directory/data-directory.ts';

/** The format that version 0.9.0 reads. */
const RELEASED_FORMAT = 13;
const URLS = { peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' };
const VOTER = {
  id: 2,
  incarnation: '2'.repeat(32),
  role: 'voter',
  peerUrl: 'http://127.0.0.1:7611',
  clientUrl: 'http://127.0.0.1:7610',
} as const;
const root = mkdtempSync(join(tmpdir(), 'synod-level-'));
afterEach(() => rmSync(root, { recursive: true, force: true }));

function formatOf(name: string): unknown {
  const file: unknown = JSON.parse(readFileSync(join(root, name), 'utf8'));
  return typeof file === 'object' && file !== null && 'format' in file ? file.format : undefined;
}

test('a directory cannot be opened by an older version from level 10 on', async () => {
  const directory = await openDataDirectory(root, { replicaId: 1 });
  const { incarnation } = directory;
  const genesis: Membership = {
    clusterId: 'c'.repeat(32),
    epoch: 1,
    members: [{ id: 1, incarnation, role: 'voter', ...URLS }],
    quorums: { phase1: 1, phase2: 1 },
    level: 9,
  };
  expect(directory.storeGenesis(genesis).type).toBe('stored');
  directory.noteMembership({ ...genesis, epoch: 2 });
  expect([formatOf('identity.json'), formatOf('genesis.json')]).toEqual([
    RELEASED_FORMAT,
    RELEASED_FORMAT,
  ]);
  // The log is about to hold a stop to level 10, which may not be chosen.
  directory.noteLevel(10);
  expect(formatOf('identity.json')).toBeGreaterThan(RELEASED_FORMAT);
  directory.noteMembership({ ...genesis, epoch: 3 });
  expect(formatOf('identity.json')).toBeGreaterThan(RELEASED_FORMAT);
  directory.noteMembership({ ...genesis, epoch: 4, level: 10 });
  expect(formatOf('identity.json')).toBeGreaterThan(RELEASED_FORMAT);
  expect(formatOf('genesis.json')).toBe(RELEASED_FORMAT);
  await directory.close();
  const again = await openDataDirectory(root, { replicaId: 1 });
  expect(again.incarnation).toBe(incarnation);
  expect(again.latest).toMatchObject({ epoch: 4, level: 10 });
  await again.close();
});

test('an older version cannot open a directory about to rejoin at level 10', async () => {
  const directory = await openDataDirectory(root, { replicaId: 1 });
  const incarnation = directory.nextIncarnation();
  directory.storeReadmission({
    clusterId: 'c'.repeat(32),
    epoch: 3,
    members: [{ id: 1, incarnation, role: 'joining', ...URLS }, VOTER],
    quorums: { phase1: 1, phase2: 1 },
    level: 10,
  });
  // An older version reads this file first, and the other one only after it has opened the log and
  // the state.
  expect(formatOf('identity.json')).toBeGreaterThan(RELEASED_FORMAT);
  await directory.close();
  const again = await openDataDirectory(root, { replicaId: 1 });
  expect([again.incarnation, again.genesis?.level]).toEqual([incarnation, 10]);
  await again.close();
});

test('the format never decreases, also not after a restart in an older epoch', async () => {
  const directory = await openDataDirectory(root, { replicaId: 1 });
  directory.noteLevel(10);
  await directory.close();
  const again = await openDataDirectory(root, { replicaId: 1 });
  again.noteLevel(9);
  expect([again.level, formatOf('identity.json')]).toEqual([10, RELEASED_FORMAT + 1]);
  await again.close();
});
