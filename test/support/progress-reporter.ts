/**
 * A vitest reporter that prints one line for each tenth of the test files, and names a failure at
 * once. It then writes the results, the time of each file, and why tests were skipped to
 * `--outputFile`. A test gives its reason to `skip`, and a file logs it as `SKIPPED: reason`.
 */
import { writeFileSync } from 'node:fs';
import type { Reporter, TestCase, TestModule, Vitest } from 'vitest/node';

const CAUSE_CHARACTERS = 1_000;

export default class ProgressReporter implements Reporter {
  #file = '';
  #total = 0;
  #done = 0;
  readonly #reasons = new Set<string>();

  onInit({ config: { outputFile } }: Vitest): void {
    if (typeof outputFile !== 'string') throw new Error('this reporter needs --outputFile');
    this.#file = outputFile;
  }

  onTestRunStart(files: readonly unknown[]): void {
    this.#total = files.length;
  }

  onUserConsoleLog({ content }: { readonly content: string }): void {
    for (const [reason] of content.matchAll(/(?<=^SKIPPED: ).+/gm)) this.#reasons.add(reason);
  }

  onTestCaseResult(test: TestCase): void {
    const result = test.result();
    if (result.state === 'skipped' && result.note !== undefined) this.#reasons.add(result.note);
    if (result.state !== 'failed') return;
    const cause = result.errors[0]?.message.slice(0, CAUSE_CHARACTERS) ?? '';
    console.log(`FAIL ${test.module.relativeModuleId} > ${test.fullName}\n  ${cause}`);
  }

  onTestModuleEnd(): void {
    this.#done += 1;
    if (this.#done % Math.ceil(this.#total / 10) !== 0) return;
    console.log(`${this.#done} of ${this.#total} test files, ${Math.round(process.uptime())} s`);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const tests = modules.flatMap(({ children, relativeModuleId }) =>
      Array.from(children.allTests(), (test) => ({
        title: `${relativeModuleId} > ${test.fullName}`,
        status: test.result().state,
        ms: test.diagnostic()?.duration ?? 0,
      })),
    );
    const times = modules.map((module) => {
      const { collectDuration, duration } = module.diagnostic();
      return { name: module.relativeModuleId, ms: collectDuration + duration };
    });
    writeFileSync(this.#file, JSON.stringify({ reasons: [...this.#reasons], tests, times }));
  }
}
