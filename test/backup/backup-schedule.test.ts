import { expect, test } from 'vitest';
import { keepTakingBackups } from '../../src/backup/backup-schedule.ts';
import { THIS_MACHINE } from '../../src/backup/machine.ts';
import { Destination, streamOf } from '../harness/simulator/backups/destination.ts';

test('after a failed backup, one that cannot be verified replaces no older one', async () => {
  const destination = new Destination(false);
  const names = [1, 2].map((n) => `synod-20300101T000000Z-n${n}-r1-${'a'.repeat(32)}.backup.age`);
  for (const name of names) destination.objects.set(name, Buffer.from('age-encryption.org/v1\n'));
  const failedSteps: string[] = [];
  const schedule = keepTakingBackups({
    store: destination.open(),
    machine: { ...THIS_MACHINE, sleep: () => Promise.reject(new Error('one round is over')) },
    reporter: { note() {}, meter: () => ({ at() {}, end() {} }) },
    suffix: '.age',
    everyMs: 3_600_000,
    keep: 1,
    snapshot: () => streamOf(Buffer.from('cut off')),
    save: async () => undefined,
    onFailure: async (_failure, step) => void failedSteps.push(step),
  });
  await expect(schedule).rejects.toThrow('one round is over');
  expect(failedSteps).toEqual(['backup']);
  expect([...destination.objects.keys()]).toEqual(names);
});
