/** Runs the built command `synod` as a user does, against a cluster of a test. */
import { spawn } from 'node:child_process';
import { resolve } from 'node:path';
import { onTestFinished } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';

/** As the package has it. */
export const MAIN = resolve('dist/cli/synod.cjs');
const OUTPUT_LIMIT_MS = 30_000;

export interface Ended {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly input?: string | Uint8Array;
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
}

/** A command that continues until it is stopped. */
export interface Running {
  readonly ended: Promise<Ended>;
  signal(name: NodeJS.Signals): void;
  hasPrinted(text: string): boolean;
  /** Waits until it has printed this, to either output. */
  printed(text: string): Promise<void>;
}

export class SynodCommand {
  /** As `SYNOD_ENDPOINTS` has them. */
  readonly endpoints: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #program: { readonly node: string; readonly main: string };

  constructor(
    endpoints: readonly string[],
    env: NodeJS.ProcessEnv = {},
    program = { node: process.execPath, main: MAIN },
  ) {
    this.#program = program;
    const { PATH, HOME, TMPDIR, XDG_CONFIG_HOME, AWS_EC2_METADATA_DISABLED } = process.env;
    this.endpoints = endpoints.join(',');
    this.#env = {
      PATH,
      HOME,
      TMPDIR,
      XDG_CONFIG_HOME,
      AWS_EC2_METADATA_DISABLED,
      SYNOD_ENDPOINTS: this.endpoints || undefined,
      ...env,
    };
  }

  /** Standard input is empty unless given. */
  run(args: readonly string[], options: RunOptions = {}): Promise<Ended> {
    return this.start(args, options).ended;
  }

  /** What it printed. Throws if it failed. */
  async output(...args: readonly string[]): Promise<string> {
    const { status, stderr, stdout } = await this.run(args);
    if (status === 0) return stdout;
    throw new Error(`synod ${args.join(' ')} ended with status ${status}: ${stderr}`);
  }

  start(args: readonly string[], { cwd, env, input = '' }: RunOptions = {}): Running {
    const child = spawn(this.#program.node, [this.#program.main, ...args], {
      env: { ...this.#env, ...env },
      ...(cwd !== undefined && { cwd }),
    });
    const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
    child.stdout.on('data', (chunk: Buffer) => chunks.stdout.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => chunks.stderr.push(chunk));
    child.stdin.on('error', () => undefined);
    child.stdin.end(input);
    const text = (name: 'stdout' | 'stderr') => Buffer.concat(chunks[name]).toString();
    const ended = new Promise<Ended>((done) => {
      child.once('close', (status) => {
        done({ status, stdout: text('stdout'), stderr: text('stderr') });
      });
    });
    onTestFinished(async () => {
      child.kill('SIGTERM');
      await ended;
    });
    const hasPrinted = (expected: string) => (text('stdout') + text('stderr')).includes(expected);
    return {
      ended,
      hasPrinted,
      signal: (name) => void child.kill(name),
      async printed(expected) {
        const what = `output with ${JSON.stringify(expected)}`;
        const found = () => hasPrinted(expected) || undefined;
        await waitFor(found, { what, limitMs: OUTPUT_LIMIT_MS });
      },
    };
  }
}
