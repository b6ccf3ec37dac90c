#!/usr/bin/env node
/**
 * The command `synod`. `serve`, `dev` and some others stand for programs that read their own
 * arguments. All other commands are clients, declared in `*-commands.ts`; each one loads its code
 * when it runs.
 */
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import { guardOutput } from '../process/lost-output.ts';
import { EXIT } from './exit-status.ts';
import { startProgram } from './programs.ts';
import { undecodedArgument } from './undecoded-words.ts';

keepDebuggerClosed();
guardOutput();

const nodeModule = process.getBuiltinModule('module');
// Node 20 has no compile cache. The folder is the project's own: other users must not write to it.
if ('enableCompileCache' in nodeModule && typeof nodeModule.enableCompileCache === 'function') {
  const { fileURLToPath } = process.getBuiltinModule('url');
  nodeModule.enableCompileCache(fileURLToPath(new URL('../../compile-cache', import.meta.url)));
}

const words = process.argv.slice(2);
// What was typed so far for Tab may end inside a character.
const refusal = words[0] === 'complete' ? [] : undecodedArgument(words);
if (refusal.length > 0) {
  process.stderr.write(`synod: ${refusal.join('\n  ')}\n`);
  process.exitCode = EXIT.usage;
} else if (!(await startProgram(words))) {
  const { runCommand } = await import('./program.ts');
  await runCommand(words);
}
