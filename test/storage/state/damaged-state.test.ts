/**
 * A damaged state may be the last copy there is, so nothing of it is deleted before there is a
 * whole one.
 */
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import {
  type DataDirectory,
  openDataDirectory,
} from '../../../src/storage/directory/data-directory.ts';
import type { Database } from '../../../src/storage/database/database.ts';
import type { StateDirectories } from '../../../src/storage/state/state-directories.ts';
import { write } from '../calls.ts';
import { flip, tablesOf } from '../database/damage-check/database-files.ts';

const KEY = Buffer.from('k');

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'synod-set-aside-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
});

async function withIt<T>(work: (directory: DataDirectory) => Promise<T> | T): Promise<T> {
  const directory = await openDataDirectory(root, { replicaId: 1 });
  try {
    return await work(directory);
  } finally {
    await directory.close();
  }
}

function fill(text: string): Promise<void> {
  return withIt(({ state }) => write(state, [{ key: KEY, value: Buffer.from(text) }]));
}

function content(): Promise<string | undefined> {
  return withIt(({ state }) => {
    const value = state.get(KEY);
    return value === undefined ? undefined : Buffer.from(value).toString();
  });
}

function damage(name = 'state'): void {
  writeFileSync(join(root, name, 'CURRENT'), 'no such manifest\n');
}

function states(): readonly string[] {
  return readdirSync(root)
    .filter((name) => name.includes('state') && !name.endsWith('.json'))
    .toSorted();
}

function setAside(directories: StateDirectories): Promise<void> {
  return new Promise((resolve, reject) => {
    directories.setAside((error) => (error === undefined ? resolve() : reject(error)));
  });
}

function stage(directories: StateDirectories): Promise<Database> {
  return new Promise((resolve, reject) => {
    directories.open(true, (error, database) => {
      if (database === undefined) reject(error ?? new Error('nothing opened'));
      else resolve(database);
    });
  });
}

/** As when a state is fetched from a peer. */
async function install(directories: StateDirectories, text: string): Promise<void> {
  await write(await stage(directories), [{ key: KEY, value: Buffer.from(text) }]);
  directories.adopt();
}

it('a state that LevelDB cannot open is kept beside an empty one', async () => {
  await fill('all that there is');
  damage();
  expect(await content()).toBeUndefined();
  expect(states()).toEqual(['damaged-state', 'state']);
  expect(readdirSync(join(root, 'damaged-state')).some((name) => name.endsWith('.log'))).toBe(true);
});

it('a state that is found damaged while in use is kept until it is discarded', async () => {
  await fill('all that there is');
  await withIt(async ({ states: directories }) => {
    await setAside(directories);
    expect([directories.hasSetAside(), directories.state.get(KEY)]).toEqual([true, undefined]);
  });
  await withIt(async ({ states: directories }) => {
    await install(directories, 'of a peer');
    expect(directories.hasSetAside()).toBe(true);
    directories.discardSetAside();
    expect(directories.hasSetAside()).toBe(false);
  });
  expect(await content()).toBe('of a peer');
  expect(states()).toEqual(['state-1']);
  expect(readdirSync(root)).not.toContain('let-go');
});

it('only the first damaged state is kept, because a later one holds less', async () => {
  await fill('all that there is');
  damage();
  await fill('begun anew');
  damage();
  expect(await content()).toBeUndefined();
  expect(states()).toEqual(['damaged-state', 'state']);
  rmSync(join(root, 'state'), { recursive: true });
  renameSync(join(root, 'damaged-state'), join(root, 'state'));
  const manifest = readdirSync(join(root, 'state')).find((name) => name.startsWith('MANIFEST'));
  writeFileSync(join(root, 'state', 'CURRENT'), `${manifest}\n`);
  expect(await content()).toBe('all that there is');
});

it('an installed state is found even if state.json is missing', async () => {
  await withIt(({ states: directories }) => install(directories, 'of a peer'));
  rmSync(join(root, 'state.json'));
  expect(await content()).toBe('of a peer');
  expect(await content()).toBe('of a peer');
  expect(states()).toEqual(['state-1']);
});

it('with several states and no state.json, none is chosen and none is deleted', async () => {
  await withIt(({ states: directories }) => install(directories, 'of a peer'));
  await withIt(({ states: directories }) => stage(directories));
  rmSync(join(root, 'state.json'));
  await expect(content()).rejects.toThrow('which says whether state-1 and state-2 is the state');
  expect(states()).toEqual(['state-1', 'state-2']);
});

it('a state with a changed key is damaged even if its keys are still in order', async () => {
  const value = Buffer.from('all that there is');
  const writes = ['key-b', 'key-d'].map((name) => ({ key: Buffer.from(name), value }));
  await withIt(({ state }) => write(state, writes));
  // Turns the log into a table.
  await withIt(() => undefined);
  const [table = ''] = tablesOf(join(root, 'state'));
  flip(table, readFileSync(table).indexOf('key-b') + 'key-'.length, 1);
  await withIt(({ states: directories }) => expect(directories.hasSetAside()).toBe(true));
});
