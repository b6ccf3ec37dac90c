/** The output side of a watch stream, shared by all watches on that stream. */
import type { Share } from '../../api/admission/memory-budget.ts';
import type { CallOf } from '../handlers.ts';
import type { Outgoing } from '../protocol/messages.ts';
import type { Call } from '../call.ts';

/** Totals across all watch streams of the port. */
export interface WatchTotals {
  watches: number;
}

/** Maximum bytes of events that one stream buffers for a slow client. */
const HELD_BYTES = 4 * 1024 * 1024;
/** Maximum send tasks per event loop turn (a few ms). Thousands may queue up for a slow client. */
const STEPS_AT_ONCE = 128;

export class WatchOutput {
  readonly call: CallOf<'Watch'>;
  readonly queue: SendQueue<Outgoing<'WatchResponse'>>;
  /** The memory reservation for events that are buffered until the client reads. */
  readonly #held: Share;
  #revision = 1;

  constructor(call: CallOf<'Watch'>) {
    this.call = call;
    this.queue = new SendQueue(call);
    // The callback drops clients with unread output, which this reservation never tracks.
    this.#held = call.port.api.capacity.memory.open(this, () => {});
    call.onEnd(() => this.#held.close());
  }

  /** The revision in the stream's latest response header. It never decreases. */
  get revision(): number {
    return this.#revision;
  }

  /** The store's revision, kept from dropping to 0 while a snapshot replaces the state. */
  get currentRevision(): number {
    return Math.max(this.#revision, this.call.replica.revision);
  }

  /** Sends a watch response. Call it only from a task that the send queue is running. */
  send(revision: number, response: Omit<Outgoing<'WatchResponse'>, 'header'>): void {
    this.#revision = Math.max(this.#revision, revision);
    this.queue.send({ header: this.call.header(this.#revision), ...response });
  }

  /** Reserves memory to buffer watch events. Returns false if there is not enough. */
  reserve(bytes: number): boolean {
    const hasRoom =
      this.#held.keptBytes + bytes <= HELD_BYTES && this.call.port.api.capacity.memory.fits(bytes);
    if (hasRoom) this.release(-bytes);
    return hasRoom;
  }

  release(bytes: number): void {
    if (bytes !== 0) this.#held.keep(-bytes);
  }
}

/** A task in the send queue. Its messages are never interleaved with those of other tasks. */
type Step = () => void;

/** Runs a watch stream's send tasks one at a time, and pauses under backpressure. */
class SendQueue<Response> {
  readonly #call: Call<Response>;
  readonly #steps = new Set<{ readonly run: Step }>();
  #isFull = false;
  #onRoom: (() => void) | undefined;
  #holds = 0;
  #isRunning = false;

  constructor(call: Call<Response>) {
    this.#call = call;
    call.onDrain(() => {
      this.#isFull = false;
      const resume = this.#onRoom;
      this.#onRoom = undefined;
      resume?.();
      this.#run();
    });
    call.onEnd(() => this.#steps.clear());
  }

  /** Whether a new send task would wait for the client, the disk or a later event loop turn. */
  get isBlocked(): boolean {
    return this.#isFull || this.#holds > 0;
  }

  /** Queues a send task, and may run it synchronously. */
  add(run: Step): void {
    if (this.#call.isOver) return;
    this.#steps.add({ run });
    this.#run();
  }

  /** Sends a message. Call it only from a task that the send queue is running. */
  send(response: Response): void {
    if (!this.#call.send(response)) this.#isFull = true;
  }

  /** Calls `resume` once backpressure clears. The caller must have paused the queue with `hold`. */
  whenRoom(resume: () => void): void {
    if (this.#isFull) this.#onRoom = resume;
    else resume();
  }

  /** Keeps the send queue from starting its next task until the returned function is called. */
  hold(): () => void {
    this.#holds += 1;
    return () => {
      this.#holds -= 1;
      this.#run();
    };
  }

  #run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    let count = 0;
    for (const step of this.#steps) {
      if (this.isBlocked) break;
      if (count === STEPS_AT_ONCE) {
        this.#call.port.api.capacity.turns.sendLater(this.hold());
        break;
      }
      count += 1;
      this.#steps.delete(step);
      step.run();
    }
    this.#isRunning = false;
  }
}
