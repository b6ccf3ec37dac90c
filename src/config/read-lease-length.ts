/** Which lengths of a member's read lease fit the timing of a cluster. */
import { type Notice, notice } from '../notices/notice.ts';
import type { Config } from './settings-schema.ts';

export const DEFAULT_READ_LEASE_MS = 1000;
/** The shortest process pause that a replica can detect, given the wall clock's 1 ms resolution. */
export const MIN_STANDSTILL_MS = 2;

/** Why a member at this distance from the leader cannot have this lease; `undefined` if it can. */
export function readLeaseProblem(
  { heartbeatMs, leaderTimeoutMs, leaseDriftPerMille, requestMs }: Config['timing'],
  lengthMs: number,
  roundTripMs: number,
): Notice | undefined {
  const lease = `a read lease of ${lengthMs} ms`;
  const renewalMs = 3 * heartbeatMs + 2 * roundTripMs;
  const renewableMs = Math.ceil((renewalMs * 1000) / (1000 - 3 * leaseDriftPerMille));
  const watchableMs = Math.ceil((MIN_STANDSTILL_MS * 1000) / leaseDriftPerMille);
  if (lengthMs < watchableMs && renewableMs < watchableMs) {
    return notice(
      'read_lease_too_short',
      { lengthMs, minMs: watchableMs },
      `${lease} would end at pauses too short to detect: use at least ${watchableMs} ms, or ` +
        'raise timing.leaseDriftPerMille',
    );
  }
  if (lengthMs < renewableMs) {
    const trips = roundTripMs === 0 ? '' : ` and two round trips of ${roundTripMs} ms`;
    return notice(
      'read_lease_too_short',
      { lengthMs, minMs: renewableMs },
      `${lease} could end before it is renewed, which takes up to three heartbeats of ` +
        `${heartbeatMs} ms${trips}: use at least ${renewableMs} ms`,
    );
  }
  // If the holder leads when it fails, writes wait for an election and then for its lease.
  const maxMs = requestMs - 2 * leaderTimeoutMs;
  if (lengthMs <= maxMs) return undefined;
  const shorter = maxMs < Math.max(renewableMs, watchableMs) ? '' : `use at most ${maxMs} ms, or `;
  return notice(
    'read_lease_too_long',
    { lengthMs, maxMs },
    `with ${lease}, a failure of this member could stall all writes beyond their deadline of ` +
      `${requestMs} ms: ${shorter}raise timing.requestMs`,
  );
}
