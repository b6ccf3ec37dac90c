/** Decides when a stream may send: one step after the other, and only while the client reads. */
import type { Call } from '../call.ts';

/** A step may send several messages. Nothing comes between them. */
type Step = () => void;

export class SendQueue<Response> {
  readonly #call: Call<Response>;
  readonly #steps = new Set<{ readonly run: Step }>();
  #isFull = false;
  #holds = 0;
  #isRunning = false;

  constructor(call: Call<Response>) {
    this.#call = call;
    call.onDrain(() => {
      this.#isFull = false;
      this.#run();
    });
    call.onEnd(() => this.#steps.clear());
  }

  /** Whether a step that is added now must wait for the client or for the disk. */
  get isBlocked(): boolean {
    return this.#isFull || this.#holds > 0;
  }

  /** May run the step before it returns. */
  add(run: Step): void {
    if (this.#call.isOver) return;
    this.#steps.add({ run });
    this.#run();
  }

  /** Only for the step that is running. */
  send(response: Response): void {
    if (!this.#call.send(response)) this.#isFull = true;
  }

  /** Makes the running step last until the returned function is called. */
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
    for (const step of this.#steps) {
      if (this.isBlocked) break;
      this.#steps.delete(step);
      step.run();
    }
    this.#isRunning = false;
  }
}
