/** How far long work has come: on a terminal in one line that changes, elsewhere now and then. */
const TERMINAL_EVERY_MS = 200;
const ELSEWHERE_EVERY_MS = 10_000;

export class StatusLine {
  readonly #startedMs = performance.now();
  readonly #timer: NodeJS.Timeout;

  /** Asks `describe` regularly, until `end`. */
  constructor(describe: (seconds: number) => string) {
    const { isTTY } = process.stderr;
    const show = (): void => {
      this.clear();
      process.stderr.write(`${describe(this.seconds)}${isTTY ? '' : '\n'}`);
    };
    this.#timer = setInterval(show, isTTY ? TERMINAL_EVERY_MS : ELSEWHERE_EVERY_MS).unref();
  }

  get seconds(): number {
    return (performance.now() - this.#startedMs) / 1_000;
  }

  /** Call before printing anything else. */
  clear(): void {
    if (process.stderr.isTTY) process.stderr.write('\r\x1b[K');
  }

  /** Prints a line that stays. */
  note(line: string): void {
    this.clear();
    process.stderr.write(`${line}\n`);
  }

  end(): void {
    clearInterval(this.#timer);
    this.clear();
  }
}
