/** Runs named checks, prints a line for each, and counts them. */

export class Checks {
  readonly #say: (line: string) => void;
  #passed = 0;
  #failed = 0;
  readonly #skipped: string[] = [];

  constructor(say: (line: string) => void) {
    this.#say = say;
  }

  get hasFailed(): boolean {
    return this.#failed > 0;
  }

  /** `check` throws if it fails, and may return what it saw. Resolves with whether it passed. */
  async run(name: string, check: () => Promise<string | void>): Promise<boolean> {
    try {
      const seen = await check();
      this.#passed += 1;
      this.#say(`ok       ${name}${typeof seen === 'string' ? `: ${seen}` : ''}`);
      return true;
    } catch (error) {
      this.fail(name, error);
      return false;
    }
  }

  /** For checks that build on each other: those after a failure are skipped. */
  async runInOrder(steps: Readonly<Record<string, () => Promise<string | void>>>): Promise<void> {
    let isSound = true;
    for (const [name, check] of Object.entries(steps)) {
      if (isSound) isSound = await this.run(name, check);
      else this.skip(name, 'an earlier step failed');
    }
  }

  fail(name: string, error: unknown): void {
    this.#failed += 1;
    this.#say(`FAILED   ${name}`);
    for (let reason = error; reason instanceof Error; reason = reason.cause) {
      this.note(reason.message);
    }
  }

  skip(name: string, why: string): void {
    this.#skipped.push(name);
    this.#say(`SKIPPED  ${name}: ${why}`);
  }

  note(text: string): void {
    this.#say(text.replaceAll(/^/gm, '         '));
  }

  summary(): string {
    const names = this.#skipped.length === 0 ? '' : ` (${this.#skipped.join('; ')})`;
    return `${this.#passed} passed, ${this.#failed} failed, ${this.#skipped.length} skipped${names}`;
  }
}
