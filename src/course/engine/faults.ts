/** The faults active in a run: crashed or paused processes, cut links and broken Paxos rules. */
import type { Actor, Rule } from './run.ts';

export interface Link {
  readonly from: string;
  readonly to: string;
}

export class Faults {
  readonly down = new Set<string>();
  /** Paused processes take no steps, and messages to them stay in flight. */
  readonly paused = new Set<string>();
  readonly broken = new Set<Rule>();
  readonly #cuts = new Map<string, Link>();

  get cuts(): readonly Link[] {
    return [...this.#cuts.values()];
  }

  isCut({ from, to }: Link): boolean {
    return this.#cuts.has(`${from}>${to}`);
  }

  setCut({ from, to }: Link, isCut: boolean): void {
    if (isCut) this.#cuts.set(`${from}>${to}`, { from, to });
    else this.#cuts.delete(`${from}>${to}`);
  }

  isRunning(name: string): boolean {
    return !this.down.has(name) && !this.paused.has(name);
  }
}

/** Whether the process `from` ever sends messages to `to`. Replicas are fully connected. */
export function isLink(from: Actor | undefined, to: Actor | undefined): boolean {
  if (from === undefined || to === undefined || from.name === to.name) return false;
  if (from.role === 'replica') return true;
  return (from.role === 'acceptor') !== (to.role === 'acceptor');
}
