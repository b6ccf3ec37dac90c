/** The current watchers of the core's steps. Usually there are none, so steps have no overhead. */
import type { StepWatcher } from '../ports.ts';

export class StepWatchers {
  #all: readonly StepWatcher[];

  constructor(first?: StepWatcher) {
    this.#all = first === undefined ? [] : [first];
  }

  /** The watchers. Copy-on-write, so one that is removed during a step still sees its end. */
  get all(): readonly StepWatcher[] {
    return this.#all;
  }

  add(watcher: StepWatcher): void {
    this.#all = [...this.#all, watcher];
  }

  remove(watcher: StepWatcher): void {
    this.#all = this.#all.filter((one) => one !== watcher);
  }
}
