import { buildProgram } from '../../src/cli/program.ts';
import type { StrictCommand } from '../../src/process/command-line/strict-command.ts';
import { readCommandLine } from '../../src/process/command-line/word-reader.ts';

/** The command that these words of `synod` call, with its values. It is not run. */
export function parsedCommand(words: readonly string[]): StrictCommand {
  const { command } = readCommandLine(buildProgram(), words);
  return command.action(() => undefined).parse([], { from: 'user' });
}
