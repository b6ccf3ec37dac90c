/**
 * Reads all balances of a bank at one revision: by a transaction, or by a list in one or more
 * pages.
 */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { z } from 'zod';
import { WrongResponse, type HttpResponse, type Outcome } from '../client.ts';
import type { Ending } from '../recorder.ts';
import { endingOfWrite, jsonOf } from './responses.ts';
import { endingOf, requestOf, resultOf, type Transaction } from './transaction.ts';
import type { Worker } from './worker.ts';

export const ACCOUNTS = ['a', 'b', 'c', 'd', 'e'] as const;

export type Balances = Readonly<Record<string, number>>;

const pageSchema = z.looseObject({
  items: z.array(z.looseObject({ key: z.string(), value: z.string() })),
  next: z.string().nullable(),
});

export async function readByTransaction(worker: Worker, bank: string): Promise<Outcome> {
  const transaction = readingAll(bank);
  const call = { f: 'read', key: bank, value: null };
  return worker.call(call, requestOf(transaction), (outcome) =>
    outcome.type === 'ok'
      ? { type: 'ok', value: balancesOf(outcome, bank) }
      : endingOf(outcome, transaction),
  );
}

/** The balances in the response to such a transaction. */
export function balancesOf(response: HttpResponse, bank: string): Balances {
  const { results } = resultOf(response, readingAll(bank));
  const found = ACCOUNTS.map((name, index) => [name, results[index] ?? null] as const);
  return Object.fromEntries(found.flatMap(([name, one]) => (one === null ? [] : [[name, one]])));
}

/** Requests each page at another replica. All pages must have the revision of the first one. */
export async function readByList(
  worker: Worker,
  bank: string,
  pageItems: number,
): Promise<Balances | undefined> {
  const first = worker.respondent();
  const end = worker.begin({ f: 'read', key: bank, value: null }, first);
  const balances: Record<string, number> = {};
  const query = new URLSearchParams({ prefix: `${bank}/`, limit: String(pageItems) });
  for (let replica = first; ; replica = worker.respondent()) {
    const outcome = await replica.ask({ method: 'GET', path: `/v1/kv?${query.toString()}` });
    if (outcome.type !== 'ok') {
      end(endingOfList(outcome));
      return undefined;
    }
    const page = pageOf(outcome);
    for (const { key, value } of page.items) balances[key.slice(bank.length + 1)] = Number(value);
    if (page.next === null) break;
    query.set('cursor', page.next);
  }
  end({ type: 'ok', value: balances });
  return balances;
}

/** If the history is deleted, the list cannot continue. That says nothing about the balances. */
function endingOfList(outcome: Exclude<Outcome, { type: 'ok' }>): Ending {
  return outcome.type === 'refused'
    ? { type: 'fail', error: outcome.code }
    : endingOfWrite(outcome);
}

function pageOf({ body }: HttpResponse): z.infer<typeof pageSchema> {
  const page = pageSchema.safeParse(jsonOf(body));
  if (!page.success) throw new WrongResponse(`the response is not a page of a list: ${body}`);
  return page.data;
}

function readingAll(bank: string): Transaction {
  return { then: ACCOUNTS.map((name) => ({ op: 'get', key: `${bank}/${name}` })) };
}
