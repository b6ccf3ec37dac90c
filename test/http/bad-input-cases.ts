/**
 * Input of hostile or careless clients, each with the response that it must get. The table does not
 * depend on the server behind the port: it runs against a memory replica and against a real
 * cluster. Each character of the input is one byte.
 */
import type { BadInputCase } from './bad-input/bad-input-case.ts';
import { eventsCases } from './bad-input/events-cases.ts';
import { frameCases } from './bad-input/frame-cases.ts';
import { headerCases } from './bad-input/header-cases.ts';
import { jsonCases } from './bad-input/json-cases.ts';
import { keyCases } from './bad-input/key-cases.ts';
import { leaseCases } from './bad-input/lease-cases.ts';
import { queryCases } from './bad-input/query-cases.ts';
import { transactionCases } from './bad-input/transaction-cases.ts';
import { watchCases } from './bad-input/watch-cases.ts';
import { sendRaw, type RawResponse } from './raw-client.ts';

/**
 * `start` is a prefix for the keys of one run, so that they do not exist yet in a store that was
 * used before.
 */
export function casesOf(start: string): readonly BadInputCase[] {
  return [
    ...keyCases(start),
    ...queryCases(),
    ...headerCases(),
    ...frameCases(),
    ...jsonCases(),
    ...transactionCases(),
    ...watchCases(),
    ...eventsCases(),
    ...leaseCases(),
  ];
}

export const cases = casesOf('bad-input');

/** Returns a number that grows with each slot that is used, such as `chosenUpTo`. */
export type Probe = () => Promise<number> | number;

/**
 * Runs the table against a port, and returns a description of each failure. After each case, the
 * server must still work, and must not have used more slots than the case allows.
 */
export async function runCases(
  port: number,
  probe: Probe,
  table: readonly BadInputCase[] = cases,
): Promise<readonly string[]> {
  const failures: string[] = [];
  let before = await probe();
  for (const badCase of table) {
    const wrong = await sendRaw(port, badCase.bytes, badCase).then(
      (response) => faultsOf(badCase, response),
      (error: unknown) => [String(error)],
    );
    const alive = await sendRaw(port, 'GET /v1/kv?count HTTP/1.1\r\nHost: a\r\n\r\n');
    if (alive.status !== 200) wrong.push(`the server responses ${alive.status} afterwards`);
    const after = await probe();
    if (after - before !== (badCase.writes ?? 0)) wrong.push(`it used ${after - before} slots`);
    before = after;
    failures.push(...wrong.map((fault) => `${badCase.name}: ${fault}`));
  }
  return failures;
}

const EVERYWHERE = ['synod-revision', 'synod-replica', 'synod-leader', 'request-id'];

function faultsOf(badCase: BadInputCase, response: RawResponse): string[] {
  const faults: string[] = [];
  if (response.status !== badCase.status) {
    faults.push(`answered ${response.status} instead of ${badCase.status}: ${response.body}`);
    return faults;
  }
  for (const name of EVERYWHERE) {
    if (!response.headers.has(name)) faults.push(`the response lacks ${name}`);
  }
  const [name, value] = badCase.header ?? [];
  if (name !== undefined && response.headers.get(name) !== value) faults.push(`${name} is wrong`);
  if (badCase.status < 400) return faults;
  const problem: unknown = JSON.parse(response.body);
  if (!isProblem(problem)) return [...faults, `it is not a problem: ${response.body}`];
  if (problem.status !== badCase.status) faults.push('the status inside differs');
  if (problem.outcome !== 'not_applied') faults.push(`its outcome is ${problem.outcome}`);
  if (badCase.code !== undefined && problem.code !== badCase.code) {
    faults.push(`its code is ${problem.code} instead of ${badCase.code}`);
  }
  return faults;
}

interface ProblemJson {
  readonly status: number;
  readonly code: string;
  readonly outcome: string;
}

function isProblem(value: unknown): value is ProblemJson {
  return (
    typeof value === 'object' &&
    value !== null &&
    ['type', 'title', 'status', 'detail', 'code', 'outcome', 'retryable', 'requestId'].every(
      (name) => name in value,
    )
  );
}
