/** The current watchers of the core's steps. Usually there are none, so steps have no overhead. */
import type { StepWatcher } from '../ports.ts';

export class StepWatchers {
  #all: readonly StepWatcher[];

  constructor(first?: StepWatcher) {
    this.#all = first === undefined ? [] : [first];
  }

  /** The current watchers. Copy-on-write, so one removed mid-step still sees that step finish. */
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
