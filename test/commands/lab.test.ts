/** `npm run lab` as a reader uses it. test/scripts/lab has the wrong repairs. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { edited, HIGHEST, labOf, proposes, RIGHT, RUNAWAYS } from '../scripts/lab/repairs.ts';
import { directory, DIST } from '../support/simulate-command.ts';

function lab(cwd: string, args: string, LANG = 'C'): string {
  const command = [join(DIST, 'scripts/lab.js'), ...args.split(' ')];
  const { status, stderr, stdout } = spawnSync(process.execPath, command, {
    cwd,
    encoding: 'utf8',
    env: { LANG },
  });
  return `${stdout}${stderr}status ${status}`;
}

test('a reader starts a lab, asks for a hint, repairs it, and starts again', () => {
  const cwd = directory();
  const file = join(cwd, 'examples/labs', labOf(3).file);
  expect(lab(cwd, '3')).toMatch(/Created your file.*FAILED at step 12.*status 1$/s);
  expect(lab(cwd, '3', 'zh_CN.UTF-8')).toContain('错在第 12 步');
  expect(lab(cwd, '3 --hint')).toMatch(/Each promise reports.*status 0$/s);
  const repaired = edited(3, [proposes(HIGHEST)]);
  writeFileSync(file, repaired);
  expect(lab(cwd, '3')).toMatch(/PASSED.*npm run lab -- 4\nstatus 0$/s);
  lab(cwd, '3 --reset');
  lab(cwd, '3 --reset');
  expect(readFileSync(file, 'utf8')).toBe(edited(3, []));
  expect(readFileSync(`${file}.1.bak`, 'utf8')).toBe(repaired);
});

test.each(RIGHT)('lab %i passes if %s', (number, _, edits) => {
  const cwd = directory();
  writeFileSync(join(cwd, labOf(number).file), edited(number, edits));
  expect(lab(cwd, `${number} --dir .`)).toMatch(/PASSED.*status 0$/s);
});

test.each(RUNAWAYS)('it ends and explains if "%s" comes after "%s"', (find, code, explanation) => {
  const cwd = directory();
  writeFileSync(join(cwd, labOf(3).file), edited(3, [[find, `${code} ${find}`]]));
  const output = lab(cwd, '3 --dir .');
  expect(output).toMatch(explanation);
  expect(output).toMatch(/status 1$/);
});

test.each([
  ['6', 'name one lab, from 1 to 5, not "6"'],
  ['--reset', 'name one lab, from 1 to 5'],
  [
    '1 --lang fr',
    "option '--lang <language>' argument 'fr' is invalid. It must be one of en, zh, zh-CN.\n" +
      '  ("npm run lab -- --help" says more)',
  ],
])('it refuses %s', (args, problem) => {
  expect(lab(directory(), args)).toBe(`lab: ${problem}\nstatus 2`);
});
