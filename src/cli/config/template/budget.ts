/**
 * Limits the work of one render, because values decide how often a loop runs and how long a text
 * gets. Work is counted and not timed, so a template passes or fails alike on every machine.
 */
import { toValue } from 'liquidjs';
import type { PrefixesRead } from '../prefixes.ts';

const BASE_STEPS = 1_000_000;
const STEPS_PER_KEY = 200;
const STORED_CHARACTERS_PER_STEP = 5;
const CHARACTERS_PER_STEP = 32;
const ITEMS_PER_STEP = 3;
export const MAX_ITEMS = 1_000_000;
const MAX_CHARACTERS = 50_000_000;
const MAX_DEPTH = 200;

export class Budget {
  readonly #maxSteps: number;
  readonly #weights = new WeakMap<readonly unknown[], number>();
  #steps = 0;
  #depth = 0;

  constructor({ prefixes }: PrefixesRead) {
    let steps = BASE_STEPS;
    for (const { items } of prefixes)
      for (const { text } of items)
        steps += STEPS_PER_KEY + text.length / STORED_CHARACTERS_PER_STEP;
    this.#maxSteps = Math.floor(steps);
  }

  spend(steps: number): void {
    this.#steps += steps;
    if (this.#steps <= this.#maxSteps) return;
    throw new Error(
      `the template takes more than ${counted(this.#maxSteps)} steps: check the values that its loops and filters use`,
    );
  }

  /** For a filter that goes through a text or a list. */
  read(value: unknown): void {
    if (typeof value === 'string') this.spend(value.length / CHARACTERS_PER_STEP);
    else if (Array.isArray(value)) this.spend(this.weigh(value) / CHARACTERS_PER_STEP);
  }

  /** Counts the items of inner lists too: a list that is pushed onto itself doubles each time. */
  weigh(list: readonly unknown[]): number {
    let items = this.#weights.get(list);
    if (items !== undefined) return items;
    items = list.length;
    for (const one of list) {
      const inner: unknown = toValue(one);
      if (Array.isArray(inner)) items += this.weigh(inner);
    }
    if (items > MAX_ITEMS) this.makeList(items);
    this.#weights.set(list, items);
    return items;
  }

  /** Before a list is made. */
  makeList(items: number): void {
    if (items > MAX_ITEMS)
      throw new Error(
        `a range or a list would have more than ${counted(MAX_ITEMS)} items: check the value that it comes from`,
      );
    if (items > 0) this.spend(items / ITEMS_PER_STEP);
  }

  checkText(length: number): void {
    if (length <= MAX_CHARACTERS) return;
    throw new Error(
      `the text would have more than ${counted(MAX_CHARACTERS)} characters: check the values that it comes from`,
    );
  }

  enter(): void {
    this.#depth += 1;
    if (this.#depth <= MAX_DEPTH) return;
    throw new Error(
      `blocks and includes are nested more than ${MAX_DEPTH} deep: does a template include itself?`,
    );
  }

  leave(): void {
    this.#depth -= 1;
  }
}

function counted(count: number): string {
  return count.toLocaleString('en-US');
}
