/** Applies operations on access control to a view of the store. */
import type { AccessAnswer } from '../answer.ts';
import type { Applied, ApplyContext, Applying, View, Write } from '../apply-context.ts';
import { changeList, countIn, TOKEN_LIST, type Values } from '../name-lists.ts';
import type { Pausable } from '../pausable.ts';
import { systemItem } from '../system-records.ts';
import { unreachable } from '../../runtime/assert.ts';
import { loaded } from '../used-values.ts';
import { type AccessOperation, MAX_TOKENS, type TokenCreate } from './access-operations.ts';
import {
  ACCESS_KEY,
  decodeToken,
  encodeToken,
  switched,
  switchIn,
  tokenKey,
} from './access-records.ts';
import { changeUsers } from './apply-users.ts';
import { ratesAfter } from './kept-fields.ts';
import { expiryAfter, longestExpired, renewedSecrets } from './token-secrets.ts';

type Items = Pick<View, 'item'>;
type Context = Pick<ApplyContext, 'revision' | 'timeMs' | 'tokens' | 'users' | 'rules'>;

const NOTHING: Values = [];

export function* accessSteps(
  view: View,
  operation: AccessOperation,
  context: Context,
): Applying<Applied> {
  const { revision } = context;
  const next = revision + 1;
  if (operation.type === 'usersChange') {
    const outcome = yield* changeUsers(view, operation.change, next, context);
    if (typeof outcome !== 'string') return yield* done(view, outcome, revision);
    return { writes: [], answer: { type: 'usersRefused', reason: outcome, revision } };
  }
  yield* loaded(view, 'name' in operation ? [ACCESS_KEY, tokenKey(operation.name)] : [ACCESS_KEY]);
  const values = yield* change(view, operation, next, context);
  if (typeof values === 'string') return { writes: [], answer: { type: values, revision } };
  return yield* done(view, values, revision);
}

/** Turns record updates into writes. Yields after each, as deleting a role may touch all users. */
function* done(view: Items, values: Values, revision: number): Pausable<Applied> {
  const next = revision + 1;
  const writes: Write[] = [];
  for (const [key, value] of values) {
    const item = value === undefined ? undefined : systemItem(view.item(key), value, next);
    writes.push({ key, item });
    yield 0;
  }
  const after = writes.length === 0 ? revision : next;
  return { writes, answer: { type: 'accessChanged', revision: after } };
}

/** Returns the record updates for an access control operation, or the reason it is refused. */
function* change(
  view: Items,
  operation: Exclude<AccessOperation, { readonly type: 'usersChange' }>,
  next: number,
  { rules, timeMs, tokens }: Context,
): Applying<Values | AccessAnswer['type']> {
  const hasPages = rules.pagedLists;
  if (operation.type === 'accessBegin')
    return switchIn(view) === undefined ? [[ACCESS_KEY, switched(view, true)]] : NOTHING;
  if (operation.type === 'accessSwitch') {
    // Turning access control off before it was ever set is a no-op. Anyone may send that request,
    // so it must not prevent `accessBegin` from turning access control on.
    const isSame = (switchIn(view) ?? false) === operation.isOn;
    return isSame ? NOTHING : [[ACCESS_KEY, switched(view, operation.isOn)]];
  }
  const key = tokenKey(operation.name);
  const item = view.item(key);
  if (operation.type === 'tokenCreate') {
    if (item !== undefined) return declareAgain(item.value, operation, next, timeMs);
    const isFull = countIn(view, TOKEN_LIST) >= MAX_TOKENS;
    const evicted = isFull && rules.tokenEviction ? longestExpired(tokens, timeMs) : undefined;
    if (isFull && evicted === undefined) return 'tooManyTokens';
    return [
      ...(yield* changeList(view, TOKEN_LIST, {
        added: operation.name,
        removed: evicted,
        hasPages,
      })),
      ...(evicted === undefined ? NOTHING : [[tokenKey(evicted), undefined] as const]),
      [key, encodeToken(issued(operation, next, timeMs))],
    ];
  }
  if (item === undefined) return 'tokenAbsent';
  const token = decodeToken(item.value);
  switch (operation.type) {
    case 'tokenChange': {
      const granted = operation.keeps?.includes('rules') ? token.rules : operation.rules;
      return [[key, encodeToken({ ...token, rules: granted, ...ratesAfter(token, operation) })]];
    }
    case 'tokenRenew': {
      const secrets = renewedSecrets(token, operation, { issuedRevision: next, timeMs });
      return [[key, encodeToken({ ...token, ...secrets })]];
    }
    case 'tokenDelete': {
      const list = yield* changeList(view, TOKEN_LIST, { removed: operation.name, hasPages });
      return [...list, [key, undefined]];
    }
    default:
      return unreachable(operation);
  }
}

function declareAgain(
  stored: Uint8Array,
  operation: TokenCreate,
  next: number,
  timeMs: number,
): Values | 'tokenExists' {
  const { hash, isDeclared, issuedRevision } = decodeToken(stored);
  if (!isDeclared || !operation.isDeclared) return 'tokenExists';
  // Writes that are under way stay valid as long as their secret does.
  const value = encodeToken(
    issued(operation, hash === operation.hash ? issuedRevision : next, timeMs),
  );
  const isSame = value.length === stored.length && value.every((byte, at) => byte === stored[at]);
  return isSame ? NOTHING : [[tokenKey(operation.name), value]];
}

function issued(operation: TokenCreate, issuedRevision: number, timeMs: number) {
  return { issuedRevision, expiry: expiryAfter(operation.ttlMs, timeMs), ...operation };
}
