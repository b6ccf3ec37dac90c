/**
 * Decides who may send a request. Once access control is on, a request without a valid token gets a
 * 401, whatever else it contains, unless its route is public. The rules of the token then decide
 * between an answer and a 403.
 *
 * Neither answer depends on the store, and both have the same headers for every request.
 */
import type { IncomingMessage } from 'node:http';
import { type AccessControl, type Caller, NOBODY } from '../../api/access/access-control.ts';
import { notDone } from '../response/outcome.ts';
import type { Problem } from '../problem.ts';
import { forbidden, tooManyRequests, unauthorized } from './refusals.ts';
import { isAllowed, isPublic, type Place } from './route-rule.ts';

const BEARER = /^Bearer +([\x21-\x7e]+) *$/i;

type RequestHead = Pick<IncomingMessage, 'rawHeaders'>;

/**
 * The token of the request, or why it is refused; `undefined` while access control is off.
 * Without a `place`, the request has no known path and method.
 */
export function admitCaller(
  access: AccessControl,
  request: RequestHead,
  place: Place | undefined,
): Caller | Problem | undefined {
  if (!access.isOn) return undefined;
  const token = tokenOf(access, request);
  if (place !== undefined && isPublic(place.route.access)) return token ?? NOBODY;
  if (token === undefined) {
    const mayBeValid = !access.knowsTokens && bearerOf(request.rawHeaders) !== undefined;
    return mayBeValid ? notDone('notReady') : unauthorized();
  }
  const waitS = access.countRequest(token);
  if (waitS > 0) return tooManyRequests(token.ratePerSecond ?? 0, waitS);
  if (place === undefined) return token;
  return isAllowed(place.route.access, token.rules, place.target) ? token : forbidden();
}

/** The token that the request has, if it is valid. */
export function tokenOf(access: AccessControl, { rawHeaders }: RequestHead): Caller | undefined {
  const text = bearerOf(rawHeaders);
  return text === undefined ? undefined : access.tokenWith(text);
}

/** A request with two tokens could mean either of them, so it has none. */
function bearerOf(rawHeaders: readonly string[]): string | undefined {
  let found: string | undefined;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    if (rawHeaders[at]?.toLowerCase() !== 'authorization') continue;
    if (found !== undefined) return undefined;
    found = rawHeaders[at + 1] ?? '';
  }
  return found === undefined ? undefined : BEARER.exec(found)?.[1];
}
