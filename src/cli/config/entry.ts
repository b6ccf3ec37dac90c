/** A name and its value in a file of settings. */
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';

export interface Entry {
  readonly name: string;
  readonly text: string;
  /** A boolean, a number or null, as yaml-literal.ts knows them, or a list in JSON. Not a string. */
  readonly isLiteral: boolean;
  readonly line: number;
}

export function refusedAt(
  line: number,
  problem: string,
  ...hints: readonly string[]
): CommandError {
  return new CommandError(EXIT.failed, `line ${line}: ${problem}`, hints);
}

/** Puts the file's name in front of an error of `refusedAt`. */
export function inFile(name: string, error: unknown): unknown {
  if (!(error instanceof CommandError) || error instanceof UsageError) return error;
  const file = name === '-' ? 'the input' : printable(name);
  return new CommandError(error.status, `${file}, ${error.message}`, error.hints);
}

export function refuseRepeated(seen: Map<string, number>, name: string, line: number): void {
  const first = seen.get(name);
  if (first !== undefined)
    throw refusedAt(line, `"${name}" is already in line ${first}`, 'keep one of them');
  seen.set(name, line);
}
