/**
 * The calls of the model `bank`, and what they say of balances:
 *
 *   open      {"accounts":{"a":10,"b":10}}; ends `ok` before anything else begins
 *   transfer  {"from":"a","to":"b","amount":3}, with "if":{"a":10} if it depends on balances;
 *             `fail`: nothing was moved
 *   read      null  -> {"a":7,"b":13}, all balances at one moment
 */
import { type Attempt, hasFailed, isBefore } from '../attempt.ts';
import { isRecord, isWhole } from '../json.ts';
import { refuseAnswer, refuseCall } from '../report.ts';

export type Balances = ReadonlyMap<string, number>;

export interface BankCall {
  readonly attempt: Attempt;
  /** Balances that the transfer requires. It does not depend on other accounts. */
  readonly expected: Balances;
  /** The change of each account. */
  readonly moves: Balances;
  /** The balances that the call returned. */
  readonly read: Balances | undefined;
}

export interface Opened {
  readonly opening: Attempt;
  /** The initial balances. */
  readonly accounts: Balances;
  /** All later calls that did not fail. */
  readonly calls: readonly BankCall[];
}

const NOTHING: Balances = new Map();

/**
 * Throws unless the bank was opened before any other call. Earlier attempts to open it may have any
 * outcome, because a bank is opened only once.
 */
export function opened(attempts: readonly Attempt[]): Opened {
  const at = attempts.findIndex(({ f, ending }) => f === 'open' && ending?.type === 'ok');
  const open = attempts[at];
  const others = attempts.slice(at + 1);
  const early =
    attempts.slice(0, Math.max(at, 0)).find(({ f }) => f !== 'open') ??
    others.find((attempt) => open !== undefined && !isBefore(open, attempt));
  if (open === undefined || early !== undefined) {
    throw new Error(`${(early ?? attempts[0])?.place}: the bank has not been opened yet`);
  }
  const { value } = open;
  const given = isRecord(value) ? balancesOf(value['accounts']) : undefined;
  const accounts = given ?? refuseCall('a bank', open);
  const calls = others.map((attempt) => callOf(attempt, accounts));
  return { opening: open, accounts, calls: calls.filter(({ attempt }) => !hasFailed(attempt)) };
}

function callOf(attempt: Attempt, accounts: Balances): BankCall {
  const { f, value, ending } = attempt;
  if (f === 'read') {
    const only = { attempt, expected: NOTHING, moves: NOTHING };
    if (ending?.type !== 'ok') return { ...only, read: undefined };
    return { ...only, read: balancesOf(ending.value) ?? refuseAnswer(attempt) };
  }
  if (f !== 'transfer' || !isRecord(value)) return refuseCall('a bank', attempt);
  const { from, to, amount, if: given = {} } = value;
  const isOne = typeof from === 'string' && typeof to === 'string' && from !== to;
  if (!isOne || !accounts.has(from) || !accounts.has(to) || !isWhole(amount) || amount <= 0) {
    return refuseCall('a bank', attempt);
  }
  const expected = balancesOf(given);
  if (expected === undefined || ![...expected.keys()].every((name) => accounts.has(name))) {
    return refuseCall('a bank', attempt);
  }
  const moves = new Map([[from, -amount] as const, [to, amount] as const]);
  return { attempt, expected, moves, read: undefined };
}

/** `undefined` unless all values are whole numbers. */
function balancesOf(value: unknown): Balances | undefined {
  if (!isRecord(value)) return undefined;
  const balances = new Map<string, number>();
  for (const [account, balance] of Object.entries(value)) {
    if (!isWhole(balance)) return undefined;
    balances.set(account, balance);
  }
  return balances;
}
