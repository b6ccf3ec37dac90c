/** Records the history of registers in the format of the linearizability checker. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { formatEvent, type HistoryEvent } from '../harness/checkers/history.ts';
import { checkHistory, type Verdict } from '../harness/checkers/linearizability/check.ts';
import { registerModel } from '../harness/checkers/linearizability/register.ts';

export type RegisterOperation =
  | { readonly f: 'read'; readonly value: null }
  | { readonly f: 'write'; readonly value: number }
  | { readonly f: 'cas'; readonly value: readonly [from: number, to: number] };

export type Ending =
  | { readonly type: 'ok'; readonly value: HistoryEvent['value'] }
  /** For a `cas` without `error`: the register had another value. */
  | { readonly type: 'fail'; readonly error?: string }
  | { readonly type: 'info' };

const US_PER_MS = 1_000;

export class History {
  readonly #events: HistoryEvent[] = [];
  readonly #started = performance.now();
  #processes = 0;

  newProcess(): number {
    return this.#processes++;
  }

  /** Returns a function that records the end of the call. */
  invoke(process: number, key: string, operation: RegisterOperation): (ending: Ending) => void {
    const call = { process, key, ...operation };
    this.#events.push({ ...call, type: 'invoke', time: this.#time() });
    return (ending) => this.#events.push({ ...call, ...ending, time: this.#time() });
  }

  /** If the verdict is not `linearizable`, its findings name the file with the history. */
  check(name: string): Verdict {
    const verdict = checkHistory(this.#events, registerModel);
    if (verdict.type === 'linearizable') return verdict;
    const file = this.#write(name);
    return { ...verdict, findings: [...verdict.findings, `the history: ${file}`] };
  }

  #write(name: string): string {
    const directory = resolve('runs', 'histories');
    mkdirSync(directory, { recursive: true });
    const file = join(directory, `${name.replaceAll(/[^a-z0-9]+/gi, '-')}-${Date.now()}.jsonl`);
    writeFileSync(file, this.#events.map((event) => `${formatEvent(event)}\n`).join(''));
    return file;
  }

  #time(): number {
    return Math.round((performance.now() - this.#started) * US_PER_MS);
  }
}
