/**
 * Authentication in etcd's Auth service. A native Synod token also works as a login, with its
 * secret or a JWT as the password. `Authenticate` returns a token valid on every member
 * (passwords.ts).
 */
import { expiryNotice } from '../../api/access/known-token.ts';
import { anyRules, type Caller } from '../../api/caller.ts';
import { mayWriteAccess } from '../../kv/access/rules.ts';
import { ROOT } from '../../kv/access/users.ts';
import { keyFromText } from '../../kv/key.ts';
import { denied, FAILURES, ofServer } from '../failures.ts';
import type { CallOf, Handlers } from '../handlers.ts';
import type { RequestOf } from '../protocol/methods.ts';
import { Passwords } from './passwords.ts';
import { changeAccess, needsManager, userService } from './user-service.ts';

export function authService(): Handlers {
  const passwords = new Passwords();
  return {
    ...userService(passwords),
    AuthStatus(_request, call) {
      const { access } = call.port.api;
      call.caller.catchUp(() =>
        call.respond({ header: headerFor(call), enabled: access.isOn, authRevision: 1 }),
      );
    },
    // Catch up with the leader first, in case the user was only just created.
    Authenticate: (request, call) =>
      call.read({ consistency: 'linearizable' }, anyRules, () => {
        const byJwt = call.caller.withJwt(request.password);
        const serve = (): void => authenticate(request, call, { passwords, byJwt });
        if (byJwt?.isUnchecked === true) byJwt.catchUp(serve);
        else serve();
      }),
    AuthEnable(_request, call) {
      // Without an admin token, only the root user can manage the cluster once auth is enabled.
      if (call.port.api.access.hasAdmin) changeAccess(call, { type: 'accessSwitch', isOn: true });
      else changeAccess(call, { type: 'usersChange', change: { type: 'enable' } });
    },
    AuthDisable(_request, call) {
      const { whyNotOff } = call.port.api.access;
      if (whyNotOff === undefined) changeAccess(call, { type: 'accessSwitch', isOn: false });
      else call.fail(ofServer('failedPrecondition', whyNotOff.text));
    },
  };
}

/**
 * Exchanges a user name and password for a token. While access control is off, tokens are issued
 * only to callers who need one to manage access.
 */
function authenticate(
  { name, password: secret }: RequestOf<'Authenticate'>,
  call: CallOf<'Authenticate'>,
  { byJwt, passwords }: { readonly byJwt: Caller | undefined; readonly passwords: Passwords },
): void {
  const { access } = call.port.api;
  const { isOn } = access;
  const known = byJwt === undefined ? access.tokenWith(secret) : byJwt.sentToken;
  const grant = (token: string | undefined): void => {
    if (isOn) call.caller.countAs(token === secret ? known : access.tokenWith(token));
    if (token !== undefined) return call.respond({ header: call.header(), token });
    if (!isOn) return call.fail(FAILURES.authNotEnabled);
    if (byJwt !== undefined) return refuseJwt(call, byJwt);
    call.caller.recordRefusal([], FAILURES.authFailed.httpStatus);
    const expired = access.expiredToken(secret);
    if (expired?.name !== name) return call.fail(FAILURES.authFailed);
    call.caller.countAs(expired);
    access.expiring.noteRefusal(expired);
    call.fail(ofServer('invalidArgument', `authentication failed, ${expiryNotice(expired).text}`));
  };
  if (!isOn && !needsManager(call)) return grant(undefined);
  // The client goes on with the JWT itself, so its session ends when the JWT does.
  if (known?.name === name) return grant(isOn || mayWriteAccess(known.rules) ? secret : undefined);
  const user = call.replica.access().users.get(keyFromText(name) ?? '');
  if (user?.password === undefined || !(isOn || user.roles.includes(ROOT))) return grant(undefined);
  passwords.check(call, secret, user.password, grant);
}

function refuseJwt(call: CallOf<'Authenticate'>, login: Caller): void {
  const { denial } = login;
  let failure = denial.type === 'jwtUnchecked' ? denied(denial) : FAILURES.authFailed;
  if (denial.type === 'expiredToken')
    failure = ofServer('invalidArgument', `authentication failed, ${denial.why.text}`);
  login.recordRefusal([], failure.httpStatus);
  call.fail(failure);
}

/** Builds a response header, hiding the store's revision from unauthenticated callers. */
function headerFor(call: CallOf<'AuthStatus'>) {
  const isStranger = call.port.api.access.isOn && call.caller.token === undefined;
  return isStranger ? { ...call.header(), revision: 0 } : call.header();
}
