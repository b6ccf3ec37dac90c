/**
 * Runs one replica as a child process that can be paused, stopped and killed. If `backOff` is set,
 * the replica is restarted when it exits unexpectedly.
 *
 *     start --> running --pause--> paused --resume--> running
 *     running, paused --kill--> killed --start--> running
 *     running --unexpected exit--> waiting --after the backoff--> running
 *     any --stop--> ended
 */
import { readFileSync, statSync } from 'node:fs';
import { type Notice, textsOf } from '../../notices/notice.ts';
import { type Child, type ChildOptions, type ExitStatus, startChild } from './child.ts';
import type { ReplicaPlan } from './cluster-layout.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { clusterStatus, hasStarted, notReadyReasons } from './replica-status.ts';
import { waitFor } from './wait.ts';

export type ProcessState = 'running' | 'paused' | 'killed' | 'waiting' | 'ended';

export interface ReplicaProcessOptions {
  /** Called with each line of the replica's output. If set, the caller must write the log file. */
  readonly onLogLine?: ChildOptions['output'] & object;
  readonly detached?: boolean;
  /** Restart backoff: the delay doubles from `minMs` to `maxMs` while the replica keeps exiting. */
  readonly backOff?: { readonly minMs: number; readonly maxMs: number };
  /**
   * The `SYNOD_*` variables of this process that the replica inherits; none by default, because
   * they would override its configuration file.
   */
  readonly inheritedSettings?: RegExp;
}

export interface ProcessEnd {
  readonly status: ExitStatus;
  /** Whether `stop` or `kill` ended the process. */
  readonly isRequested: boolean;
  readonly ranMs: number;
  /** The delay before the replica is restarted; `undefined` if it stays down. */
  readonly restartMs: number | undefined;
}

/** A replica that ran this long counts as healthy, which resets the restart backoff. */
const HEALTHY_MS = 60_000;
/** Readiness poll interval: short to keep tests fast, but leaving CPU time for the replica. */
const ASK_EVERY_MS = 25;
const LOG_TAIL_LINES = 30;

export class ReplicaProcess {
  readonly plan: ReplicaPlan;
  readonly command: readonly string[];
  /** Extra environment variables for the replica's next start. */
  environment: Readonly<Record<string, string>> = {};
  /** Disables the automatic restart after an unexpected exit. */
  staysDown = false;
  readonly #options: ReplicaProcessOptions;
  #child: Child | undefined;
  #ended: Promise<void> = Promise.resolve();
  #isWanted = false;
  /** Whether the child process was told to exit. Stays true while a restart is pending. */
  #isToldToEnd = false;
  #isPaused = false;
  #wasKilled = false;
  #backOffMs: number;
  #timer: NodeJS.Timeout | undefined;

  constructor(plan: ReplicaPlan, command: readonly string[], options: ReplicaProcessOptions = {}) {
    this.plan = plan;
    this.command = command;
    this.#options = options;
    this.#backOffMs = options.backOff?.minMs ?? 0;
  }

  get id(): number {
    return this.plan.id;
  }

  get clientUrl(): string {
    return this.plan.clientUrl;
  }

  /** The URL of the replica's etcd port. Throws if the cluster was created without `etcd`. */
  get etcdUrl(): string {
    const { etcdPort, host, id } = this.plan;
    if (etcdPort === undefined) throw new Error(`replica ${id} does not have an etcd port`);
    return `${new URL(this.clientUrl).protocol}//${host}:${etcdPort}`;
  }

  /** The running process, or the last one. */
  get child(): Child {
    if (this.#child === undefined) throw new Error(`replica ${this.id} was never started`);
    return this.#child;
  }

  get state(): ProcessState {
    if (this.isRunning()) return this.#isPaused ? 'paused' : 'running';
    if (this.#timer !== undefined) return 'waiting';
    return this.#wasKilled ? 'killed' : 'ended';
  }

  isRunning(): boolean {
    return this.#child?.isRunning() ?? false;
  }

  /** Starts the replica unless it is running. If it is shutting down, it restarts afterwards. */
  start(): void {
    this.#cancelRestart();
    this.#isWanted = true;
    if (this.isRunning()) return;
    this.#isToldToEnd = false;
    this.#wasKilled = false;
    const startedAtMs = performance.now();
    const [program = '', ...args] = this.command;
    const { detached = false, onLogLine } = this.#options;
    this.#child = startChild(program, args, {
      output: onLogLine ?? this.plan.logFile,
      environment: { ...this.inheritedEnvironment(), ...this.environment },
      detached,
    });
    this.#ended = this.#child.ended.then((status) => this.#end(status, startedAtMs));
  }

  /** Kills the replica with SIGKILL, and resolves when it has exited. It is not restarted. */
  async kill(): Promise<void> {
    this.#wasKilled = true;
    this.#requestEnd('SIGKILL');
    await this.#ended;
  }

