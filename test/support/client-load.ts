/** Clients under load: half of them write new keys, the others share registers. */
import { onTestFinished } from 'vitest';

import { toError } from '../../src/runtime/errors.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import type { KvClient } from './client.ts';
import { History } from './history.ts';
import { RegisterWorkload } from './register-workload.ts';
import { type Acknowledged, WriteWorkload } from './write-workload.ts';

/** Ends the wait for a cluster that is stuck. It is not meant as a least throughput. */
const PROGRESS_LIMIT_MS = 60_000;

export class ClientLoad {
  readonly writes: WriteWorkload;
  readonly registers: RegisterWorkload;
  readonly history = new History();
  readonly #clients: Promise<void>[] = [];
  #over = false;
  #failure: unknown;

  /**
   * Starts at once, and ends with the test at the latest. A second load on the same cluster needs
   * another prefix.
   */
  constructor(clients: readonly KvClient[], prefix: string, count = 64) {
    this.writes = new WriteWorkload(clients, `w/${prefix}`);
    this.registers = new RegisterWorkload({
      clients,
      history: this.history,
      prefix: `r/${prefix}`,
    });
    const isOver = (): boolean => this.#over;
    const works = [
      ...Array.from({ length: count / 2 }, () => this.writes.run(isOver)),
      ...Array.from({ length: count / 2 }, () => this.registers.run(isOver)),
    ];
    for (const work of works) this.#clients.push(this.#watch(work));
    onTestFinished(() => this.#end());
  }

  /** Waits for this many more acknowledged writes and register operations. */
  async progress(more: number): Promise<void> {
    const writes = this.writes.acknowledged.length + more;
    const registers = this.registers.acknowledged + more;
    await this.#wait(`${more} more acknowledged operations of each kind`, () =>
      this.writes.acknowledged.length >= writes && this.registers.acknowledged >= registers
        ? true
        : undefined,
    );
  }

  /** The first acknowledged write that began after this time, by `performance.now()`. */
  firstWriteAfter(momentMs: number): Promise<Acknowledged> {
    return this.#wait('acknowledged write', () => this.writes.firstAfter(momentMs));
  }

  /** Resolves when the last operation has ended. */
  async stop(): Promise<void> {
    await this.#end();
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #end(): Promise<void> {
    this.#over = true;
    await Promise.all(this.#clients);
  }

  #wait<T>(what: string, ask: () => T | undefined): Promise<T> {
    return waitFor(
      () => (this.#failure === undefined ? ask() : Promise.reject(toError(this.#failure))),
      { what, limitMs: PROGRESS_LIMIT_MS },
    );
  }

  async #watch(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.#failure ??= error;
      this.#over = true;
    }
  }
}
