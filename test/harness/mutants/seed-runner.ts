/**
 * Runs seeds in a child process, one at a time, and reports the result even if the process hangs or
 * dies.
 */
import { type ChildProcess, fork } from 'node:child_process';
import type { Mutant } from './mutant.ts';
import { PlantingError } from './source-copy.ts';
import { processFailure, type SeedReport } from './verdict.ts';

const HEAP_MEGABYTES = 1024;
/**
 * A seed that needs this many times its limit by the wall clock is hung, even on a busy machine.
 */
const WALL_FACTOR = 20;
/** How much of the process's output is kept to explain its end. */
const KEPT_CHARACTERS = 4_000;

export interface SeedRunnerOptions {
  readonly entry: string;
  /** The CPU time after which a seed counts as hung. */
  readonly seedMs: number;
}

export interface SeedTask {
  readonly seed: number;
  readonly plan: Mutant['plan'];
}

const running = new Set<ChildProcess>();

/** Call when the command ends, so that no process is left behind. */
export function killAllProcesses(): void {
  for (const child of running) child.kill('SIGKILL');
}

/**
 * Gives seeds to a process one after another, and starts a new process when the last one has died.
 */
export class SeedRunner {
  readonly #options: SeedRunnerOptions;
  #process: SeedProcess | undefined;

  constructor(options: SeedRunnerOptions) {
    this.#options = options;
  }

  /** Throws a `PlantingError` if the copy cannot be loaded. */
  async load(): Promise<void> {
    this.#process ??= await SeedProcess.start(this.#options);
  }

  async run(task: SeedTask): Promise<SeedReport> {
    this.#process ??= await SeedProcess.start(this.#options);
    const report = await this.#process.run(task);
    if (this.#process.isGone) this.#process = undefined;
    return report;
  }

  end(): void {
    this.#process?.end();
    this.#process = undefined;
  }
}

class SeedProcess {
  readonly #options: SeedRunnerOptions;
  readonly #child: ChildProcess;
  #said = '';
  #isHung = false;
  #hear: (message: unknown) => void = () => undefined;
  isGone = false;

  constructor(options: SeedRunnerOptions) {
    this.#options = options;
    const execArgv = [`--max-old-space-size=${HEAP_MEGABYTES}`];
    this.#child = fork(options.entry, [String(options.seedMs)], {
      execArgv,
      // JSON would lose the fields that a plan sets to `undefined`.
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    running.add(this.#child);
    this.#child.stderr?.on('data', (chunk) => {
      this.#said = (this.#said + String(chunk)).slice(-KEPT_CHARACTERS);
    });
    this.#child.on('message', (message) => this.#hear(message));
    this.#child.on('close', () => {
      running.delete(this.#child);
      this.isGone = true;
      this.#hear(undefined);
    });
  }

  static async start(options: SeedRunnerOptions): Promise<SeedProcess> {
    const started = new SeedProcess(options);
    const first = await started.#next();
    if (first === 'ready') return started;
    throw new PlantingError(`the copy cannot be loaded: ${started.#ending()}\n${started.#said}`);
  }

  async run({ seed, plan }: SeedTask): Promise<SeedReport> {
    this.#child.send({ seed, plan });
    const message = await this.#next();
    if (isReport(message) && message.seed === seed) return message;
    return { seed, failure: processFailure(this.#ending()) };
  }

  end(): void {
    this.#child.kill('SIGKILL');
  }

  /** Undefined: the process has died. */
  #next(): Promise<unknown> {
    return new Promise((settle) => {
      const timer = setTimeout(() => {
        this.#isHung = true;
        this.#child.kill('SIGKILL');
      }, WALL_FACTOR * this.#options.seedMs);
      this.#hear = (message) => {
        clearTimeout(timer);
        settle(message);
      };
    });
  }

  #ending(): string {
    const { exitCode, signalCode } = this.#child;
    const isHung = this.#isHung || signalCode === 'SIGXCPU';
    if (isHung) return `hung: no end after ${this.#options.seedMs / 1000} s`;
    const isTooLarge = signalCode === 'SIGUSR2' || this.#said.includes('heap out of memory');
    if (isTooLarge) return 'out of memory';
    const last = this.#said.trim().split('\n').at(-1) ?? '';
    return `the process ended (${signalCode ?? exitCode ?? 'without a status'}) ${last}`.trim();
  }
}

function isReport(message: unknown): message is SeedReport {
  return typeof message === 'object' && message !== null && 'seed' in message;
}
