/** Applies operations on access control to a view of the store. */
import type { AccessAnswer } from '../answer.ts';
import type { Applied, Moment, View, Write } from '../apply-context.ts';
import type { Key } from '../key.ts';
import { systemItem } from '../system-records.ts';
import { unreachable } from '../unreachable.ts';
import { type AccessOperation, MAX_TOKENS, type TokenCreate } from './access-operations.ts';
import {
  ACCESS_KEY,
  decodeAccess,
  decodeToken,
  encodeAccess,
  encodeToken,
  tokenKey,
} from './access-records.ts';

type Items = Pick<View, 'item'>;
/** The new values of records; `undefined` deletes one. */
type Values = readonly (readonly [string, Uint8Array | undefined])[];

const NOTHING: Values = [];

export function applyAccess(
  view: Items,
  operation: AccessOperation,
  { revision }: Moment,
): Applied {
  const next = revision + 1;
  const values = change(view, operation, next);
  if (typeof values === 'string') return { writes: [], answer: { type: values, revision } };
  const writes = values.map(([key, value]): Write => {
    const item = value === undefined ? undefined : systemItem(view.item(key), value, next);
    return { key, item };
  });
  const after = writes.length === 0 ? revision : next;
  return { writes, answer: { type: 'accessChanged', revision: after } };
}

/** The records that `applyAccess` reads. */
export function usedByAccess(operation: AccessOperation): readonly Key[] {
  return 'name' in operation ? [ACCESS_KEY, tokenKey(operation.name)] : [ACCESS_KEY];
}

/** Returns why the operation is refused, or what it writes. */
function change(
  view: Items,
  operation: AccessOperation,
  next: number,
): Values | AccessAnswer['type'] {
  const access = view.item(ACCESS_KEY);
  const { isOn, names } =
    access === undefined ? { isOn: undefined, names: [] } : decodeAccess(access.value);
  if (operation.type === 'accessBegin') {
    return isOn === undefined ? [[ACCESS_KEY, encodeAccess({ isOn: true, names })]] : NOTHING;
  }
  if (operation.type === 'accessSwitch') {
    // Until access control begins, anybody can send this, and must not prevent it from beginning.
    const isSame = (isOn ?? false) === operation.isOn;
    return isSame ? NOTHING : [[ACCESS_KEY, encodeAccess({ isOn: operation.isOn, names })]];
  }
  const key = tokenKey(operation.name);
  const item = view.item(key);
  if (operation.type === 'tokenCreate') {
    if (item !== undefined) return 'tokenExists';
    if (names.length >= MAX_TOKENS) return 'tooManyTokens';
    const all = encodeAccess({ isOn, names: [...names, operation.name] });
    return [
      [ACCESS_KEY, all],
      [key, encodeToken(issued(operation, next))],
    ];
  }
  if (item === undefined) return 'tokenAbsent';
  const token = decodeToken(item.value);
  switch (operation.type) {
    case 'tokenChange': {
      const { ratePerSecond, rules } = operation;
      const { hash, issuedRevision } = token;
      return [[key, encodeToken({ hash, issuedRevision, rules, ...rateOf(ratePerSecond) })]];
    }
    case 'tokenRenew':
      return [[key, encodeToken({ ...token, hash: operation.hash, issuedRevision: next })]];
    case 'tokenDelete': {
      const others = names.filter((name) => name !== operation.name);
      return [
        [ACCESS_KEY, encodeAccess({ isOn, names: others })],
        [key, undefined],
      ];
    }
    default:
      return unreachable(operation);
  }
}

function issued({ hash, ratePerSecond, rules }: TokenCreate, issuedRevision: number) {
  return { hash, issuedRevision, rules, ...rateOf(ratePerSecond) };
}

function rateOf(ratePerSecond: number | undefined): { readonly ratePerSecond?: number } {
  return ratePerSecond === undefined ? {} : { ratePerSecond };
}
