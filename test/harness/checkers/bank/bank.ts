/**
 * Checks accounts between which money is moved. Each read must show a single moment: the total
 * never changes, no balance is negative, and transfers explain every balance. If all reads are
 * correct by themselves, they must also have a common order with the transfers (bank-order.ts).
 */
import { attemptsOf, byKey, type Moment, momentsOf } from '../attempt.ts';
import type { HistoryEvent } from '../history.ts';
import { describeCall, type Report, Violations } from '../report.ts';
import { type Sum, Sums } from '../sums.ts';
import { type Balances, type BankCall, opened } from './bank-calls.ts';
import { checkOrder } from './bank-order.ts';

/**
 * What is wrong with a read:
 *
 *   wrongTotal     the total has changed
 *   negative       a balance is below 0
 *   wrongAccounts  there are too many or too few accounts
 *   unexplained    no choice of the transfers that may have happened leads to a balance
 *   unordered      each read is right alone, but transfers and reads have no common order
 */
const KINDS = ['wrongTotal', 'negative', 'wrongAccounts', 'unexplained', 'unordered'] as const;

export function checkBank(events: readonly HistoryEvent[]): Report {
  const violations = new Violations(KINDS);
  const figures = { banks: 0, transfers: 0, acknowledged: 0, reads: 0, undecided: 0 };
  for (const [name, attempts] of byKey(attemptsOf(events))) {
    const bank = opened(attempts);
    const { accounts, calls } = bank;
    const transfers = calls.filter(({ moves }) => moves.size > 0);
    figures.banks += 1;
    figures.transfers += transfers.length;
    figures.acknowledged += transfers.filter(({ attempt }) => attempt.ending !== undefined).length;
    figures.reads += calls.filter(({ read }) => read !== undefined).length;
    const isRight = new Accounts(name, accounts, violations).check(calls);
    if (isRight && !checkOrder(bank, violations)) figures.undecided += 1;
  }
  const report = violations.report(figures);
  const isDecided = report.type === 'failed' || figures.undecided === 0;
  return isDecided ? report : { ...report, type: 'undecided' };
}

/** Checks each read by itself. */
class Accounts {
  readonly #name: string;
  readonly #total: number;
  readonly #accounts: Balances;
  readonly #violations: Violations<(typeof KINDS)[number]>;
  readonly #sums = new Map<string, Sums>();
  readonly #done = new Map<BankCall, ReadonlyMap<string, Sum>>();
  #isRight = true;

  constructor(name: string, accounts: Balances, violations: Violations<(typeof KINDS)[number]>) {
    this.#name = `bank ${JSON.stringify(name)}`;
    this.#accounts = accounts;
    this.#violations = violations;
    this.#total = totalOf(accounts);
    for (const account of accounts.keys()) this.#sums.set(account, new Sums());
  }

  /** Returns whether all reads are correct. */
  check(calls: readonly BankCall[]): boolean {
    for (const moment of momentsOf(calls)) this.#pass(moment);
    return this.#isRight;
  }

  #pass({ call, isEnd }: Moment<BankCall>): void {
    for (const [account, amount] of call.moves) {
      const sums = this.#sums.get(account);
      if (isEnd) sums?.end(amount);
      else sums?.begin(amount);
    }
    const { read } = call;
    if (read === undefined) return;
    if (isEnd) this.#look(call, read);
    else this.#done.set(call, new Map([...this.#sums].map(([name, sums]) => [name, sums.done()])));
  }

  #look(call: BankCall, read: Balances): void {
    const names = [...this.#accounts.keys()];
    if (read.size !== names.length || !names.every((name) => read.has(name))) {
      this.#add(
        'wrongAccounts',
        call,
        `the bank has ${names.length} accounts, but there are other accounts in`,
      );
      return;
    }
    const total = totalOf(read);
    const below = [...read].find(([, balance]) => balance < 0);
    if (total !== this.#total) {
      this.#add('wrongTotal', call, `the total is ${this.#total}, but it is ${total} in`);
    } else if (below !== undefined) {
      this.#add('negative', call, `account ${JSON.stringify(below[0])} has ${below[1]} in`);
    } else this.#explain(call, read);
    this.#done.delete(call);
  }

  #explain(call: BankCall, read: Balances): void {
    const done = this.#done.get(call);
    for (const [account, balance] of read) {
      const before = done?.get(account);
      const sums = this.#sums.get(account);
      if (before === undefined || sums === undefined) continue;
      const { low, high } = sums.bounds(before);
      const first = this.#accounts.get(account) ?? 0;
      if (balance >= first + low && balance <= first + high) continue;
      const range = `${first + low} to ${first + high}`;
      const what = `account ${JSON.stringify(account)} has ${balance}, transfers explain ${range}, in`;
      this.#add('unexplained', call, what);
      return;
    }
  }

  #add(kind: (typeof KINDS)[number], { attempt }: BankCall, why: string): void {
    this.#isRight = false;
    this.#violations.add(kind, attempt, () => `${this.#name}: ${why} ${describeCall(attempt)}`);
  }
}

function totalOf(balances: Balances): number {
  return [...balances.values()].reduce((sum, balance) => sum + balance, 0);
}
