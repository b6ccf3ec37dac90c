/** SIGUSR1 opens Node's debugger in none of the programs. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

test('each program keeps the debugger closed', () => {
  const scripts = readdirSync('scripts').filter((name) => name.endsWith('.ts'));
  const programs = [...scripts.map((name) => `scripts/${name}`), 'src/dev/links.ts'];
  expect(
    programs.filter((file) => !/^await runProgram\(/m.test(readFileSync(file, 'utf8'))),
  ).toEqual([]);
  for (const file of ['src/process/command-line/program-run.ts', 'src/cli/launch.ts']) {
    expect(readFileSync(file, 'utf8')).toMatch(/^ +keepDebuggerClosed\(\);$/m);
  }
});
