/** How `synod render` replaces a file or a folder, step by step. */
import fs from 'node:fs';
import path from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { readFolder } from '../../src/cli/config/folder-reader.ts';
import { isLeftover } from '../../src/cli/config/names.ts';
import { OutputPath } from '../../src/cli/config/output-path.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

type Texts = Readonly<Record<string, string>>;

afterEach(() => vi.restoreAllMocks());

const filesOf = (texts: Texts) =>
  new Map(Object.entries(texts).map(([name, text]) => [name, Buffer.from(text)]));
const render = (to: string, texts: Texts, mode?: number) =>
  new OutputPath(to, true, mode).replace(filesOf(texts));
const modeOf = (...parts: string[]) => (fs.statSync(path.join(...parts)).mode & 0o777).toString(8);

/** What `apply` reads. Throws if a link dangles. */
function textsIn(folder: string): Texts {
  const files = readFolder(folder, (name) => isLeftover(name));
  return Object.fromEntries([...files].map(([name, bytes]) => [name, bytes.toString()]));
}

/** A path two folders below the top, so that all that `render` leaves is below the top. */
function place(name: string): { top: string; parent: string; to: string } {
  const top = fs.realpathSync(temporaryFolder());
  fs.mkdirSync(path.join(top, 'etc'));
  return { top, parent: path.join(top, 'etc'), to: path.join(top, 'etc', name) };
}

/** Lets the first `count` changes of names succeed, and none after them. */
function crashAfter(count: number): void {
  let left = count;
  for (const name of ['renameSync', 'rmSync', 'unlinkSync', 'chmodSync'] as const) {
    const real = fs[name];
    vi.spyOn(fs, name).mockImplementation((...args: unknown[]) => {
      if ((left -= 1) < 0) throw new Error('crashed');
      Reflect.apply(real, fs, args);
    });
  }
}

const OLD = { same: 's', a: '1', 'd/b': '1', gone: 'g', 'e/gone': 'g' };
const NEW = { same: 's', a: '2', 'd/b': '2', added: 'n', 'f/g/added': 'n' };

test('a folder stays in place, and has one version beside it', async () => {
  const { parent, to, top } = place('out');
  fs.mkdirSync(to);
  const { ino } = fs.statSync(to);
  for (const texts of [OLD, NEW, { d: 'a file now', 'a/b': 'a folder now' }, {}, OLD]) {
    expect(await render(to, texts)).toBe(true);
    expect(await render(to, texts)).toBe(false);
    expect(textsIn(to)).toEqual(texts);
  }
  expect(textsIn(path.join(to, 'd'))).toEqual({ b: '1' });
  expect(fs.lstatSync(to).ino).toBe(ino);
  expect(fs.lstatSync(path.join(to, 'd')).isDirectory()).toBe(true);
  expect([fs.readdirSync(top).length, fs.readdirSync(parent).length]).toEqual([1, 2]);
  expect(() => new OutputPath(parent, true, undefined)).toThrow('render did not make this');
  await expect(render(to, { '..data/x': '' })).rejects.toThrow('needs the name ..data');
});

test("a deleted key's link goes, also where rmSync follows links, as before Node 24.13.1", async () => {
  const { rmSync } = fs;
  vi.spyOn(fs, 'rmSync').mockImplementation((file, options) => {
    if (fs.existsSync(file)) rmSync(file, options);
  });
  const { to } = place('out');
  await render(to, OLD);
  fs.symlinkSync('..data/left', path.join(to, 'left'));
  await render(to, NEW);
  expect(textsIn(to)).toEqual(NEW);
  expect(await render(to, NEW)).toBe(false);
});

test('what somebody has changed in a folder is set right', async () => {
  const { to } = place('out');
  await render(to, OLD);
  fs.rmSync(path.join(to, 'd/b'));
  fs.writeFileSync(path.join(to, 'a'), 'edited');
  expect(await render(to, OLD)).toBe(true);
  expect(textsIn(to)).toEqual(OLD);
  fs.rmSync(fs.realpathSync(path.join(to, '..data')), { recursive: true });
  expect(await render(to, NEW)).toBe(true);
  expect(textsIn(to)).toEqual(NEW);
});

test('what render did not make stays, and is never overwritten', async () => {
  const { to } = place('out');
  await render(to, OLD);
  const mine = { mine: 'm', 'e/mine': 'm', 'my/x': 'm' };
  for (const folder of ['my', 'empty']) fs.mkdirSync(path.join(to, folder));
  for (const name of Object.keys(mine)) fs.writeFileSync(path.join(to, name), 'm');
  expect([await render(to, OLD), await render(to, NEW)]).toEqual([false, true]);
  for (const name of ['mine', 'mine/a', 'my', 'e/mine'])
    await expect(render(to, { [name]: '' })).rejects.toThrow('which is in its way');
  expect(textsIn(to)).toEqual({ ...NEW, ...mine });
  await render(to, { 'my/y': 'y' });
  await render(to, {});
  expect(textsIn(to)).toEqual(mine);
  expect(fs.readdirSync(to).toSorted()).toEqual(['..data', 'e', 'empty', 'mine', 'my']);
});

