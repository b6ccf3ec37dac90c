/**
 * CLI output: data goes to stdout, and everything else to stderr. On a terminal, columns are
 * aligned and coloured, and control characters in names and values are escaped. Piped output is the
 * exact text, separated by tabs.
 */
import { fchmodSync, fstatSync } from 'node:fs';
import { type ClusterOptions, printedAdvice, printedCommand } from '../client/printed-commands.ts';
import { CommandError, EXIT } from '../process/exit-status.ts';
import { onTerminal, printable } from '../process/terminal-text.ts';
import { displayWidth, padEnd } from './display-width.ts';
import { roundedDuration } from './durations.ts';
import { forStandardError } from '../process/journal.ts';

const BOLD = '\u001B[1m';
const RED = '\u001B[31m';
const GREEN = '\u001B[32m';
const PLAIN = '\u001B[0m';
const GAP = '  ';

type Colour = 'bold' | 'red' | 'green';
const CODES: Readonly<Record<Colour, string>> = { bold: BOLD, red: RED, green: GREEN };

/** An output stream: `process.stdout`, `process.stderr` or a test double. */
export interface Sink {
  readonly fd?: number | undefined;
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
  write(chunk: string | Uint8Array): boolean;
  once(event: 'drain', listener: () => void): unknown;
}

export class Output {
  readonly #data: Sink;
  readonly #notes: Sink;
  readonly #isColoured: boolean;
  #heldLines: string | undefined;
  /** The cluster that printed commands go to. The session sets it. */
  cluster: ClusterOptions = {};

  /** A non-empty `NO_COLOR` in `environment` turns colours off. */
  constructor(data: Sink, notes: Sink, environment: Readonly<Record<string, string | undefined>>) {
    this.#data = data;
    this.#notes = notes;
    const { NO_COLOR: noColour = '', TERM: terminal } = environment;
    this.#isColoured = data.isTTY === true && noColour === '' && terminal !== 'dumb';
  }

  /** Whether standard output is a terminal. */
  get isTerminal(): boolean {
    return this.#data.isTTY === true;
  }

  /** Whether standard error is a terminal. */
  get hasNotesOnTerminal(): boolean {
    return this.#notes.isTTY === true;
  }

