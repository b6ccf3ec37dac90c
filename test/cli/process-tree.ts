/** A model of an operating system, in which a supervisor runs programs on a clock of its own. */
import {
  type Effect,
  type Input,
  type Ran,
  type Rules,
  Supervisor,
  type Version,
} from '../../src/cli/coordination/supervisor.ts';

const ANNOUNCE_MS = 2_000;

export interface Behaviour {
  /** A shell with a trap acts on SIGTERM only when its children have ended. */
  readonly isShell: boolean;
  /** How long it takes to end after SIGTERM or SIGINT. `Infinity` ignores them. */
  readonly stopMs: number;
  /** Whether it has its children end too, as a server does with its workers. */
  readonly stopsChildren: boolean;
  readonly children: readonly Behaviour[];
}

export interface Process {
  readonly pid: number;
  readonly behaviour: Behaviour;
  readonly parent: Process | undefined;
  isAlive: boolean;
  endsAtMs: number;
  status: number;
  /** The signals that it got while it lived. */
  readonly signals: { signal: string; atMs: number; hadParent: boolean }[];
  endedAtMs?: number;
}

export interface Start {
  readonly atMs: number;
  readonly version: Version;
  /** The first one is the program. */
  readonly processes: readonly [Process, ...Process[]];
}

/** A program with the variable `CRASH` fails after so many milliseconds. */
export class ProcessTree {
  nowMs = 0;
  readonly starts: Start[] = [];
  ended: (Ran & { atMs: number }) | undefined;
  announcedAtMs: number | undefined;
  readonly #supervisor: Supervisor;
  readonly #behaviour: Behaviour;
  readonly #all: Process[] = [];
  #announcementEndsAtMs = Infinity;

  constructor(rules: Rules, behaviour: Behaviour) {
    this.#supervisor = new Supervisor(rules);
    this.#behaviour = behaviour;
  }

  get alive(): Process[] {
    return this.#all.filter(({ isAlive }) => isAlive);
  }

  get #program(): Process | undefined {
    return this.starts.at(-1)?.processes[0];
  }

  step(input: Input): void {
    for (const effect of this.#supervisor.step(this.nowMs, input)) this.#carryOut(effect);
  }

  wait(ms: number): void {
    const untilMs = this.nowMs + ms;
    for (let steps = 0; ; steps++) {
      if (steps > 100_000) throw new Error('the supervisor spins');
      const [next] = this.alive
        .filter((one) => one.status === 137 || !this.#waitsForChildren(one))
        .toSorted((one, other) => one.endsAtMs - other.endsAtMs);
      const endsAtMs = next?.endsAtMs ?? Infinity;
      const atMs = Math.min(endsAtMs, this.#announcementEndsAtMs, this.#supervisor.dueAtMs);
      if (atMs > untilMs) break;
      this.nowMs = Math.max(this.nowMs, atMs);
      if (next !== undefined && atMs === endsAtMs) this.#exit(next);
      else if (atMs === this.#announcementEndsAtMs) {
        this.#announcementEndsAtMs = Infinity;
        this.announcedAtMs = this.nowMs;
        this.step({ type: 'announced' });
      } else {
        const members = this.alive.map(({ behaviour, parent, pid }) => ({
          pid,
          parent: parent?.isAlive === true ? parent.pid : 1,
          isShell: behaviour.isShell,
        }));
        this.step({ type: 'look', program: this.#program?.pid ?? 0, members });
      }
    }
    this.nowMs = untilMs;
  }

  #waitsForChildren(one: Process): boolean {
    const isTrapped = one.behaviour.isShell && one.behaviour.stopMs > 0 && one.status !== 1;
    return isTrapped && this.alive.some(({ parent }) => parent === one);
  }

  #exit(one: Process): void {
    one.isAlive = false;
    one.endedAtMs = this.nowMs;
    if (one === this.#program)
      this.step({ type: 'exit', status: one.status, isBySignal: one.status > 128 });
  }

  #carryOut(effect: Effect): void {
    if (effect.type === 'end') this.ended = { ...effect, atMs: this.nowMs };
    if (effect.type === 'announce') this.#announcementEndsAtMs = this.nowMs + ANNOUNCE_MS;
    if (effect.type === 'start') {
      const processes = this.#spawn(this.#behaviour, undefined);
      const crash = effect.version.environment.CRASH;
      if (crash !== undefined) this.#endAt(processes[0], Number(crash), 1);
      this.starts.push({ atMs: this.nowMs, version: effect.version, processes });
    }
    if (effect.type !== 'signal') return;
    const { signal, to } = effect;
    const pid = to === 'program' ? this.#program?.pid : to;
    for (const one of this.alive.filter((it) => typeof pid === 'string' || it.pid === pid)) {
      one.signals.push({ signal, atMs: this.nowMs, hadParent: one.parent?.isAlive === true });
      if (signal === 'SIGKILL') [one.endsAtMs, one.status] = [this.nowMs, 137];
      if (signal === 'SIGTERM' || signal === 'SIGINT') this.#stop(one);
    }
  }

  #stop(one: Process): void {
    const { stopMs, stopsChildren } = one.behaviour;
    this.#endAt(one, stopMs, stopMs === 0 ? 143 : 0);
    if (stopsChildren) for (const child of this.alive) if (child.parent === one) this.#stop(child);
  }

  #endAt(one: Process, afterMs: number, status: number): void {
    if (this.nowMs + afterMs < one.endsAtMs)
      [one.endsAtMs, one.status] = [this.nowMs + afterMs, status];
  }

  #spawn(behaviour: Behaviour, parent: Process | undefined): [Process, ...Process[]] {
    const pid = 100 + this.#all.length;
    const one = {
      pid,
      behaviour,
      parent,
      isAlive: true,
      endsAtMs: Infinity,
      status: 0,
      signals: [],
    };
    this.#all.push(one);
    return [one, ...behaviour.children.flatMap((child) => this.#spawn(child, one))];
  }
}
