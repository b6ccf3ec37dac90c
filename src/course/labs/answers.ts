/** Validates what the user's methods return at run time, since lab code is not type-checked. */
import { CodeError } from './reader-code.ts';
import type { Vote } from './roles.ts';
import { valueText } from './value-text.ts';

/**
 * Parses an acceptor's reply to a prepare. Returns `undefined` if the acceptor refused or did not
 * reply, which Paxos treats alike (PMS 2.2).
 */
export function promiseIn(returned: unknown): { readonly accepted: Vote | undefined } | undefined {
  if (isRefusal(returned)) return undefined;
  if (fieldOf(returned, 'type') === 'promise') {
    const accepted = fieldOf(returned, 'accepted');
    if (isNothing(accepted)) return { accepted: undefined };
    const [ballot, value] = [fieldOf(accepted, 'ballot'), fieldOf(accepted, 'value')];
    if (typeof ballot === 'number' && Number.isFinite(ballot) && typeof value === 'string') {
      return { accepted: { ballot, value } };
    }
  }
  throw wrongForm(returned, "{ type: 'promise', accepted } | { type: 'rejected' }");
}

export function isAcceptance(returned: unknown): boolean {
  if (isRefusal(returned)) return false;
  if (fieldOf(returned, 'type') === 'accepted') return true;
  throw wrongForm(returned, "{ type: 'accepted' } | { type: 'rejected' }");
}

export function returnedValue(returned: unknown): string | undefined {
  if (isNothing(returned)) return undefined;
  if (typeof returned === 'string') return returned;
  throw wrongForm(returned, 'string | undefined');
}

function isRefusal(returned: unknown): boolean {
  return isNothing(returned) || fieldOf(returned, 'type') === 'rejected';
}

function isNothing(value: unknown): boolean {
  return value === undefined || value === null;
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined;
}

function wrongForm(returned: unknown, expected: string): CodeError {
  return new CodeError({
    en: `Your method returned ${valueText(returned)}, but must return ${expected}.`,
    'zh-CN': `你的方法返回了 ${valueText(returned)}，而返回值应为 ${expected}。`,
  });
}
