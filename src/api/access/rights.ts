/** The permission checks of requests, and the right that a refusal names. */
import { mayDo, missingRule } from '../../kv/access/access-check.ts';
import { leasesIn } from '../../kv/access/foreign-leases.ts';
import { mayReadRange, type Rule, type Rules } from '../../kv/access/rules.ts';
import { keyAfter, type KeyRange, prefixEnd } from '../../kv/key-range.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import { auditedName } from '../../monitoring/audited-names.ts';

/** A permission check that a request must pass, such as `mayReadLeases`. */
export interface Right {
  (rules: Rules): boolean;
  /** The rule that a refusal names. By default, it is the first of `PLAIN_RULES` that passes. */
  missing?: (rules: Rules) => Rule | undefined;
}

export const WRITE_KEYS: Rule = { allow: 'write', keys: '' };

/** The rules without a prefix. Of each kind, the weaker one comes first. */
const PLAIN_RULES: Rules = [
  { allow: 'read', keys: '' },
  WRITE_KEYS,
  { allow: 'read', locks: '' },
  { allow: 'write', locks: '' },
  { allow: 'read', leases: true },
  { allow: 'write', ownLeases: true },
  { allow: 'read', cluster: true },
  { allow: 'write', cluster: true },
  { allow: 'read', access: true },
  { allow: 'write', access: true },
];

/** Gives a check the rule that its refusal names. `check` must not be shared, as it is modified. */
export function naming(check: Right, missing: (rules: Rules) => Rule | undefined): Right {
  check.missing = missing;
  return check;
}

export function mayReadAll(range: KeyRange): Right {
  return naming(
    (rules) => mayReadRange(rules, range) === 'all',
    () => ({ allow: 'read', range }),
  );
}

/** The right to propose this command. It is checked again when the command is applied. */
export function mayPropose(command: Parameters<typeof mayDo>[1]): Right {
  return naming(
    // A command without keys, such as deleting an empty range, violates no access rule. Still deny
    // it to a token without rules, which must not be able to consume log slots.
    (rules) => rules.length > 0 && mayDo(rules, command),
    // If the rules suffice, the command was refused when it was applied: for a foreign lease, or by
    // rules that have changed again since.
    (rules) =>
      missingRule(rules, command) ??
      (leasesIn(command.operation).length > 0
        ? { allow: 'write', leases: true }
        : missingRule([], command)),
  );
}

/** Says which right a caller with these rules lacks. It names nothing that is not in the request. */
export function missingRight(check: Right, rules: Rules): Notice {
  const rule = check.missing?.(rules) ?? PLAIN_RULES.find((one) => check([one])) ?? WRITE_KEYS;
  if ('leases' in rule && rules.some((one) => 'ownKeysOnly' in one)) {
    const right = `${rule.allow} keys`;
    return notice(
      'right_missing',
      { right },
      `this user lacks the right "${right}" for something that a lease holds`,
    );
  }
  const right = ruleText(rule);
  if (!('leases' in rule && rules.some((one) => 'ownLeases' in one)))
    return notice('right_missing', { right });
  const text = `this token lacks the right "${right}", which it needs for a lease that is not its own: use a lease that it has created`;
  return notice('right_missing', { right }, text);
}

/** A rule in the words of `synod access`, such as `write keys:app/`. */
export function ruleText(rule: Rule): string {
  const { allow } = rule;
  if ('keys' in rule) return `${allow} keys${rule.keys && `:${auditedName(rule.keys)}`}`;
  if ('locks' in rule) return `${allow} locks${rule.locks && `:${auditedName(rule.locks)}`}`;
  if ('range' in rule) {
    const { end = END_OF_KEYS, start } = rule.range;
    if (end === keyAfter(start) || end === (prefixEnd(start) ?? END_OF_KEYS))
      return ruleText({ allow, keys: start });
    return `${allow} keys ${auditedName(start)}..${end === END_OF_KEYS ? '' : auditedName(end)}`;
  }
  if ('ownLeases' in rule) return `${allow} leases:own`;
  return `${allow} ${'leases' in rule ? 'leases' : 'cluster' in rule ? 'cluster' : 'access'}`;
}
