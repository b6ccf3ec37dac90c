/** How a line of the log is shown. Names of keys and texts of clients cannot steer a terminal. */
import type { Config } from '../config/config.ts';
import { onTerminal, printable } from './terminal-text.ts';

/** One line for each entry, without the fields that its text repeats. */
const PRETTY = {
  singleLine: true,
  ignore: 'replica,role,ballot,leader,clients,peers,peer,direction,linked,from,chosenUpTo',
  messageFormat: 'replica {replica}  {msg}',
};

/** The result takes a line of JSON. */
export async function logFormat(
  format: Config['log']['format'],
  isTerminal: boolean,
): Promise<(line: string) => string> {
  if (format === 'pretty' || (format === 'auto' && isTerminal)) {
    const pretty = (await import('pino-pretty')).prettyFactory(PRETTY);
    // Afterwards, the colours could not be told from what a name contains.
    return (line) => pretty(JSON.parse(line, asText));
  }
  return isTerminal ? onTerminal : (line) => line;
}

function asText(name: string, value: unknown): unknown {
  if (typeof value !== 'string') return value;
  return name === 'stack' ? onTerminal(value) : printable(value);
}
