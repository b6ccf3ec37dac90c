/**
 * What an error of the etcd port says about a request. Only errors that etcd gives before it
 * proposes a request count as `fail`. So `request timed out` and `server stopped` are unknown.
 */
import { Malformed, NotSent, StatusError } from '../../etcd-wire/wire.ts';
import { type Outcome, WrongResponse } from '../client.ts';

export type Failure = Exclude<Outcome, { type: 'ok' }>;

const CANCELLED = 1;
const DEADLINE_EXCEEDED = 4;
const NOT_FOUND = 5;
const RESOURCE_EXHAUSTED = 8;
const OUT_OF_RANGE = 11;
const UNAVAILABLE = 14;

const NOT_PROPOSED: ReadonlySet<string> = new Set([
  `${UNAVAILABLE} etcdserver: no leader`,
  `${RESOURCE_EXHAUSTED} etcdserver: too many requests`,
  `${RESOURCE_EXHAUSTED} etcdserver: mvcc: database space exceeded`,
]);
/** With the codes that `/v1` has for them. */
const REFUSALS: ReadonlyMap<string, string> = new Map([
  [`${NOT_FOUND} etcdserver: requested lease not found`, 'lease_not_found'],
  [`${OUT_OF_RANGE} etcdserver: mvcc: required revision has been compacted`, 'compacted'],
]);
const UNKNOWN: ReadonlySet<number> = new Set([CANCELLED, DEADLINE_EXCEEDED, UNAVAILABLE]);
/** etcd's lock service gives the end of a call no code of its own. */
const CALL_ENDED = /^2 context (deadline exceeded|canceled)$/;
/** The lock service says so if the lease ends while its client waits. */
const WAITER_GONE = /session is expired|lost watcher waiting for delete/;

/** Throws `WrongResponse` for an error that no fault explains. */
export function failureOf(error: unknown): Failure {
  if (error instanceof WrongResponse) throw error;
  if (error instanceof Malformed) throw new WrongResponse(error.message, { cause: error });
  if (error instanceof NotSent) return { type: 'fail', why: String(error) };
  if (!(error instanceof StatusError)) return { type: 'unknown', why: String(error) };
  const why = `${error.code} ${error.message}`;
  const code = REFUSALS.get(why);
  if (code !== undefined) return refusal(code);
  if (WAITER_GONE.test(why)) return refusal('lease_not_found');
  if (NOT_PROPOSED.has(why)) return { type: 'fail', why };
  if (UNKNOWN.has(error.code) || CALL_ENDED.test(why)) return { type: 'unknown', why };
  throw new WrongResponse(`the etcd port answered with the error ${why}`);
}

/** The state of the store did not allow the request. Workloads go by the code, not the status. */
export function refusal(code: string): Failure {
  return { type: 'refused', code, status: 409, headers: {}, body: code };
}
