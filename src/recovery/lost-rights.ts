/**
 * Keeps a lost slot from widening a right. It may have revoked any, so a recovery treats it as a
 * restore treats a gap in an archive.
 */
import type { Flaw } from '../kv/soundness/repair-draft.ts';
import { guardedMarkOf } from '../storage/directory/directory-marks.ts';
import type { Engine } from '../storage/engine/engine.ts';
import { hasSwitch, withdrawLaterRights } from './later-rights.ts';
import { commandOf, type Plan } from './plan.ts';
import type { SurvivorsRead } from './survivors.ts';

const DROPPED =
  'left out all tokens, users and roles. Add them again with the admin token. To get them back, ' +
  'even those revoked from that slot on, recover again with --old-rights';
const KEPT =
  'as --old-rights asks, whatever was revoked in a slot that is not recovered is valid again. ' +
  'Before clients connect, check "synod access" and "etcdctl user list"';

/** Call it on a sound state, after the log is replayed, whose writes need these rights. */
export function withdrawLostRights(
  engine: Engine,
  { survivors }: SurvivorsRead,
  { firstLost, oldRights, verdicts }: Plan,
): readonly Flaw[] {
  if (firstLost === undefined) return [];
  const doubt = `slot ${firstLost} is lost`;
  if (oldRights) return [{ problem: doubt, remedy: KEPT }];
  const turnsOn =
    survivors.some(({ directory }) => guardedMarkOf(directory.root) === true) ||
    verdicts.some(
      ({ from, taken }) => from > firstLost && taken && hasSwitch(commandOf(taken, survivors)),
    );
  const flaws = withdrawLaterRights(engine, { doubt, turnsOn }, Date.now());
  return flaws.length === 0
    ? []
    : [...flaws, { problem: `${doubt}, and may have revoked any right`, remedy: DROPPED }];
}
