/** Turns the JSON log lines of replicas into short text. Other lines stay as they are. */
import { z } from 'zod';
import { onTerminal, printable } from '../../process/terminal-text.ts';

const COLOURS = [36, 33, 35, 32, 34, 96, 93, 95, 92];
const WARN = 40;
const ERROR = 50;
/** Log fields to hide: common to all lines, or repeated in the message. The log file keeps them. */
const HIDDEN = new Set(
  `level time pid hostname msg replica name err why role ballot leader from chosenUpTo clusterId
  members version node dataDir clients peers peer direction linked`.split(/\s+/),
);

const lineSchema = z.looseObject({
  level: z.number(),
  time: z.union([z.number(), z.string()]),
  msg: z.string(),
  why: z.string().exactOptional(),
});

export interface LogView {
  ofReplica(id: number, line: string): string;
  ofLauncher(text: string): string;
}

export function logView(colours: boolean, now: () => Date = () => new Date()): LogView {
  const paint = (colour: number, text: string) =>
    colours ? `\u001B[${colour}m${text}\u001B[0m` : text;
  const head = (at: Date, id: number) =>
    `${at.toTimeString().slice(0, 8)} ${paint(COLOURS[(id - 1) % COLOURS.length] ?? 37, `replica ${id}`)}`;
  return {
    ofReplica(id, line) {
      const parsed = lineSchema.safeParse(parseJson(line));
      if (!parsed.success) return `${head(now(), id)}  ${onTerminal(line)}`;
      const { level, time, msg, why } = parsed.data;
      const fields = Object.entries(parsed.data)
        .filter(([name]) => !HIDDEN.has(name))
        .map(([name, value]) => ` ${name}=${show(value)}`)
        .join('');
      const text = printable(msg);
      const shown = level >= ERROR ? paint(31, text) : level >= WARN ? paint(33, text) : text;
      const more = `${why === undefined || msg.includes(why) ? '' : ` (${why})`}${fields}`;
      return `${head(new Date(time), id)}  ${shown}${paint(2, printable(more))}`;
    },
    ofLauncher: (text) => `${now().toTimeString().slice(0, 8)} ${paint(1, 'cluster')}    ${text}`,
  };
}

/** Quotes a text with spaces, so that a user's note cannot pass for further fields. */
function show(value: unknown): string {
  return typeof value === 'string' && !/[\s"]/.test(value) ? value : JSON.stringify(value);
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}
