/**
 * A simulated power cut loses only data that was not synced, or that a lying disk did not sync.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Random } from '../harness/simulator/random.ts';
import { type CutOptions, cutPowerOf } from '../harness/processes/power-cut.ts';
import { isMissing, type Shimmed, shimmed } from '../dev/shim/shimmed.ts';

const ALL: CutOptions = { mode: 'all', random: () => 0.5 };
const KILL = `process.kill(process.pid, 'SIGKILL');`;

const LEVEL = `
  import { Level } from 'level';
  const level = new Level(data + '/log');
  await level.open();`;

function text({ data }: Shimmed, name: string): string | undefined {
  const path = join(data, name);
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}

describe.skipIf(isMissing)('a power cut', () => {
  it('loses data that was written after the last sync', async () => {
    const under = shimmed();
    await under.run(`
      const file = fs.openSync(data + '/a', 'w');
      fs.writeSync(file, 'synced');
      fs.fdatasyncSync(file);
      fs.writeSync(file, ' and not');
      fs.writeFileSync(data + '/new', 'x');
      ${KILL}`);
    expect(cutPowerOf(under.shim, ALL)).toBe('9 bytes of 2 files and 1 changes of names were lost');
    expect(text(under, 'a')).toBe('synced');
    expect(text(under, 'new')).toBeUndefined();
    // Everything that is left is now synced.
    expect(cutPowerOf(under.shim, ALL)).toMatch(/^0 bytes of 0 files and 0/);
  });

  it('loses what was written to a file in a subfolder after it was truncated', async () => {
    const under = shimmed();
    await under.run(`
      fs.mkdirSync(data + '/segments');
      const file = fs.openSync(data + '/segments/a', 'w+');
      fs.writevSync(file, [Buffer.from('synced, '), Buffer.from('then cut off')], 0);
      fs.fdatasyncSync(file);
      fs.ftruncateSync(file, 6);
      fs.writevSync(file, [Buffer.from(' and'), Buffer.from(' not')], 6);
      ${KILL}`);
    expect(text(under, 'segments/a')).toBe('synced and not');
    cutPowerOf(under.shim, ALL);
    expect(text(under, 'segments/a')).toBe('synced');
  });

  it('loses data that a lying disk reported as synced', async () => {
    const under = shimmed();
    const script = `
      const file = fs.openSync(data + '/a', 'a');
      fs.writeSync(file, 'text');
      fs.fsyncSync(file);
      ${KILL}`;
    await under.run(script);
    const rule = under.shim.add({ on: ['sync'], action: { type: 'lie' } });
    await under.run(script);
    expect(rule.applied()).toBe(1);
    expect(text(under, 'a')).toBe('texttext');
    cutPowerOf(under.shim, ALL);
    expect(text(under, 'a')).toBe('text');
  });

  it('restores names and overwritten bytes', async () => {
    const under = shimmed();
    await under.run(`
      fs.writeFileSync(data + '/gone', 'was here', { flush: true });
      fs.writeFileSync(data + '/name', 'old', { flush: true });
      fs.writeFileSync(data + '/next', 'new', { flush: true });
      fs.writeFileSync(data + '/in-place', 'before', { flush: true });
      fs.renameSync(data + '/next', data + '/name');
      fs.unlinkSync(data + '/gone');
      const file = fs.openSync(data + '/in-place', 'r+');
      fs.writeSync(file, 'after.', 0);
      ${KILL}`);
    expect(readdirSync(under.data)).toEqual(['in-place', 'name']);
    cutPowerOf(under.shim, ALL);
    const found = ['gone', 'name', 'next', 'in-place'].map((name) => text(under, name));
    expect(found).toEqual(['was here', 'old', 'new', 'before']);
  });

  it('restores a removed directory with its files', async () => {
    const under = shimmed();
    await under.run(`
      fs.mkdirSync(data + '/state');
      fs.writeFileSync(data + '/state/a', 'was here', { flush: true });
      fs.unlinkSync(data + '/state/a');
      fs.rmdirSync(data + '/state');
      ${KILL}`);
    expect(readdirSync(under.data)).toEqual([]);
    cutPowerOf(under.shim, ALL);
    expect(text(under, 'state/a')).toBe('was here');
  });

  it('keeps changes of names that were followed by a sync of any file', async () => {
    const under = shimmed();
    await under.run(`
      fs.writeFileSync(data + '/name', 'old', { flush: true });
      fs.writeFileSync(data + '/next', 'new', { flush: true });
      fs.renameSync(data + '/next', data + '/name');
      fs.writeFileSync(data + '/other', 'x', { flush: true });
      ${KILL}`);
    cutPowerOf(under.shim, ALL);
    expect(text(under, 'name')).toBe('new');
    expect(readdirSync(join(under.shim.folder, 'kept'))).toEqual([]);
  });

  it('keeps only a part of the last write', async () => {
    const { under, left } = await cutBig('torn');
    expect(left.slice(1000, 101_000)).toBe('b'.repeat(100_000));
    expect(left.length).toBeLessThan(201_000);
    expect(text(under, 'a')).toBe(left);
  });

  it('loses random parts of the data that was not synced', async () => {
    const { left } = await cutBig('random');
    expect(left.length).toBeLessThan(201_000);
    expect(left).toContain('\0'.repeat(512));
  });

  it('keeps data that LevelDB synced', async () => {
    const under = shimmed();
    await under.run(`${LEVEL}
      await level.put('first', 'synced', { sync: true });
      await level.put('second', 'not synced');
      ${KILL}`);
    cutPowerOf(under.shim, ALL);
    const { out } = await under.run(`${LEVEL} console.log(await level.keys().all());`);
    expect(out).toBe(`[ 'first' ]`);
  });
});

async function cutBig(mode: CutOptions['mode']): Promise<{ under: Shimmed; left: string }> {
  const random = new Random(7);
  const under = shimmed();
  await under.run(`
    const file = fs.openSync(data + '/a', 'w');
    fs.writeSync(file, 'a'.repeat(1000));
    fs.fsyncSync(file);
    fs.writeSync(file, 'b'.repeat(100_000));
    fs.writeSync(file, 'c'.repeat(100_000));
    ${KILL}`);
  cutPowerOf(under.shim, { mode, random: () => random.next() });
  const left = text(under, 'a') ?? '';
  expect(left.startsWith('a'.repeat(1000))).toBe(true);
  return { under, left };
}
