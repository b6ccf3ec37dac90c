/** In processes of their own, because the settings hold for a whole process. */
import { spawnSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { makeFolder } from '../support/pipe.ts';

const SOURCE = pathToFileURL('dist/src').href;
const MIB = 1024 * 1024;

/** `setUp` defines `later`. Each step of the work keeps all that it makes. */
function mostYoungBytes(setUp: string): number {
  const script = `import { getHeapSpaceStatistics } from 'node:v8';
    import { tuneV8 } from '${SOURCE}/process/v8-settings.js';
    ${setUp}
    tuneV8();
    const kept = [];
    let most = 0;
    for (let step = 0; step < 200; step += 1) {
      await new Promise(later);
      const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
      most = Math.max(most, young.space_used_size);
      for (let at = 0; at < 4000; at += 1) kept.push({ at, list: [step] });
    }
    process.stdout.write(String(most));`;
  const args = ['--input-type=module', '-e', script, makeFolder()];
  const { stderr, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(stderr).toBe('');
  return Number(stdout);
}

test('young objects may fill their space while no long work goes on', () => {
  expect(mostYoungBytes('const later = (run) => setImmediate(run);')).toBeGreaterThan(8 * MIB);
});

test('they are collected early between the steps of a response', () => {
  const setUp = `import { Turns } from '${SOURCE}/api/turns.js';
    const turns = new Turns();
    const later = (run) => turns.later(run);`;
  expect(mostYoungBytes(setUp)).toBeLessThan(4 * MIB);
});

test('they are collected early between the steps of a read', () => {
  const setUp = `import { openLevelDatabase } from '${SOURCE}/storage/database/level-database.js';
    const database = await openLevelDatabase(process.argv[1]);
    const later = (run) => database.defer(run);`;
  expect(mostYoungBytes(setUp)).toBeLessThan(4 * MIB);
});
