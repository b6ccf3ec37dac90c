/** What one part of `npm run compatibility` works with: a folder, clusters, and other programs. */
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { type Child, startChild } from '../../../src/dev/processes/child.ts';
import { ReplicaCluster } from '../processes/replica-cluster.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import type { Checks } from './checks.ts';
import { bareEnvironment } from './programs.ts';

export interface Part {
  /** The programs that it needs and that are not installed. */
  missing(options: SandboxOptions): readonly string[];
  run(sandbox: Sandbox): Promise<void>;
}

export interface SandboxOptions {
  readonly checks: Checks;
  readonly directory: string;
  readonly seed: number;
  readonly requests: number;
  /** A file of `docker save`, with Synod's image. */
  readonly image?: string | undefined;
  /** The same for version 0.6.0. */
  readonly releasedImage?: string | undefined;
  /** The only story of the part `pods` to run. */
  readonly story?: string | undefined;
}

/** A program that runs in the background. */
export interface Started extends Child {
  /** What it has printed so far, to either output. */
  text(): string;
  printed(pattern: RegExp): Promise<void>;
}

/** For anything that is bound to happen, on a machine that may be busy. */
export const LIMIT_MS = 120_000;
const ASK_EVERY_MS = 100;
const KEPT_LINES = 1000;

export function eventually<T>(what: string, ask: () => Promise<T | false | undefined>): Promise<T> {
  const known = async (): Promise<T | undefined> => {
    const response = await ask();
    return response === false ? undefined : response;
  };
  return waitFor(known, { what, limitMs: LIMIT_MS, everyMs: ASK_EVERY_MS });
}

export function urlsOf({ replicas }: ReplicaCluster): readonly string[] {
  return replicas.map(({ etcdUrl }) => etcdUrl);
}

/** Without a scheme. */
export function addressesOf({ replicas }: ReplicaCluster): readonly string[] {
  return replicas.map((replica) => new URL(replica.etcdUrl).host);
}

export class Sandbox {
  readonly checks: Checks;
  readonly directory: string;
  readonly options: SandboxOptions;
  readonly #closers: (() => Promise<unknown>)[] = [];

  constructor(options: SandboxOptions) {
    this.checks = options.checks;
    this.directory = options.directory;
    this.options = options;
  }

  /** Three replicas with the etcd port. */
  async startSynod(name = 'synod', settings: object = {}): Promise<ReplicaCluster> {
    const directory = join(this.directory, name);
    const cluster = await ReplicaCluster.create({ replicas: 3, etcd: true, directory, settings });
    this.atEnd(() => cluster.close());
    for (const replica of cluster.replicas) replica.start();
    // Unlike the questions of `cluster.start`, this one needs no token.
    for (const url of urlsOf(cluster)) {
      await eventually(`health at ${url}`, async () => (await fetch(`${url}/health`)).ok);
    }
    return cluster;
  }

  /** With `logName`, all of its output is kept in a file too. */
  start(program: string, args: readonly string[], logName?: string): Started {
    const log =
      logName === undefined
        ? undefined
        : createWriteStream(join(this.directory, `${logName}.log`), { flags: 'a' });
    const lines: string[] = [];
    const output = (line: string): void => {
      log?.write(`${line}\n`);
      if (lines.push(line) > KEPT_LINES) lines.shift();
    };
    const child = startChild(program, args, { output, environment: bareEnvironment() });
    this.atEnd(() => {
      child.signal('SIGKILL');
      return child.ended.then(() => log?.end());
    });
    const text = (): string => lines.join('\n');
    const printed = async (pattern: RegExp): Promise<void> => {
      const isOver = () => pattern.test(text()) || !child.isRunning() || undefined;
      await waitFor(isOver, { what: 'output', limitMs: LIMIT_MS }).catch(() => undefined);
      if (!pattern.test(text())) throw new Error(`${program} did not print ${pattern}:\n${text()}`);
    };
    return { ...child, text, printed };
  }

  atEnd(close: () => Promise<unknown>): void {
    this.#closers.push(close);
  }

  async close(): Promise<void> {
    for (const close of this.#closers.toReversed()) await close();
  }
}
