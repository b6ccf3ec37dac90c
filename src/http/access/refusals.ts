/** Error responses for requests that access control denies. They reveal no stored data. */
import { missingRight, type Right } from '../../api/access/rights.ts';
import type { Caller, Denial } from '../../api/caller.ts';
import type { ReplicaApi } from '../../host/api.ts';
import { notice } from '../../notices/notice.ts';
import { unreachable } from '../../runtime/assert.ts';
import { Problem, problemOf } from '../problem.ts';
import { notDone } from '../response/outcome.ts';

export function denied(denial: Denial): Problem {
  switch (denial.type) {
    case 'noToken':
    case 'invalidToken':
      return unauthorized();
    case 'expiredToken':
    case 'closed':
      return problemOf('unauthorized', denial.why, { headers: ['WWW-Authenticate', 'Bearer'] });
    case 'badCertificate':
    case 'unknownName':
      return unauthorized(`${denial.why}. Without a valid one, a token is required`);
    case 'tokensUnknown':
      return notDone('notReady');
    case 'jwtUnchecked':
      return new Problem('overloaded', 'this replica cannot check the JWT yet: try again later');
    case 'overRate':
      return tooManyRequests(denial);
    case 'forbidden':
      return problemOf('forbidden', denial.why);
    default:
      return unreachable(denial);
  }
}

/**
 * The 503 in place of a 401 at a replica that may have missed the token, so that the client tries
 * another. Like `/readyz`, it tells a stranger that the replica is not ready, and not why.
 */
export function uncheckedToken(
  caller: Caller,
  replica: Pick<ReplicaApi, 'status'>,
): Problem | undefined {
  if (!caller.mayHaveNewToken || replica.status().ready) return undefined;
  const { type } = caller.denial;
  if (type !== 'invalidToken' && type !== 'unknownName') return undefined;
  return problemOf('not_ready', notice('token_unchecked'));
}

/** The error for a failed permission check in a handler: 403 with a token, 401 without. */
export function lacksRight({ denial, rules = [], token }: Caller, right: Right): Problem {
  const { type } = denial;
  if (type === 'expiredToken' || type === 'jwtUnchecked' || type === 'closed')
    return denied(denial);
  return token === undefined ? unauthorized() : problemOf('forbidden', missingRight(right, rules));
}

export function unauthorized(why = 'a valid token is required'): Problem {
  const detail = `${why}: send it as \`Authorization: Bearer TOKEN\``;
  return new Problem('unauthorized', detail, { headers: ['WWW-Authenticate', 'Bearer'] });
}

function tooManyRequests({ limit, max, waitS }: Extract<Denial, { type: 'overRate' }>): Problem {
  const allowed = limit === 'ratePerSecond' ? `send ${max} requests` : `write ${max} bytes`;
  const detail = `this token may ${allowed} a second: try again in ${waitS} s`;
  return new Problem('too_many_requests', detail, { headers: ['Retry-After', `${waitS}`] });
}

/** Whether the request was refused because of its token. */
export function isRefusedAccess({ code }: Problem): boolean {
  return code === 'unauthorized' || code === 'forbidden' || code === 'too_many_requests';
}
