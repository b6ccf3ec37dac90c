/**
 * Records what the clients of one workload saw, in the order in which it happened and in the format
 * of the checkers. Each event is written to the folder of the run at once. All workloads of a run
 * share one clock and one numbering of processes.
 */
import { createWriteStream, type WriteStream } from 'node:fs';
import { formatEvent, type HistoryEvent } from '../checkers/history.ts';

export interface Call {
  readonly process: number;
  readonly f: string;
  readonly key: string;
  readonly value: unknown;
  /** The id of the replica that gets the first request. */
  readonly replica?: number;
  /** `grpc` or `json` if the call goes through the etcd port. */
  readonly via?: string;
}

export type Ending =
  /** The call took effect. `value` is the result; by default the value of the call. */
  | { readonly type: 'ok'; readonly value?: unknown }
  /**
   * The call had no effect, and never will have one. Without `error`: its condition did not hold.
   */
  | { readonly type: 'fail'; readonly error?: string }
  | { readonly type: 'info'; readonly error: string };

const COUNTED = { ok: 'ok', fail: 'failed', info: 'unknown' } as const;

/** The clock of a whole run. */
export class RunClock {
  readonly #nowMs: () => number;
  readonly #startedMs: number;
  #processes = 0;

  /** Monotonic. */
  constructor(nowMs = () => performance.now()) {
    this.#nowMs = nowMs;
    this.#startedMs = nowMs();
  }

  /** Whole µs since the start of the run. */
  nowUs(): number {
    return Math.round((this.#nowMs() - this.#startedMs) * 1000);
  }

  newProcess(): number {
    return this.#processes++;
  }
}

export class Recorder {
  readonly events: HistoryEvent[] = [];
  /** How many calls have ended, by outcome. */
  readonly counts = { ok: 0, failed: 0, unknown: 0 };
  readonly #clock: RunClock;
  readonly #file: WriteStream;

  constructor(clock: RunClock, path: string) {
    this.#clock = clock;
    this.#file = createWriteStream(path);
  }

  newProcess(): number {
    return this.#clock.newProcess();
  }

  /** In the unit of an event's `time`. */
  nowUs(): number {
    return this.#clock.nowUs();
  }

  /** Call it before any byte can be sent. Returns a function that records the end of the call. */
  invoke(call: Call): (ending: Ending) => void {
    this.#add({ ...call, type: 'invoke', time: this.#clock.nowUs() });
    return (ending) => {
      const value = ending.type === 'ok' && 'value' in ending ? ending.value : call.value;
      const error = ending.type === 'ok' ? undefined : ending.error;
      const event = { ...call, type: ending.type, value, time: this.#clock.nowUs() };
      this.#add(error === undefined ? event : { ...event, error });
      this.counts[COUNTED[ending.type]] += 1;
    };
  }

  /** Resolves when all events are in the file. */
  close(): Promise<void> {
    return new Promise((resolve) => this.#file.end(resolve));
  }

  #add(event: HistoryEvent): void {
    this.events.push(event);
    this.#file.write(`${formatEvent(event)}\n`);
  }
}
