import { expect, test } from 'vitest';
import { Archive } from '../../src/backup/archive.ts';
import { goalOf } from '../../src/backup/restore-goal.ts';
import { Destination, streamOf } from '../harness/simulator/backups/destination.ts';

/** The log file of revision N is dated at the Nth of these seconds. The base is from second 900. */
async function goalAt(seconds: readonly number[], target: number) {
  const archive = new Archive(new Destination(false).open(), { clusterId: 'c', recipients: [] });
  await archive.writeBase({ slot: 0, revision: 0, wallMs: 900_000 }, streamOf(Buffer.of(1)));
  for (const [at, second] of seconds.entries()) {
    const slot = at + 1;
    await archive.writeLog(
      { first: slot, slot, revision: slot, wallMs: second * 1_000 },
      Buffer.of(1),
    );
  }
  return goalOf(archive, { timeMs: target * 1_000 });
}

test.for([
  ['passed it, and went back', [1000, 1010, 100, 1100], 1005, [1, 3]],
  ['was ahead for a while', [1000, 9000, 1020, 1030], 1025, [1, 3]],
  ['went back without a write, and jumped over it', [1000, 100, 110, 1100], 1050, [1, 3]],
  ['went back without a write, and stayed behind', [1000, 985, 1002, 1010], 1005, [1, 3]],
] as const)('a time is ambiguous if the clock %s', async ([, seconds, target, revisions]) => {
  await expect(goalAt(seconds, target)).rejects.toMatchObject({
    problem: 'ambiguous-time',
    instead: revisions.map((revision) => ({ revision })),
  });
});

test.for([
  ['before the clock jumped ahead', [1000, 1010, 9000, 1030], 1005, 1],
  ['after the clock was corrected', [1000, 100, 1100, 1110], 1105, 3],
  ['soon after the clock went back a little', [1000, 998, 1003, 1010], 1005, 3],
] as const)('a time %s has one slot', async ([, seconds, target, slot]) => {
  expect(await goalAt(seconds, target)).toMatchObject({ slot });
});
