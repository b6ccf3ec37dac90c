/** etcd's Lock service. Its locks are ordinary keys (queue-keys.ts), not those of `/v1/locks`. */
import { Failure } from '../failures.ts';
import type { CallOf, Handlers } from '../handlers.ts';
import { bytesOf, checkedKeyOf } from '../keys.ts';
import type { RequestOf } from '../protocol/methods.ts';
import { contend } from './contender.ts';

export function lockService(): Handlers {
  return { Lock: lock, Unlock: unlock };
}

function lock(request: RequestOf<'Lock'>, call: CallOf<'Lock'>): void {
  contend(call, request, ({ key, revision }) => {
    call.respond({ header: call.header(revision), key: bytesOf(key) });
  });
}

function unlock(request: RequestOf<'Unlock'>, call: CallOf<'Unlock'>): void {
  const key = checkedKeyOf(request.key);
  if (key instanceof Failure) return call.fail(key);
  call.write({ type: 'delete', key, prev: false }, ({ revision }) => {
    call.respond({ header: call.header(revision) });
  });
}
