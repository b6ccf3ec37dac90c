/** Where a replica records its cluster if no setting says so. */
import fs from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadConfig } from '../../src/config/config.ts';
import { settingsIn } from '../../src/config/flags.ts';
import { writeFoundingRecord } from '../../src/storage/directory/founding-record.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const membersAt = (port: number) => [
  { id: 1, peerUrl: `http://127.0.0.1:${port + 1}`, clientUrl: `http://127.0.0.1:${port}` },
];
const IN_HOME = /^home\/\.local\/state\/synod\/founded\/\w+\.id$/;

function machine() {
  const root = temporaryFolder();
  const at = (name: string): string => path.join(root, name);
  for (const name of ['etc', 'home', 'var']) fs.mkdirSync(at(name));
  const settings = { replicaId: 1, dataDir: at('var/data'), members: membersAt(7600) };
  fs.writeFileSync(at('etc/one.json'), JSON.stringify(settings));
  const recordOf = (flags: readonly string[] = [], env: object = {}): string | undefined => {
    const loaded = loadConfig({
      flags: settingsIn(flags),
      env: { HOME: at('home'), ...env },
      settings,
    });
    if (loaded.type !== 'config') throw new Error(JSON.stringify(loaded));
    return loaded.config.foundedFile && path.relative(root, loaded.config.foundedFile);
  };
  return { at, recordOf, withFile: ['--config', at('etc/one.json')] };
}

/** Modes would not stop root. */
function makeReadOnly(...folders: readonly string[]): void {
  const { accessSync } = fs;
  const spy = vi.spyOn(fs, 'accessSync').mockImplementation((file, mode) => {
    accessSync(file, mode);
    if (mode === fs.constants.W_OK && folders.some((one) => String(file).startsWith(one)))
      throw Object.assign(new Error('read-only'), { code: 'EROFS' });
  });
  onTestFinished(() => spy.mockRestore());
}

test('beside the file that names the members, wherever the data is looked for', () => {
  const { at, recordOf, withFile } = machine();
  expect(recordOf(withFile)).toBe('etc/founded/one.id');
  expect(recordOf([...withFile, '--data-dir', at('typo')])).toBe('etc/founded/one.id');
  expect(recordOf([...withFile, '--founded-file', at('own.id')])).toBe('own.id');
  expect(fs.readdirSync(at('etc'))).toEqual(['one.json']);
});

test('clusters that share a file or a home folder do not share a record', () => {
  const { at, recordOf, withFile } = machine();
  const others = ['--members', JSON.stringify(membersAt(7700))];
  const records = [[], ['--data-dir', at('other')], [...withFile, ...others]].map((flags) =>
    recordOf(flags),
  );
  for (const record of records) expect(record).toMatch(IN_HOME);
  expect(new Set(records).size).toBe(3);
  expect(recordOf()).toBe(records[0]);
  expect(recordOf([...withFile, ...others, '--relative-paths', 'file'])).toBe('etc/founded/one.id');
  expect(recordOf([], { XDG_STATE_HOME: at('var') })).toMatch(/^var\/synod\/founded\//);
});

test('a read-only folder gives way to the home folder, and that to the folder above the data', () => {
  const { at, recordOf, withFile } = machine();
  makeReadOnly(at('etc'));
  expect(recordOf(withFile)).toMatch(IN_HOME);
  expect(recordOf(withFile, { HOME: at('etc') })).toBe('var/data.founded');
  expect(recordOf(withFile, { HOME: at('nonexistent') })).toBe('var/data.founded');
  expect(recordOf([...withFile, '--may-found', 'false'])).toBeUndefined();
});

test('never inside the data directory', () => {
  const { at, recordOf, withFile } = machine();
  expect(recordOf([...withFile, '--data-dir', at('etc')])).toMatch(IN_HOME);
  expect(recordOf(['--data-dir', at('home')])).toBe('home.founded');
});

test('a record that exists is found, whatever can be written now', () => {
  const { at, recordOf, withFile } = machine();
  const inHome = recordOf() ?? '';
  writeFoundingRecord(at(inHome), 'a', 1);
  expect(recordOf(withFile)).toBe(inHome);
  writeFoundingRecord(at('etc/founded/one.id'), 'a', 1);
  makeReadOnly(at('etc'));
  expect(recordOf(withFile)).toBe('etc/founded/one.id');
});
