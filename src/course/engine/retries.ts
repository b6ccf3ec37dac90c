/** When proposers whose ballot was refused try again, while the clock runs. */
import { draw } from '../../paxos/random.ts';
import type { BackOff } from './run.ts';

/** How long the leader waits. Nobody gets in its way, so it need not wait for long. */
const LEADER_TICKS = 1;

export class Retries {
  readonly #at = new Map<string, number>();
  readonly #random = { random: 1 };
  #backOff: BackOff = { how: 'never' };

  get size(): number {
    return this.#at.size;
  }

  set(backOff: BackOff): void {
    this.#backOff = backOff;
    if (backOff.how === 'random') this.#random.random = backOff.seed;
  }

  plan(name: string, now: number): void {
    const backOff = this.#backOff;
    if (backOff.how === 'random') {
      this.#at.set(name, now + draw(this.#random, backOff.low, backOff.high));
    }
    if (backOff.how === 'leader' && backOff.leader === name) this.#at.set(name, now + LEADER_TICKS);
  }

  cancel(name: string): void {
    this.#at.delete(name);
  }

  /** Takes out those that try again at this tick. */
  due(now: number, isRunning: (name: string) => boolean): readonly string[] {
    const names = [...this.#at].filter(([name, at]) => at <= now && isRunning(name));
    return names.map(([name]) => {
      this.#at.delete(name);
      return name;
    });
  }

  /** Ticks from now, by process. */
  state(now: number): readonly (readonly [string, number])[] {
    return [...this.#at].map(([name, at]) => [name, at - now]);
  }
}
