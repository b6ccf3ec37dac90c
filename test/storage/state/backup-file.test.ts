/** A backup as bytes: written, read back, and refused if anything is wrong with it. */
import { describe, expect, test } from 'vitest';
import { BackupWriter, readBackup } from '../../../src/storage/state/backup-file.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import { StorageError } from '../../../src/storage/database/storage-error.ts';
import { seededRandom } from '../random.ts';

const HEAD = { clusterId: 'c'.repeat(32), epoch: 3, slot: 90, revision: 80 };

function entryOf(text: string, bytes = 10): Entry {
  return [Buffer.from(text), Buffer.alloc(bytes, text)];
}

const FRAMES = [[entryOf('a')], [entryOf('b'), entryOf('c', 100_000)], [entryOf('meta')]];

function written(): Buffer {
  const writer = new BackupWriter();
  const [first = [], second = [], last = []] = FRAMES;
  const before = [writer.head(HEAD, 1), writer.frame(first), writer.frame(second)];
  return Buffer.concat([...before, writer.lastFrame(last)]);
}

async function* inPieces(bytes: Buffer, size: number): AsyncIterable<Buffer> {
  for (let at = 0; at < bytes.length; at += size) {
    yield await Promise.resolve(bytes.subarray(at, at + size));
  }
}

async function read(bytes: Buffer, size = 1_000) {
  const { frames, head } = await readBackup(inPieces(bytes, size));
  const found: (readonly Entry[])[] = [];
  for await (const entries of frames) found.push(entries);
  return { head, frames: found };
}

describe('a backup', () => {
  test.each([1, 7, 1_000, 1_000_000])(
    'reads back as it was written, in pieces of %i bytes',
    async (size) => {
      const whole = written();
      // Only the start is cut byte by byte, because the rest is all alike.
      const backup = await read(size === 1 ? shortBackup() : whole, size);
      expect(backup.head).toEqual(HEAD);
      expect(backup.frames).toEqual(size === 1 ? [[entryOf('meta')]] : FRAMES);
    },
  );

  test('states from level 2 on that version 0.1.0 cannot read it', async () => {
    expect(JSON.parse(new BackupWriter().head(HEAD, 1).toString())).toMatchObject({ version: 2 });
    expect(JSON.parse(new BackupWriter().head(HEAD, 2).toString())).toMatchObject({ version: 3 });
    expect(JSON.parse(new BackupWriter().head(HEAD, 3).toString())).toMatchObject({ version: 4 });
    expect(JSON.parse(new BackupWriter().head(HEAD, 4).toString())).toMatchObject({ version: 5 });
    const writer = new BackupWriter();
    const later = Buffer.concat([writer.head(HEAD, 2), writer.lastFrame([entryOf('meta')])]);
    expect((await read(later)).head).toEqual(HEAD);
  });

  test('is refused if it is truncated anywhere', async () => {
    const whole = shortBackup();
    for (let length = 0; length < whole.length; length += 1) {
      await expect(read(whole.subarray(0, length))).rejects.toThrow(StorageError);
    }
  });

  test('is refused if any one bit is flipped', async () => {
    const whole = written();
    const random = seededRandom(1);
    for (let turn = 0; turn < 200; turn += 1) {
      const damaged = Buffer.from(whole);
      const bit = Math.floor(random() * 8 * damaged.length);
      damaged[bit >> 3] = (damaged[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      await expect(read(damaged)).rejects.toThrow(StorageError);
    }
  });

  test('is refused if it continues after its end', async () => {
    const longer = Buffer.concat([written(), Buffer.of(0)]);
    await expect(read(longer)).rejects.toThrow('has trailing data');
  });

  test.each([
    ['another version', '{"format":"synod-backup","version":12}\n', /written by a newer version/],
    ['something else', 'PK\u0003\u0004 and no line at all', /not a backup/],
    ['text', 'a line of text\n', /not a backup: name a file that "synod backup"/],
    ['nothing', '', /it is empty/],
    ['half a head', '{"format":"synod-backup","ver', /first line is truncated/],
    ['an export', '{"key":"a","value":"b"}\n', /"synod import" reads/],
    ['a snapshot of etcd', `${'\0'.repeat(16)}\xed\xda\x0c\xed`, /snapshot of etcd/],
    ['a snapshot of Consul', 'meta.json\0\0', /snapshot of Consul/],
    ['zstd', '\x28\xb5\x2f\xfd', /unpack it first/],
    ['UTF-16', '\xff\xfe{\0', /saved as text/],
    ['an endless line', '{'.repeat(10_000), /not a backup/],
  ])('cannot be read from %s', async (_, text, reason) => {
    await expect(read(Buffer.from(text, 'latin1'))).rejects.toThrow(reason);
  });
});

function shortBackup(): Buffer {
  const writer = new BackupWriter();
  return Buffer.concat([writer.head(HEAD, 1), writer.lastFrame([entryOf('meta')])]);
}
