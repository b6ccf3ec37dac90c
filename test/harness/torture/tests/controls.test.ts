import { expect, it } from 'vitest';
import { CONTROLS, RUN_ENDS, whatIsWrong, type Control } from '../controls.ts';
import { workloadsOf } from '../plan.ts';
import type { Check, Verdict } from '../run-record.ts';
import { verdict } from './verdicts.ts';

const operations = { ok: 1000, failed: 0, unknown: 0 };

function controlOf(name: string): Control {
  const control = CONTROLS.find((one) => one.name === name);
  if (control === undefined) throw new Error(`no such control: ${name}`);
  return control;
}

function redBy(name: string, text = ''): Verdict {
  const check: Check = { name, result: 'failed', text, findings: [] };
  return verdict({ operations, checks: [check] });
}

it('accepts a negative control only if an expected check fails', () => {
  const control = controlOf('no-idempotency');
  const right = redBy('counter: each addition takes effect once');
  expect(whatIsWrong(control, right)).toBeUndefined();
  const noResponses = { ...right, operations: { ...operations, ok: 0 } };
  expect(whatIsWrong(control, noResponses)).toMatch(/no call ever succeeded/);
  expect(whatIsWrong(control, { ...right, checks: [] })).toMatch(/green/);
  for (const other of ['service is back', 'counter: enough happened', RUN_ENDS]) {
    expect(whatIsWrong(control, redBy(other))).toBe(
      `it is red, but only because of other checks: ${other}`,
    );
  }
});

it('accepts a run that could not finish only if the planted defect stopped it', () => {
  const suspect = 'Error: replica 2 is not ready after 60000 ms: suspect: the log lost writes';
  const crash = 'TypeError: x is undefined';
  expect(whatIsWrong(controlOf('sync-off'), redBy(RUN_ENDS, suspect))).toBeUndefined();
  expect(whatIsWrong(controlOf('sync-off'), redBy(RUN_ENDS, crash))).toMatch(
    /only because of other checks/,
  );
  expect(whatIsWrong(controlOf('leader-alone'), redBy(RUN_ENDS, suspect))).toMatch(
    /only because of other checks/,
  );
  const again = 'Error: 3 with {}, and when it was repeated 5 with {}';
  expect(whatIsWrong(controlOf('applied-again'), redBy(RUN_ENDS, again))).toBeUndefined();
});

it('names only checks that exist', () => {
  for (const { mustFail, workloads } of CONTROLS) {
    const own = workloadsOf(workloads).flatMap((one) => one.check([], true));
    const names = new Set([...own.map(({ name }) => name), 'hashes equal']);
    expect(mustFail.filter((name) => !names.has(name))).toEqual([]);
  }
});
