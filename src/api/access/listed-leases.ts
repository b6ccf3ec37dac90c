/**
 * Permission check for listing leases. As in etcd, a user must be allowed to read every key
 * attached to them. Tokens have a separate access rule for listing leases.
 */
import { mayReadKey, type Rules } from '../../kv/access/rules.ts';
import { heldRange, keyOfHeld } from '../../kv/leases/lease-records.ts';
import type { LeaseId } from '../../kv/lifetime.ts';
import type { Walk } from '../range-scan.ts';
import { naming, type Right } from './rights.ts';

interface HiddenKeySearch {
  readonly walk: Pick<Walk, 'end' | 'start' | 'take'>;
  /** Fails once the scan has found a leased key that the user may not read. */
  readonly right: Right;
}

/** A scan of the sorted `leases` for keys the caller may not read; `undefined` if unneeded. */
export function hiddenKeySearch(
  rules: Rules | undefined,
  leases: readonly LeaseId[],
): HiddenKeySearch | undefined {
  const [first, last] = [leases[0], leases.at(-1)];
  const isUser = rules !== undefined && rules.some((rule) => 'ownKeysOnly' in rule);
  if (!isUser || first === undefined || last === undefined) return undefined;
  let hasFound = false;
  const take: Walk['take'] = ({ entries, next }) => {
    hasFound = entries.some(({ key }) => !mayReadKey(rules, keyOfHeld(key)));
    return hasFound ? undefined : next;
  };
  const walk = { start: heldRange(first).start, end: heldRange(last).end, take };
  return {
    walk,
    right: naming(
      () => !hasFound,
      () => ({ allow: 'read', leases: true }),
    ),
  };
}
