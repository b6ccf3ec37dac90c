/** While a flush has not ended, only the disk can tell how far the log may be trimmed. */
import { expect, test } from 'vitest';
import { Compactions } from '../../ghost/compactions.ts';
import { Probes } from '../../probes/probes.ts';

function trimAt(floor: number, slotOnDisk: number): void {
  const compactions = new Compactions(new Probes());
  compactions.flushed(1, 56);
  compactions.appended(1, [], floor, () => slotOnDisk);
}

test('the log may be trimmed up to the state on the disk, and no further', () => {
  expect(() => trimAt(58, 58)).not.toThrow();
  expect(() => trimAt(58, 57)).toThrow(/trimmed slots are in the durable state/);
});
