/** The output of `npm run simulate` after a violation. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { copyBuild } from '../support/mutant-build.ts';
import { DIST, directory, simulate } from '../support/simulate-command.ts';
import { ACCEPTS_ALL } from '../support/mutations.ts';

test('a violation ends with a replay command, a shrunk trace, a saved file and status 1', () => {
  const dist = copyBuild([ACCEPTS_ALL], ['src', 'scripts', 'test']);
  const cwd = directory();
  const found = simulate(dist, cwd, '--seeds', '10', '--replicas', '3', '--no-shrink');
  const [, seed = ''] = /^seed (\d+) VIOLATES I\d+: /m.exec(found.stdout) ?? [];
  expect(found).toMatchObject({ status: 1, stdout: expect.not.stringContaining('shrunk in') });
  const ran = simulate(dist, cwd, '--from', seed, '--seeds', '1', '--replicas', '3');
  expect(ran.status).toBe(1);
  expect(ran.stdout).toContain(
    `  replay: npm run simulate -- --seed ${seed} --replicas 3 --trace\n`,
  );
  expect(ran.stdout).toMatch(/^ +\d+\.\d {2}#+ +VIOLATION of I\d+: /m);
  expect(ran.stdout).toMatch(/^shrunk in [\d,]+ runs: [\d,]+ choices to \d+, /m);
  const [, file = ''] = /^ {2}saved: (\S+)$/m.exec(ran.stdout) ?? [];
  expect(existsSync(join(cwd, file))).toBe(true);
  const again = simulate(dist, cwd, '--replay', file);
  expect(again.stdout).toContain(`${file}: the same happened`);
  expect(again.status).toBe(1);
  const mended = simulate(DIST, cwd, '--replay', file);
  expect(mended.stdout).toContain(`${file}: it ends differently`);
  expect(mended.status).toBe(0);
});
