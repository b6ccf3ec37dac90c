import { expect, test } from 'vitest';
import { staleReadsWorkload } from '../../workloads/stale-reads.ts';
import { memoryRun } from './memory-run.ts';

const MINUTE_US = 60_000_000;

test('reports reads that are much older than allowed, even if the server claims otherwise', async () => {
  const memory = await memoryRun();
  const workload = staleReadsWorkload();
  await memory.run(workload);
  const { events } = memory.recorder;
  const asked = events.find(({ value }) => JSON.stringify(value).includes('maxStalenessMs'));
  if (asked === undefined) throw new Error('no read limited its staleness');
  // A minute after the end, the same read gets the value from before the first write.
  const time = (events.at(-1)?.time ?? 0) + MINUTE_US;
  const late = { ...asked, process: 1_000_000, time };
  const response = { ...late, type: 'ok', value: { revision: 0, value: null } } as const;
  const [check] = workload.check([...events, late, response], true);
  expect(check?.findings.map(({ text }) => text.split(':')[0])).toContain('tooStale');
});
