/**
 * What happened in a world, in order, for people and tools that study a failure. Recording is
 * optional. The hash of everything noted is always computed, so that two runs of one seed can be
 * compared (I26).
 */
import type { TracedEvent, TraceEvent } from './trace-event.ts';

export class Trace {
  readonly events: TracedEvent[] = [];
  readonly isRecording: boolean;
  readonly #nowMs: () => number;
  #low = 0x811c9dc5;
  #high = 0x01000193;
  #messages = 0;

  constructor(options: { readonly isRecording: boolean; readonly nowMs: () => number }) {
    this.isRecording = options.isRecording;
    this.#nowMs = options.nowMs;
  }

  /**
   * Check `isRecording` before building an event: building the strings costs more than running the
   * world.
   */
  record(event: TraceEvent): void {
    if (this.isRecording) this.events.push({ atMs: this.#nowMs(), event });
  }

  /** The number for the next message that is sent. */
  nextMessage(): number {
    this.#messages += 1;
    return this.#messages;
  }

  /** Adds a number to the hash, whether or not events are recorded. Cheap. */
  note(number: number): void {
    this.#low = Math.imul(this.#low ^ number, 0x01000193);
    this.#high = Math.imul(this.#high ^ (number / 4294967296) ^ this.#low, 0x85ebca6b);
  }

  /** 16 hexadecimal digits. */
  get hash(): string {
    return hexOf(this.#high) + hexOf(this.#low);
  }
}

function hexOf(part: number): string {
  return (part >>> 0).toString(16).padStart(8, '0');
}
