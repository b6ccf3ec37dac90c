/**
 * The tools that the course runs without a cluster. `test/processes/docs.test.ts` runs the rest, and
 * the tests that the course names are run anyway.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const page = readFileSync('docs/learn/paxos.md', 'utf8');
const commands = Array.from(page.matchAll(/^```sh\n(.*?)^```$/gms), ([, block = '']) => block)
  .flatMap((block) => block.split('\n'))
  .filter((line) => line.startsWith('npm run '));

test('the course has such commands', () => expect(commands.length).toBeGreaterThan(3));

test.each(commands)('%s', (command) => {
  const { status, stderr, stdout } = spawnSync('sh', ['-euc', command], { encoding: 'utf8' });
  expect(`${stdout}${stderr}\nstatus ${status}`).toMatch(/status 0$/);
});
