/** Schedules retries for proposers whose ballot was rejected. */
import { draw } from '../../paxos/random.ts';
import type { BackOff } from './run.ts';

/** The leader's retry delay. It can be short, because no other proposer retries. */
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

  /** Removes and returns the running proposers whose retry is due. */
  due(now: number, isRunning: (name: string) => boolean): readonly string[] {
    const names = [...this.#at].filter(([name, at]) => at <= now && isRunning(name));
    return names.map(([name]) => {
      this.#at.delete(name);
      return name;
    });
  }

  /** Ticks until each process retries. */
  state(now: number): readonly (readonly [string, number])[] {
    return [...this.#at].map(([name, at]) => [name, at - now]);
  }
}
