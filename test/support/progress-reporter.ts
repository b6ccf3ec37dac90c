/** A vitest reporter that prints one line for each tenth of the test files. */
import type { Reporter } from 'vitest/node';

export default class ProgressReporter implements Reporter {
  #total = 0;
  #done = 0;

  onTestRunStart(files: readonly unknown[]): void {
    this.#total = files.length;
  }

  onTestModuleEnd(): void {
    this.#done += 1;
    if (this.#done % Math.ceil(this.#total / 10) !== 0) return;
    console.log(`${this.#done} of ${this.#total} test files, ${Math.round(process.uptime())} s`);
  }
}
