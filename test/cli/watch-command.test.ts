/** A value that no variable can hold ends a watch only if its command uses the variable. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { watch, type WatchOptions } from '../../src/cli/keys/watch.ts';
import { startStore } from '../client/store.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { run } from './undo-commands.ts';

const BINARY = Buffer.of(255, 0, 1);

/** `HOOK` in the words stands for the path of the script, which writes the file `$0.out`. */
async function watchWith(words: readonly string[], script: string) {
  const { store, url } = await startStore();
  await store.put('a', BINARY);
  const hook = path.join(temporaryFolder(), 'hook');
  writeFileSync(hook, `#!/bin/sh\n${script} > "$0.out"\n`, { mode: 0o700 });
  vi.stubEnv('PATH', `${path.dirname(hook)}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const program = words.map((word) => word.replace('HOOK', hook));
  const said = await run<WatchOptions>(
    { endpoints: url },
    (call) => watch({ ...call, program }),
    'a',
    { initial: true, count: '1' },
  );
  return { said, written: existsSync(`${hook}.out`) ? readFileSync(`${hook}.out`) : undefined };
}

test('a command that does not use SYNOD_VALUE gets the value on standard input', async () => {
  const { said, written } = await watchWith(['HOOK'], 'cat');
  expect(said).toMatch(/^0: /);
  expect(written).toEqual(BINARY);
});

test.each([
  [['sh', '-c', 'HOOK "$SYNOD_VALUE"'], 'echo "$1"'],
  [['HOOK'], 'echo "$SYNOD_VALUE"'],
  [['hook'], 'echo "$SYNOD_VALUE"'],
  [['sh', '-c', 'true;HOOK now'], 'echo "$SYNOD_VALUE"'],
])('%j is not run with an empty variable', async (words, script) => {
  expect(await watchWith(words, script)).toEqual({
    said: expect.stringMatching(/^1: .*is not text.*was not run/),
    written: undefined,
  });
});
