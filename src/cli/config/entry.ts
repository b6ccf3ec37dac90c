/** A name and its value in a file of settings. */
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';

export interface Entry {
  readonly name: string;
  readonly text: string;
  /** A boolean, a number or null, as yaml-literal.ts knows them, a list in JSON, or `{}`. Absent in a `.env` file, which has no types. */
  readonly isLiteral?: boolean;
  readonly line: number;
}

export function refusedAt(
  line: number,
  problem: string,
  ...hints: readonly string[]
): CommandError {
  return new CommandError(EXIT.failed, `line ${line}: ${problem}`, hints);
}

export function fileName(name: string): string {
  return name === '-' ? 'the input' : printable(name);
}

/** Puts the file's name in front of an error of `refusedAt`. */
export function inFile(name: string, error: unknown): unknown {
  if (!(error instanceof CommandError) || error instanceof UsageError) return error;
  return new CommandError(error.status, `${fileName(name)}, ${error.message}`, error.hints);
}

export function refuseRepeated(seen: Map<string, number>, name: string, line: number): void {
  const first = seen.get(name);
  if (first !== undefined) throw repeated(name, line, first);
  seen.set(name, line);
}

export function repeated(name: string, line: number, first: number): CommandError {
  return refusedAt(
    line,
    `"${printable(name)}" is already in line ${first}`,
    'keep one of them, or join them if both are objects',
  );
}

export function newlinesIn(text: string): number {
  return countOf('\n', text);
}

export function countOf(part: string, text: string): number {
  let count = 0;
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + part.length)) count += 1;
  return count;
}
