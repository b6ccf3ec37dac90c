/** To record the sample again: `SYNOD_GOLDEN=write npx vitest run test/ui/runs/sample-run`. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readTrace } from '../../../src/ui/runs/trace-reader.ts';
import { sampleRun } from '../../harness/simulator/sample-trace.ts';

const FILE = 'src/ui/runs/sample-run.jsonl';

test('the web UI reads its sample run, which shows a change of leader', async () => {
  if (process.env['SYNOD_GOLDEN'] === 'write') writeFileSync(FILE, sampleRun());
  const { elections } = await readTrace(new Blob([readFileSync(FILE, 'utf8')]));
  expect(elections.length).toBeGreaterThan(1);
});
