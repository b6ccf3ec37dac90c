/** A command loads only the code that it uses. Loading is most of what a short command costs. */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { freeBasePort, makeFolder } from './launcher.ts';
import { SingleReplica } from './single-replica.ts';
import { SynodCommand } from './synod-command.ts';

/** Runs a command, and returns the CommonJS files that it has loaded: all of ours are. */
async function loadedBy(synod: SynodCommand, ...words: readonly string[]) {
  const folder = temporaryFolder();
  const [hook, list] = [path.join(folder, 'hook.cjs'), path.join(folder, 'list')];
  writeFileSync(
    hook,
    `process.on('exit', () =>
      require('node:fs').writeFileSync('${list}', Object.keys(require.cache).join('\\n')));`,
  );
  const ended = await synod.run(words, { env: { NODE_OPTIONS: `--require ${hook}` } });
  expect(ended).toMatchObject({ status: 0, stderr: '' });
  const files = readFileSync(list, 'utf8').split('\n');
  const packages = files.flatMap(
    (file) => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file)?.[1] ?? [],
  );
  const own = files.filter((file) => file.startsWith(path.resolve('dist')));
  const ownBytes = own.reduce((sum, file) => sum + statSync(file).size, 0);
  return { packages: [...new Set(packages)].toSorted(), ownFiles: own.length, ownBytes };
}

test('`synod put` and `synod get` load a few files, and the parser of the command line', async () => {
  const replica = await new SingleReplica(makeFolder(), await freeBasePort()).ready();
  const synod = new SynodCommand([replica.clientUrl]);
  for (const words of [
    ['put', 'a', '1'],
    ['get', 'a'],
  ]) {
    const { ownBytes, ownFiles, packages } = await loadedBy(synod, ...words);
    expect(packages).toEqual(['commander']);
    expect(ownFiles).toBeLessThan(8);
    expect(ownBytes).toBeLessThan(450_000);
  }
});

test('`synod serve --check` loads neither the server nor its packages', async () => {
  const synod = new SynodCommand([], { SYNOD_ENDPOINTS: undefined });
  const loaded = await loadedBy(synod, 'serve', '--config', 'config/replica-1.json', '--check');
  expect(loaded.packages).toEqual(['@exodus/bytes', 'commander', 'jsonc-parser', 'zod']);
  expect(loaded.ownBytes).toBeLessThan(450_000);
});
