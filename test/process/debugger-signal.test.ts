/** SIGUSR1 opens Node's debugger in none of the programs. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

test('each program that may run for long keeps the debugger closed', () => {
  const scripts = readdirSync('scripts')
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `scripts/${name}`);
  const others = [
    'src/cli/main.ts',
    'src/recovery/restore.ts',
    'src/recovery/recover.ts',
    'src/cli/learn.ts',
    ...['cluster', 'demo', 'fault', 'links'].map((name) => `src/dev/${name}.ts`),
  ];
  const open = [...scripts, ...others].filter(
    (file) => !/^keepDebuggerClosed\(\);$/m.test(readFileSync(file, 'utf8')),
  );
  expect(open).toEqual([]);
});
