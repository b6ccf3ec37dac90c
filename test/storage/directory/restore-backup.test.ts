import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { systemKey } from '../../../src/kv/system-records.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import { inputStream } from '../../../src/storage/directory/input-stream.ts';
import { checkBackup } from '../../../src/storage/directory/restore-backup.ts';
import { BackupWriter } from '../../../src/storage/state/backup-file.ts';
import { ContentSum } from '../../../src/storage/state/content-sum.ts';
import { EMPTY_META, sealRecord, writeMeta } from '../../../src/storage/state/state-meta.ts';
import {
  currentKey,
  isCurrentItem,
  supersededKey,
} from '../../../src/storage/old-state/state-records.ts';

const HEAD = { clusterId: 'c'.repeat(32), epoch: 3, slot: 90, revision: 80 };

/** The value of each record of a key is sealed with the key of the current one. */
function recordsOf(key: string): readonly Entry[] {
  const current = currentKey(key);
  const value = sealRecord(current, Buffer.from('value'));
  return [
    [supersededKey(current, 7), value],
    [current, value],
  ];
}

test('only the keys of clients count, each of them once', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-content-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, 'a.backup');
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