  /**
   * Stops the replica, even if paused, with SIGTERM and then SIGKILL after `killAfterMs`. It is not
   * restarted. Resolves to the exit status, or to `undefined` if it was not running.
   */
  async stop(killAfterMs?: number): Promise<ExitStatus | undefined> {
    const child = this.isRunning() ? this.#child : undefined;
    this.#wasKilled = false;
    this.#requestEnd('SIGTERM');
    this.resume();
    const timer =
      killAfterMs === undefined
        ? undefined
        : setTimeout(() => child?.signal('SIGKILL'), killAfterMs);
    await this.#ended;
    clearTimeout(timer);
    return child?.ended;
  }

  /** Sends SIGSTOP. Returns whether the process was running. */
  pause(): boolean {
    if (this.state !== 'running') return false;
    this.#isPaused = true;
    this.signal('SIGSTOP');
    return true;
  }

  /** Sends SIGCONT. Returns whether the process was paused. */
  resume(): boolean {
    const wasPaused = this.state === 'paused';
    this.#isPaused = false;
    this.signal('SIGCONT');
    return wasPaused;
  }

  /** Sends a signal to the replica. If that terminates it, the exit is treated as unexpected. */
  signal(name: NodeJS.Signals): void {
    this.#child?.signal(name);
  }

  /**
   * Waits until the replica reports that it is ready. Rejects with its reasons on timeout, or
   * immediately if it has exited and will not be restarted.
   */
  async becomeReady(limitMs: number): Promise<void> {
    await this.#waitForReadiness(limitMs, (reasons) => reasons?.length === 0);
  }

  /** Waits until the replica has finished starting, even if no leader has been elected yet. */
  async haveStarted(limitMs: number): Promise<void> {
    await this.#waitForReadiness(limitMs, hasStarted);
  }

  /** Fetches the cluster status from this replica; `undefined` if it does not respond. */
  async status(): Promise<ClusterStatus | undefined> {
    return this.isRunning() ? clusterStatus(this.clientUrl) : undefined;
  }

  async isReady(): Promise<boolean> {
    return this.isRunning() && (await notReadyReasons(this.clientUrl))?.length === 0;
  }

  /** Returns the replica's log, or '' if the log file is missing or is a device. */
  wholeLog(): string {
    const file = this.plan.logFile;
    const isFile = statSync(file, { throwIfNoEntry: false })?.isFile() === true;
    return isFile ? readFileSync(file, 'utf8') : '';
  }

  logTail(): string {
    return this.wholeLog().trimEnd().split('\n').slice(-LOG_TAIL_LINES).join('\n');
  }

  /** Called when the process has exited, before any restart. */
  protected onEnd(_end: ProcessEnd): void {}

  #requestEnd(signal: NodeJS.Signals): void {
    this.#cancelRestart();
    this.#isWanted = false;
    this.#isToldToEnd = true;
    this.signal(signal);
  }

  #end(status: ExitStatus, startedAtMs: number): void {
    const ranMs = performance.now() - startedAtMs;
    const isRequested = this.#isToldToEnd;
    this.#isPaused = false;
    const restartMs = this.#restartDelay(ranMs, isRequested);
    this.onEnd({ status, isRequested, ranMs, restartMs });
    if (restartMs === undefined) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      if (!this.staysDown) this.start();
    }, restartMs);
    this.#timer.unref();
  }

  #restartDelay(ranMs: number, isRequested: boolean): number | undefined {
    const { backOff } = this.#options;
    if (!this.#isWanted || this.staysDown) return undefined;
    if (isRequested) return 0;
    if (backOff === undefined) return undefined;
    if (ranMs > HEALTHY_MS) this.#backOffMs = backOff.minMs;
    const delayMs = this.#backOffMs;
    this.#backOffMs = Math.min(2 * delayMs, backOff.maxMs);
    return delayMs;
  }

  #cancelRestart(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  protected inheritedEnvironment(): NodeJS.ProcessEnv {
    const { inheritedSettings } = this.#options;
    const isInherited = (name: string): boolean =>
      !name.startsWith('SYNOD_') || inheritedSettings?.test(name) === true;
    return Object.fromEntries(Object.entries(process.env).filter(([name]) => isInherited(name)));
  }

  async #waitForReadiness(
    limitMs: number,
    isEnough: (reasons: readonly Notice[] | undefined) => boolean,
  ): Promise<void> {
    let reasons: readonly Notice[] | undefined;
    const startMs = performance.now();
    const isDone = async (): Promise<true | undefined> => {
      if (!this.isRunning() && this.#options.backOff === undefined) return true;
      // With a fixed limit, each request to a busy replica would be abandoned before its response.
      const waitedMs = performance.now() - startMs;
      const patienceMs = Math.min(waitedMs, limitMs - waitedMs);
      reasons = this.isRunning() ? await notReadyReasons(this.clientUrl, patienceMs) : undefined;
      return isEnough(reasons) || undefined;
    };
    await waitFor(isDone, { what: 'readiness', limitMs, everyMs: ASK_EVERY_MS }).catch(() => {
      const why = reasons === undefined ? 'it does not answer' : textsOf(reasons).join('; ');
      throw new Error(`replica ${this.id} is not ready after ${limitMs} ms: ${why}`);
    });
    if (!isEnough(reasons)) throw new Error(`replica ${this.id} ended\n${this.logTail()}`);
  }
}
