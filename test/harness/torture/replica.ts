/** A replica of a torture run, which remembers how each of its processes ended. */
import { closeSync, existsSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { type Child, startChild } from '../../../src/dev/processes/child.ts';
import type { ReplicaPlan } from '../../../src/dev/processes/cluster-layout.ts';
import { type ProcessEnd, ReplicaProcess } from '../../../src/dev/processes/replica-process.ts';
import { Shim } from '../../../src/dev/shim/shim.ts';
import type { SmallDisk } from './small-disk.ts';

export interface TortureReplicaOptions {
  /** The folder of the preloaded shim; without one, the replica runs without a shim. */
  readonly shimFolder?: string | undefined;
  /** The disk that holds the replica's data, if it has one of its own. */
  readonly disk?: SmallDisk | undefined;
}

export interface Ended extends Pick<ProcessEnd, 'status' | 'isRequested' | 'ranMs'> {
  /** Whether a fault damaged files that the process had open. */
  readonly wasDamaged: boolean;
  /** The fatal lines of its log; empty if it was killed. */
  readonly said: string;
  /** When it ended, by `performance.now()`. */
  readonly atMs: number;
}

const BACK_OFF_MS = 500;
/** Enough for a line with a long stack, and more. */
const MAX_TAIL_BYTES = 65_536;
const FATAL = '"level":60';

export class TortureReplica extends ReplicaProcess {
  readonly shim: Shim | undefined;
  readonly disk: SmallDisk | undefined;
  /** Whether the replica should belong to the cluster. The run itself starts only members. */
  isMember = false;
  /** How its earlier processes ended, the latest last. */
  readonly ends: Ended[] = [];
  #isDamaged = false;
  #logStart = 0;

  constructor(
    plan: ReplicaPlan,
    command: readonly string[],
    { shimFolder, disk }: TortureReplicaOptions = {},
  ) {
    super(plan, command, { backOff: { minMs: BACK_OFF_MS, maxMs: BACK_OFF_MS } });
    this.disk = disk;
    this.shim = shimFolder === undefined ? undefined : new Shim(shimFolder, plan.directory);
  }

  override start(): void {
    this.isMember = true;
    if (!this.isRunning()) {
      this.#isDamaged = false;
      this.#logStart = sizeOf(this.plan.logFile);
      this.environment = this.shim?.environment() ?? {};
    }
    super.start();
  }

  /** Kills the replica, which no longer counts as a member. */
  async leave(): Promise<void> {
    await this.kill();
    this.isMember = false;
  }

  /** To be called when files of the running process are damaged. */
  markDamaged(): void {
    this.#isDamaged = this.isRunning();
  }

  /** Starts a second process of the same program, with another configuration file. */
  startBeside(configFile: string, logFile: string): Child {
    const words = this.command.map((word) => (word === this.plan.configFile ? configFile : word));
    const [program = '', ...args] = words;
    return startChild(program, args, { output: logFile, environment: this.inheritedEnvironment() });
  }

  protected override onEnd({ status, isRequested, ranMs }: ProcessEnd): void {
    const said = fatalLines(this.plan.logFile, this.#logStart);
    const atMs = performance.now();
    this.ends.push({ status, isRequested, ranMs, wasDamaged: this.#isDamaged, said, atMs });
  }
}

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
}

/** The lines in which a process says why it ends, from this position on. */
function fatalLines(file: string, from: number): string {
  if (!existsSync(file)) return '';
  const log = openSync(file, 'r');
  try {
    const { size } = fstatSync(log);
    const bytes = Buffer.alloc(Math.min(size - from, MAX_TAIL_BYTES));
    readSync(log, bytes, 0, bytes.length, size - bytes.length);
    const lines = bytes.toString().split('\n');
    return lines.filter((line) => line.includes(FATAL)).join('\n');
  } finally {
    closeSync(log);
  }
}
