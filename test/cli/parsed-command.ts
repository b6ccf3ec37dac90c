import { buildProgram } from '../../src/cli/program.ts';
import type { StrictCommand } from '../../src/process/command-line/strict-command.ts';
import { commanderWords, readCommandLine } from '../../src/process/command-line/word-reader.ts';

/** The command that these words of `synod` call, with its values. It is not run. */
export function parsedCommand(words: readonly string[]): StrictCommand {
  const program = buildProgram();
  const line = readCommandLine(program, words);
  line.command.action(() => undefined);
  program.parse(commanderWords(line), { from: 'user' });
  return line.command;
}
