/**
 * One person's use of the tab. When it ends, the shell mounts the view anew, which drops all state
 * of its components. A module that keeps what was read or typed clears it in `onSessionEnd`.
 */
import { signal } from '@preact/signals';

/** Is aborted and replaced when the session ends. */
export const session = signal(new AbortController());

const listeners: (() => void)[] = [];

export function onSessionEnd(listener: () => void): void {
  listeners.push(listener);
}

export function endSession(): void {
  session.peek().abort();
  for (const listener of listeners) listener();
  session.value = new AbortController();
}
