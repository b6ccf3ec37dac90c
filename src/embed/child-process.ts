/** Spawns a child of the user's program. The child exits when the IPC channel closes. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { isObject } from '../client/json.ts';

/** A replica's log entry, in pino's format. `level` is 30 for info and 40 for a warning. */
export interface LogEntry {
  readonly level: number;
  readonly msg: string;
  readonly [field: string]: unknown;
}

export interface Child {
  readonly process: ChildProcess;
  /** Resolves when the process exits: to `undefined` for status 0, otherwise to an error. */
  readonly ended: Promise<Error | undefined>;
}

interface ChildOptions {
  /** Passed to the child as a JSON command-line argument. */
  readonly argument: object;
  readonly variables?: Readonly<Record<string, string | undefined>>;
  readonly onLog: ((entry: LogEntry) => void) | undefined;
}

const ERROR = 50;
const FATAL = 60;
const KEPT_LINES = 20;
/**
 * Environment variables that the child does not inherit. Replica settings must be explicit,
 * `NODE_OPTIONS` may load a test runner or debugger, and `node --watch` would use our IPC channel.
 */
const NOT_INHERITED = /^(?:SYNOD_|npm_|NODE_OPTIONS$|WATCH_REPORT_DEPENDENCIES$)/;

export function startChild(program: string, { argument, onLog, variables }: ChildOptions): Child {
  if (process.platform === 'win32') {
    throw new Error('a replica of Synod does not run on Windows itself: use WSL');
  }
  const inherited = Object.entries(process.env).filter(([name]) => !NOT_INHERITED.test(name));
  const words = ['--disable-proto=delete', program, JSON.stringify(argument)];
  const child = spawn(process.execPath, words, {
    // Detach, so Ctrl-C reaches only the parent, which may need its replicas during shutdown.
    detached: true,
    env: { ...Object.fromEntries(inherited), ...variables },
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  const lastWords: string[] = [];
  for (const input of [child.stdout, child.stderr].filter((stream) => stream !== null)) {
    createInterface({ input }).on('line', (line) => {
      const entry = entryOf(line);
      if (entry.level === FATAL || input === child.stderr) lastWords.push(entry.msg);
      if (lastWords.length > KEPT_LINES) lastWords.shift();
      onLog?.(entry);
    });
  }
  const ended = new Promise<Error | undefined>((resolve) => {
    child.on('error', (error) => {
      if (child.pid === undefined) resolve(error);
    });
    child.once('close', (code, signal) => {
      const why = lastWords.join('\n') || `it ended with ${signal ?? `status ${code}`}`;
      resolve(code === 0 ? undefined : new Error(why));
    });
  });
  return { process: child, ended };
}

export function findProgram(program: string): string {
  try {
    const file = fileURLToPath(new URL(program, import.meta.url));
    if (existsSync(file)) return file;
  } catch {
    // In a CommonJS bundle, a module has no URL.
  }
  throw new Error(
    'cannot find the files of the package "synod", which starts replicas from them. If your program ' +
      'is bundled, mark "synod" as external (esbuild: --external:synod) and install it beside the bundle',
  );
}

/** Parses a log line. Output that is not a JSON log entry is treated as an error. */
function entryOf(line: string): LogEntry {
  try {
    const json: unknown = JSON.parse(line);
    if (isObject(json)) return { ...json, level: Number(json['level']), msg: String(json['msg']) };
  } catch {
    // The line is plain text, not JSON.
  }
  return { level: ERROR, msg: line };
}
