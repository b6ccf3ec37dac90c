/**
 * Reads that may be old, for the model `staleness`:
 *
 *   read    {"session":"2/17"}, with "minRevision":N and "maxStalenessMs":N if they were asked for
 *           -> {"revision":9,"value":"x"}, the revision that the answer claims; null: the key was absent
 *
 * A session is any text. Its reads never go back, so let it be one connection to one replica.
 */
import type { Attempt } from '../attempt.ts';
import { isRecord, isWhole } from '../json.ts';
import { refuseAnswer, refuseCall } from '../report.ts';

export interface StaleRead {
  readonly attempt: Attempt;
  readonly session: string;
  readonly leastRevision: number;
  /** `undefined` if any age is allowed. */
  readonly maxStalenessMs: number | undefined;
  /** The revision that the answer claims. */
  readonly revision: number;
  /** `null` if the key was absent. */
  readonly value: string | null;
  /** The revision of the value, if the answer included it. */
  readonly keyRevision: number | undefined;
}

/** Returns nothing for a read without an answer. Throws if the call or its answer is not a read. */
export function readOf(attempt: Attempt): readonly StaleRead[] {
  const { value: asked, ending } = attempt;
  if (attempt.f !== 'read' || !isRecord(asked)) return refuseCall('a store', attempt);
  const { session, minRevision = 0, maxStalenessMs } = asked;
  const isBound = maxStalenessMs === undefined || isWhole(maxStalenessMs);
  if (typeof session !== 'string' || !isWhole(minRevision) || !isBound) {
    return refuseCall('a store', attempt);
  }
  if (ending?.type !== 'ok') return [];
  if (!isRecord(ending.value)) return refuseAnswer(attempt);
  const { revision, value = null, keyRevision } = ending.value;
  if (!isWhole(revision) || (value !== null && typeof value !== 'string')) {
    return refuseAnswer(attempt);
  }
  if (keyRevision !== undefined && !isWhole(keyRevision)) return refuseAnswer(attempt);
  const bounds = { leastRevision: minRevision, maxStalenessMs };
  return [{ attempt, session, ...bounds, revision, value, keyRevision }];
}
