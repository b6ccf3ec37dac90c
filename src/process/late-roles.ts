import type { ReplicaEvent } from '../replica/ports.ts';

/**
 * Defers reporting a role change until after the current event loop turn. That turn starts a log
 * write or sends messages that an election waits for, and the reporting code is cold and slow.
 * Other events are reported immediately, because the process may exit after them. Order is kept.
 */
export function withLateRoles(
  report: (event: ReplicaEvent) => void,
  defer: (run: () => void) => void,
): (event: ReplicaEvent) => void {
  const waiting: ReplicaEvent[] = [];
  const flush = (): void => {
    for (const event of waiting.splice(0)) report(event);
  };
  return (event) => {
    waiting.push(event);
    if (event.type === 'role') defer(flush);
    else flush();
  };
}
