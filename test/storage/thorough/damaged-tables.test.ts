/**
 * Checks tables written by LevelDB: intact ones pass, and anything that LevelDB could not read is
 * reported.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Random } from '../../harness/simulator/random.ts';
import { checkTables } from '../../../src/storage/database/damage-check/damaged-tables.ts';
import { flip, makeDatabase, tablesOf } from '../database/damage-check/database-files.ts';

const FOOTER_BYTES = 48;
const MAGIC_BYTES = 8;

async function damageOf(path: string, isStrict = false): Promise<string | undefined> {
  const { damage } = await checkTables(path, { isStrict });
  return damage;
}

describe.each([
  ['compressed', true],
  ['raw', false],
])('tables that are %s', (_, compression) => {
  it('are reported as intact if they are', async () => {
    const path = await makeDatabase(compression);
    expect(tablesOf(path).length).toBeGreaterThan(1);
    expect(await damageOf(path)).toBeUndefined();
  });

  it('are reported by name, with the place of the damage', async () => {
    const path = await makeDatabase(compression);
    for (const file of tablesOf(path)) {
      const { length } = readFileSync(file);
      // The index is the last block before the footer, followed by its compression type and
      // checksum.
      for (const at of [length - FOOTER_BYTES - 6, length - FOOTER_BYTES - 5, length - 1]) {
        const mend = flip(file, at, 0x40);
        expect(await damageOf(path)).toMatch(/^\d{6}\.ldb: /);
        mend();
      }
    }
    expect(await damageOf(path)).toBeUndefined();
  });

  it('are reported if they were truncated', async () => {
    const path = await makeDatabase(compression);
    const [file = ''] = tablesOf(path);
    writeFileSync(file, readFileSync(file).subarray(0, -1));
    expect(await damageOf(path)).toMatch(/\d+ bytes instead of \d+/);
  });

  it('are not checked for a missing file or a damaged MANIFEST, which LevelDB reports itself', async () => {
    const path = await makeDatabase(compression);
    const [file = ''] = tablesOf(path);
    rmSync(file);
    expect(await damageOf(path)).toBeUndefined();
    const manifest = readdirSync(path).find((name) => name.startsWith('MANIFEST')) ?? '';
    flip(join(path, manifest), 20, 1);
    expect(await damageOf(path)).toBeUndefined();
    for (const name of ['MANIFEST', `${'M'.repeat(5_000)}\n`, 'LOG/MANIFEST-000001\n', '\0\n']) {
      writeFileSync(join(path, 'CURRENT'), name);
      expect(await damageOf(path)).toBeUndefined();
    }
    rmSync(join(path, 'CURRENT'));
    expect(await damageOf(path)).toBeUndefined();
  });
});

it('are reported for any flipped bit in a compressed table, except in padding', async () => {
  const path = await makeDatabase(true);
  const random = new Random(1);
  for (let count = 0; count < 300; count += 1) {
    const file = random.pick(tablesOf(path));
    // The footer's two handles are followed by padding.
    const end = readFileSync(file).length - FOOTER_BYTES + MAGIC_BYTES / 2;
    const at = random.between(0, end - 1);
    const mend = flip(file, at, 1 << random.between(0, 7));
    expect({ at, damage: await damageOf(path) }).not.toEqual({ at, damage: undefined });
    mend();
  }
});

it('pass with damaged values in an uncompressed block, unless the check is strict', async () => {
  const path = await makeDatabase(false);
  const [file = ''] = tablesOf(path);
  const at = readFileSync(file).indexOf('value ');
  expect(await checkTables(path)).toEqual({ damage: undefined, isIntact: true });
  expect(await checkTables(path, { maxTotalBytes: 1 })).toMatchObject({ isIntact: false });
  flip(file, at, 1);
  expect(await checkTables(path)).toEqual({ damage: undefined, isIntact: false });
  expect(await damageOf(path, true)).toMatch(/a block of \d+ bytes/);
});

it('are reported for a key that is too short or out of order', async () => {
  const path = await makeDatabase(false);
  const [file = ''] = tablesOf(path);
  const keyAt = readFileSync(file).indexOf('key/');
  for (const [at, bits] of [
    [keyAt, 0x80],
    // The number of bytes that are the key's own.
    [keyAt - 2, 0x08],
    // The number of bytes shared with the previous key. The first key has none.
    [keyAt - 3, 0x01],
  ] as const) {
    const mend = flip(file, at, bits);
    expect(await damageOf(path)).toMatch(/\.ldb: /);
    mend();
  }
});
