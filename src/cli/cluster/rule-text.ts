/** Parses an access rule as it is written for `--read` and `--write`, and in the chart's values. */
import type { Rule } from '../../client/routes/auth.ts';
import { UsageError } from '../../process/exit-status.ts';

const WITH_PREFIX = /^(keys|locks)(?::(.*))?$/s;
const WHOLE = /^(leases|cluster|access)$/;

export function ruleOf(allow: 'read' | 'write', what: string): Rule {
  const [, kind, prefix] = WITH_PREFIX.exec(what) ?? [];
  // An unset variable must not grant everything.
  if (prefix === '')
    throw new UsageError(`the prefix after "${what}" is empty`, `for all ${kind}, write:  ${kind}`);
  if (kind !== undefined) return { allow, [kind]: prefix ?? '' };
  if (what === 'leases:own') return { allow, ownLeases: true };
  if (WHOLE.test(what)) return { allow, [what]: true };
  throw new UsageError(
    `--${allow}: "${what}" must be keys:PREFIX, locks:PREFIX, leases:own, leases, cluster or access`,
  );
}
