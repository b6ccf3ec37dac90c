/** Argument parsing, error reporting and exit handling, shared by the CLI and the scripts. */
import { CommanderError } from 'commander';
import { messageOf } from '../../runtime/errors.ts';
import { keepDebuggerClosed } from '../early-signals.ts';
import { reportEarlyEnd } from '../early-end.ts';
import { CommandError, EXIT } from '../exit-status.ts';
import { guardOutput } from '../lost-output.ts';
import { onTerminal } from '../terminal-text.ts';
import { StrictCommand } from './strict-command.ts';
import { readCommandLine } from './word-reader.ts';
import { forStandardError } from '../journal.ts';

/** A program's main function. Returns the exit status, or nothing if it is 0 or already set. */
type Work = () => Promise<number | void> | number | void;

/** Creates a script's command. `typed` is its name in usage lines; `epilogue` follows its help. */
export function scriptCommand(typed: string, description: string, epilogue: string): StrictCommand {
  const command = new StrictCommand(typed).standalone();
  return command.description(description).addHelpText('after', `\n${epilogue}`);
}

/**
 * Parses the arguments, or throws `UsageError`. For `--help`, prints the help and throws an error
 * that `runProgram` handles.
 */
export function parseCommandLine(script: StrictCommand, words: readonly string[]): StrictCommand {
  const line = readCommandLine(script, words);
  if (line.wantsHelp) line.command.help();
  line.command.parse([], { from: 'user' });
  return script;
}

/** Runs a program, prefixing errors with `name`. `showsBugs` rethrows unexpected errors. */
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
    // commander has already printed the help, either on request or because a command is missing.
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? EXIT.done : EXIT.usage;
      return;
    }
    const isExpected = error instanceof CommandError;
    if (showsBugs && !isExpected) throw error;
    const lines = [`${name}: ${messageOf(error)}`, ...(isExpected ? error.hints : [])];
    const text = onTerminal(`${lines.join('\n  ').replaceAll('\n  \n', '\n\n')}\n`);
    process.stderr.write(forStandardError('error', text));
    process.exitCode = isExpected ? error.status : EXIT.failed;
  } finally {
    ended();
  }
}
