import type { ReplicaEvent } from '../replica/ports.ts';

/**
 * Reports a change of role only after the turn that made it. That turn starts a write of the log or
 * sends the messages that an election waits for, and the code that reports runs too seldom to be
 * fast. Other events are reported at once, because the process may end after them. All keep their
 * order.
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
