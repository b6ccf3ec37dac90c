/** Whether two answers, items or operations are equal in every field and byte. */
import type { CommandAnswer } from '../../../../src/kv/answer.ts';
import type { Item } from '../../../../src/kv/item.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
import { isSameBytes } from '../ghost/proposals.ts';

export function isSameAnswer(a: CommandAnswer, b: CommandAnswer): boolean {
  return isSame(a, b);
}

export function isSameItem(a: Item | undefined, b: Item | undefined): boolean {
  return isSame(a, b);
}

export function isSameOperation(a: Operation, b: Operation): boolean {
  return isSame(a, b);
}

function isSame(a: unknown, b: unknown): boolean {
  if (a instanceof Uint8Array || b instanceof Uint8Array) {
    return a instanceof Uint8Array && b instanceof Uint8Array && isSameBytes(a, b);
  }
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) {
    return Object.is(a, b);
  }
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const fields = new Map<string, unknown>(Object.entries(b));
  const own = Object.entries(a);
  return (
    own.length === fields.size &&
    own.every(([name, value]) => fields.has(name) && isSame(value, fields.get(name)))
  );
}
