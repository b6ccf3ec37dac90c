import { expect, it } from 'vitest';
import { faultsOf } from '../plan.ts';
import { RunClock } from '../recorder.ts';
import { checkOccurrence, Journal, saysNeverOccurred } from '../journal.ts';

it('reports each fault that left no mark', () => {
  const faults = faultsOf(['kill', 'partition']);
  const mark = {
    time: 1,
    id: 1,
    type: 'once',
    fault: 'kill',
    text: 'SIGKILL',
    replicas: [1],
  } as const;
  const [check, ...others] = checkOccurrence(faults, [mark]);
  expect(others).toEqual([]);
  expect(check?.result).toBe('skipped');
  expect(check?.name).toMatch(/^partition: /);
  expect(saysNeverOccurred(check?.text ?? '')).toBe(true);
  expect(checkOccurrence(faults, [mark, { ...mark, fault: 'partition' }])).toEqual([]);
});

it('ignores attempts that had no effect', () => {
  const [fault] = faultsOf(['exact-kills']);
  if (fault === undefined) throw new Error('there is no exact-kills');
  const journal = new Journal({ clock: new RunClock(), onMark: () => undefined });
  const reporter = journal.reporterFor(fault.name);
  const resultsNow = () => checkOccurrence([fault], journal.marks).map(({ result }) => result);
  reporter.begin('SIGKILL before read 2', [1])('killed: none', true);
  reporter.once('installed 0 snapshots', [1], true);
  expect(resultsNow()).toEqual(['skipped']);
  reporter.begin('SIGKILL before write 3', [1])('killed: 1');
  expect(resultsNow()).toEqual([]);
});

it('records the start and end of each fault, and failed expectations', () => {
  const told: string[] = [];
  const journal = new Journal({ clock: new RunClock(), onMark: ({ type }) => told.push(type) });
  const reporter = journal.reporterFor('partition');
  const end = reporter.begin('cut off 2', [2]);
  expect(journal.now).toEqual(['partition cut off 2']);
  end();
  end();
  reporter.once('a note', []);
  reporter.begin('cut off 3', [3]);
  journal.endAll();
  expect(told).toEqual(['begin', 'end', 'once', 'begin', 'end']);
  expect(journal.now).toEqual([]);
  reporter.expect('a leader', undefined);
  reporter.expect('a leader', 'there were two');
  expect(journal.checks()).toMatchObject([
    { name: 'partition: a leader', result: 'failed', findings: [{ text: 'there were two' }] },
  ]);
});
