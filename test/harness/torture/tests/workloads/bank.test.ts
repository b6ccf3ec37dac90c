import { expect, test } from 'vitest';
import { bankWorkload } from '../../workloads/bank.ts';
import { isRecord } from '../../../checkers/json.ts';
import { memoryRun } from './memory-run.ts';

test('records transfers with the balances that they depend on', async () => {
  const memory = await memoryRun();
  await memory.run(bankWorkload());
  const transfers = memory.recorder.events.filter(
    ({ f, type }) => f === 'transfer' && type === 'invoke',
  );
  expect(transfers.length).toBeGreaterThan(10);
  for (const { value } of transfers) {
    const { from, to, if: expected } = isRecord(value) ? value : {};
    const accounts = new Set(Object.keys(isRecord(expected) ? expected : {}));
    expect(accounts).toEqual(new Set([from, to]));
  }
});
