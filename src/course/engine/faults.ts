/** What is broken in a run: processes, links and rules. */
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

/** Whether an actor ever sends something to another one. Replicas talk to all others. */
export function isLink(from: Actor | undefined, to: Actor | undefined): boolean {
  if (from === undefined || to === undefined || from.name === to.name) return false;
  if (from.role === 'replica') return true;
  return (from.role === 'acceptor') !== (to.role === 'acceptor');
}
