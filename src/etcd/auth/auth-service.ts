/**
 * etcd's Auth service. A user is a token of Synod, and the password is its secret. `Authenticate` gives
 * that secret back as etcd's token, so it works on every member and for as long as Synod's token does.
 */
import { anyRules } from '../api/caller.ts';
import { FAILURES } from './failures.ts';
import type { CallOf, Handlers } from './handlers.ts';
import type { RequestOf } from './protocol/methods.ts';

export const AUTH_SERVICE: Handlers = {
  AuthStatus(_request, call) {
    call.respond({ header: headerFor(call), enabled: call.port.api.access.isOn, authRevision: 1 });
  },
  // This replica may not have applied yet that the token was created.
  Authenticate: (request, call) =>
    call.read({ consistency: 'linearizable' }, anyRules, () => authenticate(request, call)),
};

function authenticate(
  { name, password }: RequestOf<'Authenticate'>,
  call: CallOf<'Authenticate'>,
): void {
  const { access } = call.port.api;
  if (!access.isOn) return call.fail(FAILURES.authNotEnabled);
  if (access.tokenWith(password)?.name === name)
    return call.respond({ header: call.header(), token: password });
  call.caller.recordRefusal([], FAILURES.authFailed.httpStatus);
  call.fail(FAILURES.authFailed);
}

/** A caller without a token learns nothing about the store. */
function headerFor(call: CallOf<'AuthStatus'>) {
  const isStranger = call.port.api.access.isOn && call.caller.token === undefined;
  return isStranger ? { ...call.header(), revision: 0 } : call.header();
}
