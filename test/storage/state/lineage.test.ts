import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeBatch } from '../../../src/kv/batch-codec.ts';
import type { Command } from '../../../src/paxos/command.ts';
import {
  compareLineages,
  lineageAfter,
  lineageFor,
  MAX_RUNS,
} from '../../../src/storage/state/lineage.ts';
import { Malformed } from '../../../src/transport/messages/json-checks.ts';
import { lineageField, parseLineage } from '../../../src/transport/messages/lineage-json.ts';

const noop = (round: number): Command => ({
  type: 'noop',
  timeMs: 0,
  ballot: { round, leader: 1 },
});
const batch = (text: string): Command => ({
  type: 'batch',
  timeMs: 0,
  bytes: encodeBatch([Buffer.from(text)]),
});

/** One leader after the other, each with this many batches. Each call reuses the same ballots. */
function terms(writer: string, batches: readonly number[]): Command[] {
  return batches.flatMap((length, at) => [
    noop(at + 2),
    ...Array.from({ length }, () => batch(writer)),
  ]);
}

function lineageOf(commands: readonly Command[]) {
  const first = lineageAfter(undefined, 1, noop(1));
  return commands.reduce(
    (before, command) => lineageAfter(before, before.slot + 1, command),
    first,
  );
}

test('two lineages differ exactly if their logs differ up to the lower slot', () => {
  const lengths = fc.array(fc.nat(4), { maxLength: 6 });
  const property = fc.property(lengths, lengths, lengths, fc.nat(40), (both, ours, theirs, cut) => {
    const common = [...terms('common', both), batch('common')];
    const a = [...common, ...terms('a', ours)].slice(0, cut);
    const b = [...common, ...terms('b', theirs)];
    const isSame = JSON.stringify(a.slice(0, b.length)) === JSON.stringify(b.slice(0, a.length));
    const [one, other] = [lineageOf(a), lineageOf(b)];
    const sent = JSON.parse(`{"to":1${lineageField(lineageFor(other, one.slot))}}`).lineage;
    expect(compareLineages(one, parseLineage(sent)).type).toBe(isSame ? 'same' : 'forked');
    expect(compareLineages(other, one)).toEqual(compareLineages(one, other));
  });
  fc.assert(property, { numRuns: 500 });
});

test('logs that part within one run differ once they are equally long', () => {
  const [a, b] = [lineageOf([batch('x'), batch('a')]), lineageOf([batch('x'), batch('b')])];
  expect(compareLineages(a, b)).toEqual({ type: 'forked', slot: 3 });
});

test('a lineage is bounded, and proves nothing about slots before its oldest run', () => {
  const long = lineageOf(
    terms(
      'a',
      Array.from({ length: MAX_RUNS }, () => 1),
    ),
  );
  expect(long.runs).toHaveLength(MAX_RUNS);
  expect(compareLineages(lineageOf(terms('b', [1])), long).type).toBe('unknown');
  expect(compareLineages(undefined, long).type).toBe('unknown');
});

test.each([[[]], [[1]], [[0, 1]], [[2, 1, 1, 1]], [[1, -1]], [['1', 1]], [{}]])(
  'the lineage %j is refused',
  (value) => expect(() => parseLineage(value)).toThrow(Malformed),
);

test('histories that reached level 6 at different slots differ', () => {
  const early = lineageAfter(undefined, 10, noop(1));
  const late = lineageAfter(lineageAfter(undefined, 20, noop(2)), 21, noop(3));
  const sent = (upTo: number) =>
    parseLineage(JSON.parse(`{"to":1${lineageField(lineageFor(late, upTo))}}`).lineage);
  expect(compareLineages(early, sent(early.slot))).toEqual({ type: 'forked', slot: 10 });
  // A lineage that was cut for a later slot proves nothing.
  expect(compareLineages(early, sent(20)).type).toBe('unknown');
});
