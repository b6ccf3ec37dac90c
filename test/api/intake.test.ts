import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Intake } from '../../src/api/intake.ts';

test('steps beyond the share of a turn wait: connections take turns, each in its order', async () => {
  let nowMs = 0;
  const intake = new Intake(() => nowMs);
  const [flood, other] = [{}, {}];
  let ran: string[] = [];
  const run = (connection: object, name: string): void =>
    intake.run(connection, () => {
      nowMs += 5;
      ran.push(name);
    });
  for (const n of [1, 2, 3, 4, 5, 6]) run(flood, `flood ${n}`);
  run(other, 'other');
  const turns: string[][] = [];
  for (let turn = 0; turn < 6; turn += 1) {
    if (ran.length > 0) turns.push(ran);
    ran = [];
    await nextTurn();
  }
  expect(turns).toEqual([
    ['flood 1', 'flood 2'],
    ['flood 3', 'other'],
    ['flood 4', 'flood 5'],
    ['flood 6'],
  ]);
  run(flood, 'at once');
  expect(ran).toEqual(['at once']);
});
