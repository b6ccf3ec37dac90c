/** What both ports ask of a token's rules, beyond what the state machine asks (kv/access). */
import { mayDo } from '../../kv/access/access-check.ts';
import type { Rules } from '../../kv/access/rules.ts';

/** Whether the rules allow anything on any key. It is known before a request is read. */
export function hasKeys(rules: Rules): boolean {
  return rules.some((rule) => 'keys' in rule);
}

/**
 * Whether the command may take a slot of the log. One that names no key, such as the deletion of an
 * empty range, breaks no rule. A token that has lost all its rules must not send even that.
 */
export function mayPropose(rules: Rules, command: Parameters<typeof mayDo>[1]): boolean {
  return rules.length > 0 && mayDo(rules, command);
}
