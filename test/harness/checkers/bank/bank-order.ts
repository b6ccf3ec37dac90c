/**
 * Checks that all transfers and reads of a bank have a common order, by treating the bank as a map
 * of its accounts (map.ts). That finds errors that no single read shows: a transfer that was
 * visible and then disappears, or two transfers that are seen in opposite orders.
 */
import type { Attempt } from '../attempt.ts';
import { checkCalls } from '../linearizability/check.ts';
import { describeCounterexample } from '../linearizability/counterexample.ts';
import { mapModel } from '../linearizability/map.ts';
import type { Call as ModelCall } from '../linearizability/model.ts';
import type { SearchLimits } from '../linearizability/search.ts';
import type { Transaction, TransactionOutput } from '../linearizability/transaction.ts';
import type { Violations } from '../report.ts';
import type { BankCall, Opened } from './bank-calls.ts';

type MapCall = ModelCall<Transaction, TransactionOutput>;

/** For each bank. A long history has many. */
const LIMITS: SearchLimits = { maxSteps: 20_000_000, maxMemoryBytes: 256 * 1024 * 1024 };

/** Returns false if a limit was reached, so that the result is unknown. */
export function checkOrder(bank: Opened, violations: Violations<'unordered'>): boolean {
  const attempts = [bank.opening, ...bank.calls.map(({ attempt }) => attempt)];
  const calls = [openingOf(bank), ...bank.calls.flatMap(mapCallOf)];
  const verdict = checkCalls(calls, mapModel, LIMITS);
  if (verdict.type !== 'notLinearizable') return verdict.type === 'linearizable';
  const { counterexample } = verdict;
  const shown =
    attempts.find(({ invoked }) => invoked === counterexample.call.invoked) ?? bank.opening;
  const unit = shown.place.startsWith('line') ? 'line' : 'event';
  const behaviour = mapModel.behaviourIn(calls);
  violations.add('unordered', shown, () => {
    const why = describeCounterexample(counterexample, mapModel, { behaviour, unit });
    return `bank ${JSON.stringify(shown.key)}: ${why}`;
  });
  return true;
}

function openingOf({ opening, accounts }: Opened): MapCall {
  const held = [...accounts].map(([key, balance]) => {
    return { op: 'put', key, value: String(balance) } as const;
  });
  return callFrom(opening, { guards: [], held, notHeld: [] }, []);
}

/** A read without an answer is left out. */
function mapCallOf({ attempt, expected, moves, read }: BankCall): readonly MapCall[] {
  if (read !== undefined) {
    const held = [...read.keys()].map((key) => ({ op: 'get', key }) as const);
    return [callFrom(attempt, { guards: [], held, notHeld: [] }, [...read.values()].map(String))];
  }
  if (moves.size === 0) return [];
  const guards = [...expected].map(([key, balance]) => {
    return { key, value: String(balance), isExpected: true };
  });
  const held = [...moves].map(([key, incr]) => ({ op: 'incr', key, incr }) as const);
  return [callFrom(attempt, { guards, held, notHeld: [] }, [])];
}

function callFrom(
  { process, invoked, ending }: Attempt,
  input: Transaction,
  results: readonly string[],
): MapCall {
  const output = ending === undefined ? undefined : { succeeded: true, results };
  return { process, input, output, invoked, returned: ending?.at };
}
