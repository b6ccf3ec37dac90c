import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { streamDurableFile, writeDurableFile } from '../../src/runtime/durable-file.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** A file with the content `old`, and a draft that a crash has left, readable by all. */
function oldFile(): string {
  const file = path.join(temporaryFolder(), 'file');
  for (const name of [file, `${file}.tmp`]) fs.writeFileSync(name, 'old', { mode: 0o644 });
  return file;
}

/** Records each sync, with what `file` holds at that moment. */
async function syncsAround(file: string): Promise<readonly string[]> {
  const syncs: string[] = [];
  const note = (fd: number): void => {
    const kind = fs.fstatSync(fd).isDirectory() ? 'folder' : 'draft';
    syncs.push(`${kind} ${fs.readFileSync(file, 'utf8')}`);
  };
  const handle = await fs.promises.open(file);
  await handle.close();
  vi.spyOn(fs, 'fsyncSync').mockImplementation(note);
  const handles: typeof handle = Object.getPrototypeOf(handle);
  vi.spyOn(handles, 'sync').mockImplementation(function (this: typeof handle) {
    return Promise.resolve(note(this.fd));
  });
  syncBuiltinESMExports();
  return syncs;
}

test.for(Object.entries({ writeDurableFile, streamDurableFile }))(
  '%s syncs the draft, renames it, and syncs the folder',
  async ([, write]) => {
    const file = oldFile();
    const syncs = await syncsAround(file);
    await write(file, 'new');
    expect(syncs).toEqual(['draft old', 'folder new']);
    expect(fs.statSync(file).mode).toBe(0o100_600);
    expect(fs.readdirSync(path.dirname(file))).toEqual(['file']);
  },
);

test.for(Object.entries({ writeDurableFile, streamDurableFile }))(
  '%s replaces a draft that is a link to nothing',
  async ([, write]) => {
    const file = path.join(temporaryFolder(), 'file');
    fs.symlinkSync('nothing', `${file}.tmp`);
    await write(file, 'new');
    expect(fs.readdirSync(path.dirname(file))).toEqual(['file']);
  },
);

test('a draft that fails its check is deleted, and the file stays', async () => {
  const file = oldFile();
  const written = streamDurableFile(file, 'new', {
    beforeMove: () => Promise.reject(new Error('damaged')),
  });
  await expect(written).rejects.toThrow('damaged');
  expect(fs.readFileSync(file, 'utf8')).toBe('old');
  expect(fs.readdirSync(path.dirname(file))).toEqual(['file']);
});
