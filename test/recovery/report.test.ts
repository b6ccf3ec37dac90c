/** What `synod recover` tells the operator about damaged directories. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { slotLines, summaryLines, survivorLines } from '../../src/cli/recover/report.ts';
import { planRecovery } from '../../src/recovery/plan.ts';
import { KINDS } from '../storage/state-kinds.ts';
import {
  accepted,
  damageItem,
  folder,
  put,
  readAll,
  writeDirectory,
  type Written,
} from './directories.ts';

function directory(more: Partial<Written> = {}): Promise<string> {
  const batches = [1, 2, 3].map((slot) => [accepted(slot, put(`key ${slot}`, `value ${slot}`))]);
  return writeDirectory(join(folder(), 'data'), {
    batches,
    chosenUpTo: 3,
    appliedUpTo: 3,
    ...more,
  });
}

async function reportOn(...roots: readonly string[]): Promise<string> {
  const read = await readAll(roots);
  const plan = planRecovery(read, { pastLost: false });
  const survivors = read.survivors.flatMap((one) => survivorLines(one, read));
  return [...survivors, ...slotLines(plan, false), ...summaryLines(plan, read)].join('\n');
}

test.each(KINDS)('says whether a damaged state is used: %s', async (kind) => {
  const root = await directory({ kind });
  await damageItem(root, kind, 2);
  expect(await reportOn(root)).toContain('state: damaged; it had reached slot 3, and is not used');

  rmSync(join(root, 'log'), { recursive: true });
  const report = await reportOn(root);
  expect(report).toContain(
    'state: damaged; it had reached slot 3, and its intact records are used',
  );
  expect(report).not.toMatch(/not usable|cannot be used/);

  rmSync(join(root, 'state'), { recursive: true });
  expect(await reportOn(root)).toContain('state: missing or unreadable');
});

test('names a damaged file once', async () => {
  const root = await directory();
  writeFileSync(join(root, 'identity.json'), 'x');
  expect((await reportOn(root)).match(/identity\.json/g)).toHaveLength(1);
});

function voted(id: number): Promise<string> {
  const batches = [[accepted(1, put('key', `by ${id}`), id)]];
  return directory({ id, batches, chosenUpTo: 0, appliedUpTo: 0 });
}

test('names a slot with several commands once', async () => {
  const report = await reportOn(await voted(1), await voted(2));
  expect(report.match(/slot 1, epoch 1/g)).toHaveLength(1);
  expect(report).toMatch(/slot 1, epoch 1.*\n {2}recovered: .*\n {2}not recovered: /);
});
