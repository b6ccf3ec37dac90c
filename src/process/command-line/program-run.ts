/** How the CLI and every script read their command line, report a failure, and end. */
import { CommanderError } from 'commander';
import { messageOf } from '../../config/unknown-values.ts';
import { keepDebuggerClosed } from '../debugger-signal.ts';
import { reportEarlyEnd } from '../early-end.ts';
import { CommandError, EXIT } from '../exit-status.ts';
import { guardOutput } from '../lost-output.ts';
import { onTerminal } from '../terminal-text.ts';
import { StrictCommand } from './strict-command.ts';
import { commanderWords, readCommandLine } from './word-reader.ts';

/** Returns the exit status, unless it is 0 or set already. */
type Work = () => Promise<number | void> | number | void;

/** A program of its own. `typed` is how people call it, and `epilogue` ends its help. */
export function scriptCommand(typed: string, description: string, epilogue: string): StrictCommand {
  const command = new StrictCommand(typed).standalone();
  return command.description(description).addHelpText('after', `\n${epilogue}`);
}

/** Throws `UsageError`. If help is wanted, prints it and throws what `runProgram` expects. */
export function parseCommandLine(script: StrictCommand, words: readonly string[]): StrictCommand {
  const line = readCommandLine(script, words);
  if (line.wantsHelp) line.command.help();
  return script.parse(commanderWords(line), { from: 'user' });
}

/** `name` begins the message of a failure. A tool for developers `showsBugs` with their stack. */
export async function runProgram(
  name: string,
  work: Work,
  { showsBugs = false } = {},
): Promise<void> {
  keepDebuggerClosed();
  guardOutput();
  const ended = reportEarlyEnd();
  try {
    const status = await work();
    if (typeof status === 'number') process.exitCode = status;
  } catch (error) {
    // commander has printed help: because that was asked for, or because a command is missing.
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? EXIT.done : EXIT.usage;
      return;
    }
    const isExpected = error instanceof CommandError;
    if (showsBugs && !isExpected) throw error;
    const lines = [`${name}: ${messageOf(error)}`, ...(isExpected ? error.hints : [])];
    process.stderr.write(onTerminal(`${lines.join('\n  ').replaceAll('\n  \n', '\n\n')}\n`));
    process.exitCode = isExpected ? error.status : EXIT.failed;
  } finally {
    ended();
  }
}
