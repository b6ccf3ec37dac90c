import { expect, test } from 'vitest';
import type { ActionResult, CommandAnswer } from '../../../src/kv/answer.ts';
import { CommandResults, KEPT_RESULTS } from '../../../src/replica/log/command-results.ts';
import type { LogEntry } from '../../../src/replica/log/log-entries.ts';
import { CalmWorld, put } from '../calm-world.ts';

const revision = 7;
const PUT = { type: 'put', key: 'k', version: 1, created: true } as const;
const DONE: CommandAnswer = { ...PUT, revision };
const STALE: CommandAnswer = { type: 'staleFence', revision };
const READ: ActionResult = { type: 'got', key: 'k', item: null };

function txn(succeeded: boolean, ...results: ActionResult[]): CommandAnswer & ActionResult {
  return { type: 'transaction', succeeded, results, revision };
}

function apply(results: CommandResults, slot: number, ...answers: CommandAnswer[]): void {
  for (const answer of answers) results.answered(answer);
  results.applied(slot);
}

test.each<[string, CommandAnswer, string]>([
  ['a put', DONE, 'done'],
  ['a stale fence', STALE, 'refused'],
  [
    'a retry',
    { type: 'replayed', revision, answer: { ...PUT, revision }, isCut: false },
    'replayed',
  ],
  ['a delete', { type: 'deleted', deleted: 1, revision }, 'done'],
  ['a delete of nothing', { type: 'deleted', deleted: 0, revision }, 'unchanged'],
  ['a transaction that reads', txn(true, READ, { type: 'deleted', deleted: 0 }), 'unchanged'],
  ['a nested write', txn(true, READ, txn(false, PUT)), 'done'],
  ['an else branch that writes', txn(false, PUT), 'elseDone'],
  ['an else branch that reads', txn(false, READ), 'elseUnchanged'],
])('tells %s from its neighbours in the slot', (_name, answer, type) => {
  const results = new CommandResults(0);
  apply(results, 1, DONE, answer, DONE);
  expect([0, 1, 2].map((at) => results.of(1)?.(at).type)).toEqual(['done', type, 'done']);
});

test('the commands of a slot that got no answer are void', () => {
  const results = new CommandResults(0);
  apply(results, 1);
  expect(results.of(1)?.(0)).toEqual({ type: 'void' });
});

test('knows nothing of a slot before its start, a forgotten one, or a future one', () => {
  const results = new CommandResults(4);
  apply(results, 5, DONE);
  expect([4, 5, 6].map((slot) => results.of(slot)?.(0).type)).toEqual([
    undefined,
    'done',
    undefined,
  ]);
  const last = 6 + KEPT_RESULTS;
  for (let slot = 6; slot <= last; slot += 1) apply(results, slot, STALE);
  expect([results.of(5), results.of(6)]).toEqual([undefined, undefined]);
  expect(results.of(last - KEPT_RESULTS / 2)?.(0).type).toBe('refused');
});

test('every replica lists a refusal with its entry of the log', () => {
  const world = new CalmWorld().start();
  const [outcome] = world.answered(
    world.write(world.leader, { type: 'delete', key: 'absent', prev: false }),
  );
  const slot = outcome?.type === 'applied' ? outcome.slot : 0;
  world.answered(world.write(world.leader, put('k')));
  for (const { id } of world.replicas) {
    world.until(() => world.host(id).status().appliedUpTo > slot, 'both writes');
    const entries: LogEntry[] = [];
    world.host(id).logEntries({ from: slot, to: slot + 1, maxBytes: 1e6 }, (result) => {
      if (result.type === 'entries') entries.push(...result.entries);
    });
    world.until(() => entries.length > 0, 'the entries');
    expect(entries.map(({ results }) => results?.(0).type)).toEqual(['refused', 'done']);
  }
});
