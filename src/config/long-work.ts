/** Tells the process that a turn of the event loop goes on with work that takes many of them. */

let listener: (() => void) | undefined;

export function onLongWork(listen: () => void): void {
  listener = listen;
}

/** Call it between two steps of the work. The listener may take as long as a step. */
export function noteLongWork(): void {
  listener?.();
}
