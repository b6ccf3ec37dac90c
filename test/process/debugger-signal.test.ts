/** SIGUSR1 opens Node's debugger in none of the programs. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

/** These end at once. */
const SHORT = ['damage-data.ts', 'draw-secret.ts'];
const NO_PROGRAMS = ['command-line.ts', 'early-end.ts'];

test('each program that may run for long keeps the debugger closed', () => {
  const scripts = readdirSync('scripts')
    .filter((name) => name.endsWith('.ts') && ![...SHORT, ...NO_PROGRAMS].includes(name))
    .map((name) => `scripts/${name}`);
  const others = ['src/cli/main.ts', 'src/recovery/restore.ts', 'src/recovery/recover.ts'];
  const open = [...scripts, ...others].filter(
    (file) => !/^keepDebuggerClosed\(\);$/m.test(readFileSync(file, 'utf8')),
  );
  expect(open).toEqual([]);
});
