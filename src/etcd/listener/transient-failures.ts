/**
 * Maps transient failures to errors that clients retry. etcd's Go client reopens a watch only after
 * `Unavailable` or `Internal`, and never after the message "no leader" (watch.go).
 */
import type { CallHead } from '../call.ts';
import { denied, type Failure, FAILURES } from '../failures.ts';
import type { PortContext } from '../port-context.ts';
import type { MethodName } from '../protocol/methods.ts';

/** Streams that clients reopen, and `Authenticate`, which they call before opening one. */
const REOPENED: ReadonlySet<MethodName> = new Set([
  'Watch',
  'LeaseKeepAlive',
  'Observe',
  'Authenticate',
]);

/** Maps a failure to the one that the client sees, so that transient ones are retried. */
export function toldFailure(port: PortContext, head: CallHead, failure: Failure): Failure {
  const denial = failure === FAILURES.invalidToken ? head.caller.denial : undefined;
  if (denial?.type === 'expiredToken' || denial?.type === 'jwtUnchecked') return denied(denial);
  if (!REOPENED.has(head.method)) return failure;
  if (failure === FAILURES.tooManyRequests) return FAILURES.busy;
  if (failure === FAILURES.invalidToken) {
    // A client that has a password will authenticate when it reopens the stream.
    if (!head.caller.hasSentSecret && head.caller.token === undefined) return FAILURES.authEnabled;
    return head.caller.sentToken === undefined ? failure : FAILURES.rulesChanged;
  }
  const endsAtNoLeader = head.method === 'Watch' || head.method === 'LeaseKeepAlive';
  if (failure !== FAILURES.noLeader || !endsAtNoLeader) return failure;
  // During startup, "no leader" would make clients abandon their watches, so return a retryable
  // error. etcd avoids this by listening only once it has joined its cluster.
  if (!port.hasSeenLeader || port.replica.briefStatus() === undefined) return FAILURES.starting;
  return head.needsLeader && port.isLongLeaderless() ? failure : FAILURES.timedOut;
}
