/**
 * The process log: JSON lines, or human-readable lines on a terminal. It records events and errors
 * but never requests, so it contains no stored values and no secrets.
 */
import { isatty } from 'node:tty';
import { inspect } from 'node:util';
// oxlint-disable-next-line no-restricted-imports
import { pino } from 'pino';
import type { Logger } from '../monitoring/logger.ts';
import type { Config } from '../config/config.ts';
import { complain, LogOutput, openStandardOutput } from './log-output.ts';
import { nameAllSources } from './stack-traces.ts';
import { onTerminal, printable } from './terminal-text.ts';
import { isJournal, type Priority, withPriority } from './journal.ts';

/** How long to wait at exit for a slow consumer of the log. */
const FINISH_MS = 300;

/** pino-pretty options: one line per entry, omitting fields that the message repeats. */
const PRETTY = {
  singleLine: true,
  ignore: 'replica,role,ballot,leader,clients,peers,peer,direction,linked,from,chosenUpTo',
  messageFormat: 'replica {replica}  {msg}',
};

const PRIORITY_OF_LEVEL: Readonly<Record<string, Priority>> = {
  1: 'debug',
  2: 'debug',
  4: 'warning',
  5: 'error',
  6: 'fatal',
};

export interface Log {
  readonly logger: Logger;
  /** How many lines were dropped since the start, because they could not be written. */
  droppedLines(): number;
  /** Flushes the log before exit. Returns promptly, even if the log's consumer is slow. */
  finish(): void;
  /** Waits up to `withinMs` for the log to be flushed. Gives up early if its consumer stalls. */
  drain(withinMs: number): Promise<void>;
  /** Reports the number of unwritten lines, if any, on standard error. Call it just before exit. */
  reportUnwritten(): void;
}

export async function openLog(config: Config['log'], replica: number): Promise<Log> {
  const plain = await logFormat(config.format, isatty(1));
  const format = isJournal(1)
    ? (line: string) => withPriority(priorityOf(line), plain(line))
    : plain;
  const options = {
    level: config.level,
    base: { replica },
    timestamp: pino.stdTimeFunctions.isoTime,
    serializers: { err: errorFields },
  };
  const reportDropped = (dropped: number): string => {
    let report = '';
    const write = (line: string): void => {
      report = format(line);
    };
    const text = `${dropped} log lines are missing here, because they could not be written`;
    pino({ ...options, level: 'warn' }, { write }).warn({ dropped }, text);
    return report;
  };
  const output = new LogOutput(openStandardOutput(), reportDropped);
  return {
    logger: pino(options, { write: (line: string) => output.write(format(line)) }),
    droppedLines: () => output.dropped,
    finish: () => output.finish(FINISH_MS),
    drain: (withinMs) => output.drain(withinMs),
    reportUnwritten() {
      const { unwritten } = output;
      if (unwritten === 0) return;
      complain(
        `the last ${unwritten} log lines are missing: the reader of the log has stopped, or its ` +
          'disk is full\n',
      );
    },
  };
}

/** Returns a formatter for JSON log lines that escapes terminal control codes in client data. */
export async function logFormat(
  format: Config['log']['format'],
  isTerminal: boolean,
): Promise<(line: string) => string> {
  if (format === 'pretty' || (format === 'auto' && isTerminal)) {
    const pretty = (await import('pino-pretty')).prettyFactory(PRETTY);
    // Escape before formatting: afterwards, injected codes would look like our own colours.
    return (line) => pretty(JSON.parse(line, asText));
  }
  // A file or the journal may be printed on a terminal later.
  return onTerminal;
}

/** pino begins each line with its level, from `{"level":10` for trace to `{"level":60` for fatal. */
function priorityOf(line: string): Priority {
  return PRIORITY_OF_LEVEL[line.charAt('{"level":'.length)] ?? 'info';
}

function asText(name: string, value: unknown): unknown {
  if (typeof value !== 'string') return value;
  return name === 'stack' ? onTerminal(value) : printable(value);
}

/** Converts a thrown value, which need not be an `Error`, to log fields. */
function errorFields(error: unknown): object {
  if (!(error instanceof Error)) return { message: inspect(error) };
  const fields = pino.stdSerializers.err(error);
  return { ...fields, stack: nameAllSources(fields.stack) };
}
