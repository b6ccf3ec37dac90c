import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { systemItem, systemKey } from '../../../src/kv/system-records.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import { inputStream } from '../../../src/recovery/input-stream.ts';
import { checkBackup } from '../../../src/recovery/backup-streams.ts';
import { restoreBackup } from '../../../src/recovery/restore-backup.ts';
import { BackupWriter } from '../../../src/storage/state/backup-file.ts';
import { ContentSum } from '../../../src/storage/state/content-sum.ts';
import { EMPTY_META, writeMeta } from '../../../src/storage/state/state-meta.ts';
import { currentKey, isCurrentItem } from '../../../src/upgrade/legacy-store/records.ts';
import {
  legacyRecordsOf,
  sealedItem,
  supersededKey,
} from '../../harness/memory-storage/legacy-writer.ts';
import { NEWEST_LEVEL } from '../../../src/paxos/cluster-level.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { folder, withDirectory } from '../../recovery/directories.ts';
import { finished, flush, openState } from '../calls.ts';
import { IDENTITY, put, textOf } from '../records.ts';
import { engineStatus, KINDS } from '../state-kinds.ts';

const HEAD = { clusterId: 'c'.repeat(32), epoch: 3, slot: 90, revision: 80 };

/** The value of each record of a key is sealed with the key of the current one. */
function recordsOf(key: string): readonly Entry[] {
  const current = currentKey(key);
  const value = sealedItem(key, systemItem(undefined, Buffer.from('value'), 1));
  return [
    [supersededKey(key, 7), value],
    [current, value],
  ];
}

test('only the keys of clients count, each of them once', async () => {
  const file = path.join(folder(), 'a.backup');
  const writer = new BackupWriter();
  const records = ['a', 'b', systemKey('lease'), systemKey('answer')].flatMap(recordsOf);
  const sum = new ContentSum();
  for (const [key, value] of records) if (isCurrentItem(key)) sum.add(key, value);
  const identity = { clusterId: HEAD.clusterId, replicaId: 1, incarnation: 'd'.repeat(32) };
  const meta = { ...EMPTY_META, appliedUpTo: HEAD.slot, contentSum: sum.hex };
  const { key, value = new Uint8Array() } = writeMeta(identity, meta);
  const parts = [writer.head(HEAD, 1), writer.frame(records), writer.lastFrame([[key, value]])];
  writeFileSync(file, Buffer.concat(parts));
  expect(await checkBackup(inputStream(file))).toMatchObject({ head: HEAD, keys: 2 });
});

function restore(entries: readonly Entry[], dataDir: string) {
  const writer = new BackupWriter();
  const file = `${dataDir}.backup`;
  const head = writer.head({ ...HEAD, slot: 1, revision: 5 }, 4);
  writeFileSync(file, Buffer.concat([head, writer.lastFrame(entries)]));
  const address = { peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' };
  return restoreBackup({
    open: () => inputStream(file),
    dataDir,
    replicaId: 7,
    address,
    clusterId: 'e'.repeat(32),
  });
}

describe.each(KINDS)('a backup of %s', (kind) => {
  /** Key `a` has a history, and `b` was deleted. */
  async function entriesOf(): Promise<readonly Entry[]> {
    const database = new MemoryDatabase();
    const state = await openState(database, IDENTITY);
    const revisions = ['a', 'b', 'c', 'a'].map((key, at) => put(key, `${key} ${at}`, at + 1));
    revisions.push({ revision: 5, writes: [{ key: 'b', item: undefined }] });
    state.apply({ slot: 1, timeMs: 1, revisions });
    await flush(state);
    if (kind === 'the old state') return finished(database, legacyRecordsOf(state));
    return new Promise((resolve) => {
      state.openView(undefined, 'items')?.read(undefined, 1e6, (_, part) => resolve(part.entries));
    });
  }

  test('becomes an engine at the newest level, with the current items and no history', async () => {
    const dataDir = path.join(folder(), 'new');
    const { keys, membership, revision } = await restore(await entriesOf(), dataDir);
    expect([keys, membership.level]).toEqual([2, NEWEST_LEVEL]);
    await withDirectory(dataDir, 7, async ({ incarnation, state }) => {
      expect(engineStatus(state)).toBe('complete');
      const store = await openState(state, {
        clusterId: 'e'.repeat(32),
        replicaId: 7,
        incarnation,
      });
      const values = ['a', 'b', 'c'].map((key) => textOf(store.item(key)?.value));
      expect(values).toEqual(['a 3', undefined, 'c 2']);
      expect(store.item('a')?.revision).toBe(4);
      expect(store).toMatchObject({ revision, oldestRevision: revision, historyBytes: 0, base: 1 });
    });
  });

  test('that lacks an item is refused, although its checksum is right', async () => {
    const entries = (await entriesOf()).filter(([, value]) => !textOf(value)?.endsWith('c 2'));
    const restoring = restore(entries, path.join(folder(), 'new'));
    await expect(restoring).rejects.toThrow('its content does not match its meta record');
  });
});