  /** For secrets, and for copies of the keys. */
  makePrivate(): void {
    if (this.#data.fd !== undefined) makePrivate(this.#data.fd);
  }

  /** Writes data with backpressure, so that a slow reader does not exhaust memory. */
  async bytes(bytes: string | Uint8Array): Promise<void> {
    if (this.#data.write(this.isTerminal ? onTerminal(Buffer.from(bytes).toString()) : bytes))
      return;
    await new Promise<void>((resolve) => {
      this.#data.once('drain', resolve);
    });
  }

  line(text: string): void {
    const line = `${this.isTerminal ? onTerminal(text) : text}\n`;
    if (this.#heldLines === undefined) this.#data.write(line);
    else this.#heldLines += line;
  }

  /** Joins the next lines into one write, until `flush` or the end of this event loop turn. */
  hold(): void {
    if (this.#heldLines !== undefined) return;
    this.#heldLines = '';
    setImmediate(() => this.flush());
  }

  flush(): void {
    const lines = this.#heldLines ?? '';
    this.#heldLines = undefined;
    if (lines !== '') this.#data.write(lines);
  }

  /** Escapes a name or value so that it cannot start a new line or column. */
  cell(text: string): string {
    return this.isTerminal ? printable(text) : text.replaceAll(/[\t\n]/g, printable);
  }

  /** On a terminal, quotes a name that begins or ends with a space, which would not show. */
  name(text: string): string {
    return this.isTerminal && text !== text.trim() ? `"${text}"` : text;
  }

  /** Prints one line of fields, separated by spaces on a terminal and by tabs otherwise. */
  fields(...fields: readonly string[]): void {
    this.line(this.#joined(fields));
  }

  /** Prints the result of a check as a green `ok` or a red `failed`. */
  verdict(isGood: boolean, ...fields: readonly string[]): void {
    const word = isGood ? this.#paint('green', 'ok') : this.#paint('red', 'failed');
    this.#data.write(`${word}${this.#joined(['', ...fields])}\n`);
  }

  json(value: unknown): void {
    this.line(JSON.stringify(value));
  }

  /** Formats an API duration: rounded on a terminal, exact otherwise. */
  duration(value: unknown): string {
    const text = wordOf(value);
    return this.isTerminal ? roundedDuration(text) : text;
  }

  /** Reports a successful write, with its revision and elapsed time. */
  done(revision: number, startMs: number, ...details: readonly string[]): void {
    const ms = (performance.now() - startMs).toFixed(1);
    this.fields('ok', ...details, `revision ${revision}`, `${ms} ms`);
  }

  /** Prints name-value pairs, one per line. */
  pairs(pairs: readonly (readonly [string, string])[]): void {
    for (const line of this.#lines(pairs)) this.line(line);
  }

  /** Prints a table. Pass `hasHead: false` for the pages after the first. */
  table(
    head: readonly string[],
    rows: readonly (readonly string[])[],
    { hasHead = true }: { readonly hasHead?: boolean } = {},
  ): void {
    const [first = '', ...others] = this.#lines([head, ...rows]);
    if (hasHead) this.#data.write(`${this.#paint('bold', first)}\n`);
    this.hold();
    for (const line of others) this.line(line);
    this.flush();
  }

  #joined(fields: readonly string[]): string {
    return fields.map((field) => this.cell(field)).join(this.isTerminal ? GAP : '\t');
  }

  #lines(rows: readonly (readonly string[])[]): readonly string[] {
    if (!this.isTerminal) return rows.map((row) => this.#joined(row));
    return alignedRows(rows.map((row) => row.map(printable)));
  }

  #paint(colour: Colour, text: string): string {
    return this.#isColoured ? `${CODES[colour]}${text}${PLAIN}` : text;
  }

  /** Prints a message for the user on standard error, apart from the data. */
  note(text: string): void {
    const shown = this.hasNotesOnTerminal ? onTerminal(text) : text;
    const isProblem = /^(?:synod:|Warning)/.test(text);
    this.#notes.write(`${isProblem ? forStandardError('warning', shown) : shown}\n`);
  }

  /** A `synod` command for the user to run. */
  command(...words: readonly string[]): string {
    return printedCommand(words, this.cluster);
  }

  /** Completes the commands in a text of the CLI or of a replica. Not for keys and values. */
  advice(text: string): string {
    return printedAdvice(text, this.cluster);
  }

  /** Prints the warnings of a replica. */
  warnings(texts: readonly string[]): void {
    for (const text of texts) this.note(`Warning: ${this.advice(text)}`);
  }

  /** Replaces the last progress line. To be used on a terminal only. */
  progress(text: string): void {
    this.#notes.write(`\r\u001B[K${text}`);
  }
}

/** If the shell has opened a file as this descriptor, only its owner may use it from now on. */
export function makePrivate(fd: number): void {
  // `bigint` avoids the bug of Node that `guardOutput` describes.
  const file = fstatSync(fd, { bigint: true });
  if (!file.isFile() || (file.mode & 0o077n) === 0n) return;
  try {
    fchmodSync(fd, 0o600);
  } catch (error) {
    const problem = 'others may use the output file, and this user cannot change that';
    const hint = 'create it after "umask 077", or accept its permissions:  | cat > FILE';
    throw new CommandError(EXIT.failed, problem, [hint], error);
  }
}

/** The last cell of a row is not padded. */
export function alignedRows(rows: readonly (readonly string[])[]): readonly string[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [column, cell] of row.entries()) {
      widths[column] = Math.max(widths[column] ?? 0, displayWidth(cell));
    }
  }
  return rows.map((row) =>
    row
      .map((cell, column) => padEnd(cell, widths[column] ?? 0))
      .join(GAP)
      .trimEnd(),
  );
}

/** Formats a JSON value for display. Strings are not quoted. */
export function wordOf(value: unknown): string {
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
}
