/**
 * Authorizes a request by its method and path, before the body is read. Routes on several keys
 * check the rest themselves: reads omit what the token may not read (further-rights.ts), and writes
 * are checked as a whole (request/write.ts).
 */
import { auditedName, auditedRange } from '../../monitoring/audited-names.ts';
import { hasKeys } from '../../api/caller.ts';
import {
  mayReadAccess,
  mayReadCluster,
  mayReadKey,
  mayReadLeases,
  mayReadLock,
  mayUseLeases,
  mayUseLock,
  mayWriteAccess,
  mayWriteCluster,
  mayWriteKey,
  type Rule,
  type Rules,
} from '../../kv/access/rules.ts';
import { isKey } from '../../kv/key.ts';
import { unreachable } from '../../runtime/assert.ts';
import { isUtf8Bytes, parseKey64, percentDecode } from '../request/key-encoding.ts';
import { rangeWithin } from '../request/range.ts';
import { bytesIn, type Target } from '../request/target.ts';
import type { RouteRule } from '../route-spec.ts';

/** Whether the route can be used without a token. */
export function isPublic(rule: RouteRule): boolean {
  return rule === 'anyone' || rule === 'status';
}

export function isAllowed(rule: RouteRule, rules: Rules, target: Target): boolean {
  switch (rule) {
    case 'anyone':
    case 'status':
    case 'anyToken':
      return true;
    case 'readKey':
      return mayUseName(target, mayReadKey, rules) ?? hasKeys(rules);
    case 'writeKey':
      return mayUseName(target, mayWriteKey, rules) ?? hasKeys(writing(rules));
    case 'readLock':
      return mayUseName(target, mayReadLock, rules) ?? hasLocks(rules);
    case 'useLock':
      return mayUseName(target, mayUseLock, rules) ?? hasLocks(writing(rules));
    case 'readKeys':
    case 'transact':
      return hasKeys(rules);
    case 'writeKeys':
      return hasKeys(writing(rules));
    case 'readLocks':
      return hasLocks(rules);
    case 'readLeases':
      return mayReadLeases(rules);
    case 'useLeases':
      return mayUseLeases(rules);
    case 'readCluster':
      return mayReadCluster(rules);
    case 'writeCluster':
      return mayWriteCluster(rules);
    case 'readAccess':
      return mayReadAccess(rules);
    case 'writeAccess':
      return mayWriteAccess(rules);
    default:
      return unreachable(rule);
  }
}

/** The rule for the key or lock in the path, if the route has one. */
export function ruleForTarget(rule: RouteRule, target: Target): Rule | undefined {
  const bytes = bytesIn(target) ?? '';
  const name = isKey(bytes) ? bytes : '';
  const allow = rule === 'readKey' || rule === 'readLock' ? 'read' : 'write';
  if (rule === 'readKey' || rule === 'writeKey') return { allow, keys: name };
  return rule === 'readLock' || rule === 'useLock' ? { allow, locks: name } : undefined;
}

/** Extracts the resource names (key, lock, lease, etc.) of a denied request for the audit log. */
export function namesInTarget(rule: RouteRule, target: Target): readonly string[] {
  const isQuota = target.origin.startsWith('/v1/quotas?');
  if (rule === 'readKeys' || rule === 'writeKeys' || isQuota) return [keysIn(target.query)];
  const bytes = bytesIn(target);
  return bytes === undefined || bytes === '' ? [] : [auditedName(bytes)];
}

/** The key or range in an unvalidated query, for the audit log. Invalid parts are omitted. */
function keysIn(query = ''): string {
  const [key, prefix, start, end] = ['key', 'prefix', 'start', 'end'].map((name) => {
    const [, is64, text = ''] = new RegExp(`(?:^|&)${name}(64)?=([^&]*)`).exec(query) ?? [];
    if (text === '') return undefined;
    return is64 === undefined ? percentDecode(text, true) : parseKey64(text);
  });
  return key === undefined ? auditedRange(rangeWithin({ prefix, start, end })) : auditedName(key);
}

/**
 * Whether the rules allow the key or lock name in the path. Returns `undefined` for an invalid
 * name, so that the route can report the validation error.
 */
function mayUseName(
  target: Target,
  may: (rules: Rules, name: string) => boolean,
  rules: Rules,
): boolean | undefined {
  const name = bytesIn(target);
  if (name === undefined || !isKey(name)) return undefined;
  return target.isKey64 || isUtf8Bytes(name) ? may(rules, name) : undefined;
}

function hasLocks(rules: Rules): boolean {
  return rules.some((rule) => 'locks' in rule);
}

function writing(rules: Rules): Rules {
  return rules.filter(({ allow }) => allow === 'write');
}