test('a takeover keeps the files that are not rendered, and names them', async () => {
  const { parent, to } = place('out');
  fs.mkdirSync(path.join(parent, '.synod-0123abcd-out'));
  fs.symlinkSync('.synod-0123abcd-out', to);
  for (const name of ['a', 'mine']) fs.writeFileSync(path.join(to, name), '1');
  const notes: string[] = [];
  const note = (text: string) => void notes.push(text);
  await new OutputPath(to, true, undefined).replace(filesOf({ a: '2' }), { note });
  expect(textsIn(to)).toEqual({ a: '2', mine: '1' });
  expect(notes).toContainEqual(expect.stringContaining('"mine" is not rendered, and stays'));
});

test('after a crash at any step, a folder has all of one version, and the next run cleans up', async () => {
  const seen = new Set<string>();
  for (let [count, isDone] = [0, false]; !isDone; count += 1) {
    const { parent, to, top } = place('out');
    await render(to, OLD);
    crashAfter(count);
    isDone = await new OutputPath(to, true, undefined)
      .replace(filesOf(NEW), { isReloaded: true })
      .catch(() => false);
    vi.restoreAllMocks();
    const texts = textsIn(to);
    const whole = texts['a'] === '1' ? OLD : NEW;
    expect(texts).toMatchObject(whole);
    seen.add(whole.a);

    const next = new OutputPath(to, true, undefined);
    await next.claim();
    expect(next.needsReload || whole === OLD).toBe(true);
    expect(await next.replace(filesOf(whole))).toBe(false);
    next.needsReload = false;
    expect(textsIn(to)).toEqual(whole);
    expect([fs.readdirSync(top).length, fs.readdirSync(parent).length]).toEqual([1, 2]);
  }
  expect([...seen]).toEqual(['1', '2']);
});

test('a takeover that crashes at any step is finished by the next run', async () => {
  const seen: string[] = [];
  for (let [count, isDone] = [0, false]; !isDone; count += 1) {
    const { parent, to } = place('out');
    fs.mkdirSync(path.join(parent, '.synod-0123abcd-out/d'), { recursive: true });
    fs.symlinkSync('.synod-0123abcd-out', to);
    const texts = { a: '1', 'd/b': '1' };
    for (const name of Object.keys(texts)) fs.writeFileSync(path.join(to, name), '1');
    crashAfter(count);
    isDone = await render(to, texts).then(
      () => true,
      () => false,
    );
    vi.restoreAllMocks();
    seen.push(fs.existsSync(to) ? fs.readFileSync(path.join(to, 'd/b'), 'utf8') : 'no folder');
    const next = new OutputPath(to, true, undefined);
    await next.claim();
    expect(await next.replace(filesOf(texts))).toBe(false);
    expect([fs.lstatSync(to).isDirectory(), textsIn(to)]).toEqual([true, texts]);
    expect(fs.readdirSync(parent)).toHaveLength(2);
  }
  // Between the removal of the link and the arrival of the folder.
  expect(seen.filter((one) => one !== '1')).toEqual(['no folder']);
});

test('each file and subfolder keeps its mode, until --mode names another', async () => {
  const { to } = place('out');
  const modes = () => ['', 'a', 'd', '..data/d', 'd/b'].map((name) => modeOf(to, name)).join(' ');
  await render(to, OLD);
  expect(modes()).toBe('700 600 700 700 600');
  await render(to, OLD, 0o644);
  expect(modes()).toBe('755 644 755 755 644');
  fs.chmodSync(path.join(to, 'a'), 0o600);
  fs.chmodSync(path.join(to, 'd'), 0o750);
  await render(to, NEW);
  expect([modes(), modeOf(to, 'f/g/added')]).toEqual(['755 600 750 750 644', '644']);
  await render(to, OLD, 0o644);
  expect(modes()).toBe('755 600 750 750 644');
  await render(to, OLD, 0o440);
  expect(modes()).toBe('750 440 750 750 440');
});

test.for([
  ['a file', Buffer.from('new'), ''],
  ['a folder', filesOf({ 'd/a': 'new' }), 'd/a'],
] as const)('the check of %s gets its name and its neighbours, out of sight', async (row) => {
  const [, content, inner] = row;
  const { parent, to, top } = place('web.json');
  fs.writeFileSync(path.join(parent, 'beside'), 'b');
  fs.writeFileSync(path.join(top, 'above'), 'a');
  const all = () => fs.readdirSync(top, { recursive: true });
  const before = all();
  let copy = '';
  const check = (given: string): Promise<void> => {
    copy = given;
    const texts = [inner, '../beside', '../../above'].map((name) =>
      fs.readFileSync(path.join(copy, name), 'utf8'),
    );
    expect([path.basename(copy), texts, all()]).toEqual(['web.json', ['new', 'b', 'a'], before]);
    return Promise.reject(new Error('refused'));
  };
  const output = new OutputPath(to, inner !== '', undefined);
  await expect(output.replace(content, { check, isReloaded: true })).rejects.toThrow('refused');
  expect([all(), fs.existsSync(copy), output.needsReload]).toEqual([before, false, false]);
});

test('a file that waits for its reload is alone in its folder', async () => {
  const { parent, to } = place('web.json');
  await new OutputPath(to, false, undefined).replace(Buffer.from('1'), { isReloaded: true });
  expect(fs.readdirSync(parent)).toEqual(['web.json']);
  expect(new OutputPath(to, false, undefined).needsReload).toBe(true);
});
