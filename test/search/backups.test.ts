import { expect, test } from 'vitest';
import { BackupWorld } from '../harness/simulator/backups/backup-world.ts';

async function storyOf(seed: number): Promise<string> {
  const world = new BackupWorld(seed);
  await world.run();
  return world.story.join('\n');
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])('backups keep their promises in world %i', async (seed) => {
  expect(await storyOf(seed)).toContain(': stores ');
});

test('two runs of a world with backups are the same', async () => {
  expect(await storyOf(9)).toBe(await storyOf(9));
});

test('a misspelt name of a fault is refused', async () => {
  const world = new BackupWorld(1, ['writer crashes', 'file is hurt']);
  await expect(world.run()).rejects.toThrow('no fault "file is hurt"');
});
