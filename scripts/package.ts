/** `npm run package`: writes the files of a release. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { packForNpm, stagePackage } from './package/npm-file.ts';
import { inspectNode, packStandalone } from './package/standalone-file.ts';

const command = scriptCommand(
  'npm run package --',
  'Writes the npm file synod-VERSION.tgz, and the standalone file synod-VERSION-linux-ARCH.tar.gz, ' +
    'which has its own Node. The second is skipped if that Node is not self-contained.',
  'Exit status: 0 if they were written or skipped, 1 if not, 2 if an option is wrong.',
)
  .option('--node <FILE>', 'the program `node` for the standalone file, if not the running one')
  .option('--output <DIR>', 'the folder for the files', 'runs/release');

function deliver(file: string, folder: string): void {
  const target = path.join(folder, path.basename(file));
  copyFileSync(file, target);
  console.log(`${target}: ${Math.round(statSync(target).size / 1e6)} MB`);
}

await runProgram('package', () => {
  const parsed = parseCommandLine(command, process.argv.slice(2));
  const { node: program, output } = parsed.opts<{ node?: string; output: string }>();
  const node = inspectNode(program ?? process.execPath);
  mkdirSync(output, { recursive: true });
  const scratch = mkdtempSync(path.join(tmpdir(), 'synod-package-'));
  try {
    const staged = stagePackage(scratch);
    deliver(packForNpm(staged), output);
    if (node.type === 'unfit') {
      console.error(`Skipped the standalone file: ${node.why}.`);
      console.error('On Linux, unpack a build from nodejs.org, and name it:');
      console.error('  npm run package -- --node FOLDER/bin/node');
      return;
    }
    deliver(packStandalone(staged, node), output);
    const needs = node.needsLibatomic ? ', which needs libatomic (Debian: libatomic1)' : '';
    console.log(`  with Node ${node.version}${needs}`);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
});
