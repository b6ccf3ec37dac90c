import { expect, test } from 'vitest';
import { underRule } from '../../faults/disk-episode.ts';
import { isMissing, shimmed } from '../../../../dev/shim/shimmed.ts';

const KILL = {
  on: ['write'],
  path: 'log',
  times: 1,
  action: { type: 'kill', when: 'before' },
} as const;

test.skipIf(isMissing)('an episode reports to how many calls its rule was applied', async () => {
  const { shim, run } = shimmed();
  const struckBy = (file: string): Promise<number> =>
    underRule([{ id: 1, shim }], KILL, async () => {
      await run(`fs.writeFileSync(data + '/${file}', 'text')`);
    });
  expect(await struckBy('state')).toBe(0);
  expect(await struckBy('log')).toBe(1);
});
