/** Runs the launcher and other scripts as a user does. Each test has a folder of its own. */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { addressesOf } from '../../src/dev/local-cluster/data-folder.ts';
import { commandOf } from '../../src/dev/local-cluster/orphans.ts';
import { portsInUse } from '../../src/dev/local-cluster/ports-in-use.ts';
import { type Child, type ExitStatus, startChild } from '../../src/dev/processes/child.ts';
import { LOWEST_PORT, reservePort } from '../../src/dev/processes/ports.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';

interface ClusterLocation {
  readonly folder: string;
  readonly whenOver?: WhenOver;
}

const READY_LIMIT_MS = 60_000;
const STOP_LIMIT_MS = 20_000;
const PORTS_OF_A_CLUSTER = 100;
/** Their ports lie below those that `freePorts` hands out one by one. */
const CLUSTERS = 100;
/** The base ports that this worker has reserved, and may use again. */
const reserved = new Set<number>();

export interface Ended {
  readonly status: number | null;
  readonly output: string;
}

/** Runs a built script, and waits for its end. */
export function runScript(name: string, ...args: readonly string[]): Promise<Ended> {
  return runProgram(process.execPath, [`dist/scripts/${name}.js`, ...args]);
}

export function runProgram(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): Promise<Ended> {
  return new Promise((resolve) => {
    const child = execFile(program, args, { env }, (_error, stdout, stderr) => {
      resolve({ status: child.exitCode, output: stdout + stderr });
    });
  });
}

/** Creates a folder outside of this project. By default, it is deleted with the test. */
export function makeFolder(whenOver: WhenOver = onTestFinished): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-launcher-'));
  whenOver(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return path.join(folder, 'data');
}

/** Registers a function that cleans up. */
type WhenOver = (end: () => Promise<void> | void) => void;

/** A base port for up to nine replicas whose ports are all free. */
export async function freeBasePort(): Promise<number> {
  for (;;) {
    const port = LOWEST_PORT - (1 + Math.floor(Math.random() * CLUSTERS)) * PORTS_OF_A_CLUSTER;
    if (!reserved.has(port) && !(await reservePort(port))) continue;
    reserved.add(port);
    if ((await portsInUse(addressesOf({ replicas: 9, port }))).length === 0) return port;
  }
}

/** Starts one cluster for all tests of a file or a suite. */
export function sharedLauncher(): () => { readonly folder: string; readonly port: number } {
  let shared: { readonly folder: string; readonly port: number } | undefined;
  const ends: (() => Promise<void> | void)[] = [];
  const whenOver: WhenOver = (end) => void ends.unshift(end);
  beforeAll(async () => {
    const folder = makeFolder(whenOver);
    const port = await freeBasePort();
    await new LauncherProcess({ folder, whenOver }, '--port', String(port)).ready();
    shared = { folder, port };
  });
  afterAll(async () => {
    for (const end of ends) await end();
  });
  return () => {
    if (shared === undefined) throw new Error('the cluster only exists during a test');
    return shared;
  };
}

/** `npm run cluster`, without npm. It ends with the test, and its replicas with it. */
export class LauncherProcess {
  readonly folder: string;
  readonly #child: Child;
  #output = '';

  constructor(place: string | ClusterLocation, ...args: readonly string[]) {
    const { folder, whenOver = onTestFinished } =
      typeof place === 'string' ? { folder: place } : place;
    this.folder = folder;
    const command = ['--disable-proto=delete', 'dist/scripts/cluster.js', '--data', folder];
    this.#child = startChild(process.execPath, [...command, ...args], {
      output: (line) => {
        this.#output += `${line}\n`;
      },
    });
    whenOver(async () => {
      this.#child.signal('SIGTERM');
      const timer = setTimeout(() => this.#child.signal('SIGTERM'), STOP_LIMIT_MS);
      await this.#child.ended;
      clearTimeout(timer);
    });
  }

  get output(): string {
    return this.#output;
  }

  async ready(): Promise<this> {
    const isDone = () => !this.#child.isRunning() || /^ *Ready\./m.test(this.#output) || undefined;
    await waitFor(isDone, { what: 'launcher that says Ready', limitMs: READY_LIMIT_MS });
    if (!this.#child.isRunning()) throw new Error(`the launcher ended: ${this.#output}`);
    return this;
  }

  async printed(text: string): Promise<void> {
    const found = () => this.#output.includes(text) || undefined;
    await waitFor(found, { what: `line of the launcher: ${text}`, limitMs: READY_LIMIT_MS });
  }

  signal(name: NodeJS.Signals): void {
    this.#child.signal(name);
  }

  async end(name: NodeJS.Signals): Promise<ExitStatus> {
    this.#child.signal(name);
    return this.#child.ended;
  }

  /** Read from the pid file; `undefined` if the replica is not running. */
  pidOf(id: number): number | undefined {
    const file = path.join(this.folder, `replica-${id}.pid`);
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : undefined;
  }
}

/** False for a process that has ended but was not reaped yet. */
export function isAlive(pid: number): boolean {
  return commandOf(pid) !== '';
}
