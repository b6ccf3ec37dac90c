/** `synod quota` and its sizes. */
import { expect, test } from 'vitest';
import { deleteQuota, listQuotas, setQuota } from '../../src/cli/cluster/quota.ts';
import { parseWhole } from '../../src/cli/durations.ts';
import { limitText, parseSize } from '../../src/cli/sizes.ts';
import { startStore } from '../client/store.ts';
import { eventually } from '../support/until.ts';
import { run } from './undo-commands.ts';

test.each([
  ['0', 0, '0 B'],
  ['4096', 4096, '4 KiB'],
  ['500kB', 500_000, '500 kB'],
  ['100MiB', 104_857_600, '100 MiB'],
  ['500mi', 524_288_000, '500 MiB'],
  ['1.5 GB', 1_500_000_000, '1.5 GB'],
])('%s is %d bytes, shown as %s', (text, bytes, shown) => {
  expect([parseSize('--bytes', text), limitText(bytes)]).toEqual([bytes, shown]);
});

test('a whole number may have its thousands grouped, as tables print it', () => {
  expect(parseWhole('--keys', '10,000')).toBe(10_000);
  for (const text of ['1,5', '0,500', '1,0000', ',100'])
    expect(() => parseWhole('--keys', text)).toThrow('is not a whole number');
});

test.each(['', '100M', '1.5', '-1', '1e3', 'MiB', '99999TiB'])('"%s" is not a size', (text) => {
  expect(() => parseSize('--bytes', text)).toThrow('write it like');
});

test.each([
  ['é/', {}, 'é/'],
  ['_w', { key64: true }, 'key64:_w'],
  ['', { all: true }, '(all keys)'],
])('setting one limit on "%s" keeps the other', async (prefix, flags, shown) => {
  const user = { endpoints: (await startStore()).url };
  await run(user, setQuota, prefix, { keys: '5', ...flags });
  expect(await run(user, setQuota, prefix, { bytes: '1KiB', ...flags })).toContain(
    `${shown}\t0\t5\t0\t1024\t0%`,
  );
  await run(user, setQuota, prefix, { keys: 'none', ...flags });
  expect(await run(user, listQuotas, '', {})).toContain(`${shown}\t0\tnone\t0\t1024\t0%`);
  expect(await run(user, deleteQuota, prefix, flags)).toMatch(/^0: /);
  expect(await run(user, deleteQuota, prefix, flags)).toMatch(/^1: .*no quota has/);
});

test('two admins who each set one limit at the same moment both succeed', async () => {
  const { replica, store, url } = await startStore();
  replica.isHeld = true;
  const both = [{ keys: '5' }, { bytes: '9' }].map((one) =>
    run({ endpoints: url }, setQuota, 'a', one),
  );
  await eventually(() => replica.writes === 2);
  replica.release();
  await Promise.all(both);
  expect((await store.quotas.list()).quotas).toMatchObject([{ maxKeys: 5, maxBytes: 9 }]);
});

test('set needs a prefix and a limit, and warns of a limit below the usage', async () => {
  const { store, url } = await startStore();
  const user = { endpoints: url };
  expect(await run(user, setQuota, '', { keys: '1' })).toMatch(/^2: .*--all/);
  expect(await run(user, setQuota, 'a', { keys: '1', all: true })).toMatch(/^2: .*--all/);
  expect(await run(user, setQuota, 'a', {})).toMatch(/^2: .*needs a limit/);
  await store.put('a', '123');
  expect(await run(user, setQuota, 'a', { bytes: '2' })).toMatch(/200%\t\d+\nWarning/);
});

test('set warns that * is not a wildcard', async () => {
  const user = { endpoints: (await startStore()).url };
  expect(await run(user, setQuota, 'shop/*', { keys: '1' })).toContain('* is not a wildcard');
  expect(await run(user, setQuota, 'shop/', { keys: '1' })).not.toContain('Warning');
});

test.each(['c/ ', ' c/'])(
  'set warns of the space in "%s", and a terminal shows it',
  async (prefix) => {
    const user = { endpoints: (await startStore()).url };
    const said = await run({ ...user, isTerminal: true }, setQuota, prefix, { keys: '1' });
    expect(said).toContain(`Warning: the prefix "${prefix}" begins or ends with a space`);
    expect(said).toContain(`\n"${prefix}"  `);
    expect(await run(user, setQuota, prefix, { keys: '1' })).toContain(`\n${prefix}\t`);
  },
);

test('set says when a quota has no limit', async () => {
  const user = { endpoints: (await startStore()).url };
  expect(await run(user, setQuota, 'a', { keys: '1' })).not.toContain('only measures');
  expect(await run(user, setQuota, 'a', { keys: 'none' })).toMatch(/^0: .*only measures/s);
  expect(await run(user, setQuota, 'b', { keys: 'none' })).toMatch(/^0: .*only measures/s);
});
