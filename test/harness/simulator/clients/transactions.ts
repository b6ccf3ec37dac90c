/** Draws transactions that the API would accept. */
import type {
  Action,
  Comparison,
  Guard,
  Transaction,
} from '../../../../src/kv/transactions/transaction.ts';
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { Random } from '../random.ts';
import { markedContent } from './content.ts';
import { identifyingGuard } from './writes.ts';

export interface TransactionOptions {
  /** The number of the write. */
  readonly number: number;
  readonly keys: readonly string[];
  /** The revision of a key that the client last saw. */
  readonly seen: (key: string) => number;
}

const COMPARISONS: readonly Comparison[] = ['=', '=', '=', '!=', '<', '>'];
const MAX_GUARDS = 2;
const MAX_ACTIONS = 4;
const MAX_BYTES = 12;
const MAX_LISTED = 3;
const MAX_ADDED = 9;

export function drawTransaction(random: Random, options: TransactionOptions): Transaction {
  const guards = Array.from({ length: random.between(0, MAX_GUARDS) }, () =>
    drawGuard(random, options),
  );
  const whenMet = drawActions(random, options, random.between(1, MAX_ACTIONS));
  const hasElse = random.chance(0.5);
  const otherwise = drawActions(random, options, random.between(0, 2));
  return {
    type: 'transaction',
    guards: [identifyingGuard(options.number), ...guards],
    whenMet,
    ...(hasElse ? { otherwise } : {}),
  };
}

export function drawGuard(random: Random, { keys, seen }: TransactionOptions): Guard {
  const key = random.pick(keys);
  const type = random.pick(['revision', 'revision', 'version', 'value', 'exists'] as const);
  const comparison = random.pick(COMPARISONS);
  const isZero = random.chance(0.2);
  const small = random.between(0, MAX_ADDED);
  switch (type) {
    case 'revision':
      return { type, key, comparison, operand: isZero ? 0 : seen(key) };
    case 'version':
      return { type, key, comparison, operand: isZero ? 0 : small };
    case 'value':
      return { type, key, comparison, operand: Uint8Array.from({ length: small % 2 }, () => 0x80) };
    case 'exists':
      return { type, key, operand: isZero };
    default:
      return unreachable(type);
  }
}

/** No two of them write the same key, since the API refuses that. */
function drawActions(
  random: Random,
  options: TransactionOptions,
  count: number,
): readonly Action[] {
  const written = new Set<string>();
  const actions: Action[] = [];
  for (let left = count; left > 0; left -= 1) {
    const action = drawAction(random, options);
    const writes = writtenBy(action, options.keys);
    if (writes.some((key) => written.has(key))) continue;
    for (const key of writes) written.add(key);
    actions.push(action);
  }
  return actions;
}

export function drawAction(random: Random, { keys, number }: TransactionOptions): Action {
  const key = random.pick(keys);
  const type = random.pick([
    'put',
    'put',
    'put',
    'increment',
    'delete',
    'get',
    'list',
    'deletePrefix',
  ] as const);
  const isWhole = random.chance(0.5);
  const bytes = random.between(0, MAX_BYTES);
  const small = random.between(-MAX_ADDED, MAX_ADDED);
  switch (type) {
    case 'put':
      return { type, key, ...markedContent(number, bytes, isWhole) };
    case 'increment':
      return { type, key, by: small === 0 ? 1 : small };
    case 'delete':
    case 'get':
      return { type, key };
    case 'list': {
      const limit = 1 + (bytes % MAX_LISTED);
      const bounds = isWhole ? { start: 'k', end: 'l' } : { start: key };
      return { type, ...bounds, limit, keysOnly: small < 0 };
    }
    case 'deletePrefix':
      return { type, prefix: isWhole ? key : 'k' };
    default:
      return unreachable(type);
  }
}

/** Restricted to the keys that clients use. */
export function writtenBy(action: Action, keys: readonly string[]): readonly string[] {
  if (action.type === 'get' || action.type === 'list') return [];
  if (action.type === 'transaction') {
    const { otherwise = [], whenMet } = action;
    return [...whenMet, ...otherwise].flatMap((inner) => writtenBy(inner, keys));
  }
  if (action.type === 'deleteKeys') {
    const { end, start } = action;
    return keys.filter((key) => key >= start && (end === undefined || key < end));
  }
  if (action.type !== 'deletePrefix') return [action.key];
  return keys.filter((key) => key.startsWith(action.prefix));
}
