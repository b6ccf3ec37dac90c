import { expect, test } from 'vitest';
import { readLeaseProblem } from '../../src/config/read-lease-length.ts';
import { configSchema } from '../../src/config/settings-schema.ts';

test.each([
  [176, 0, {}, /three heartbeats of 50 ms: use at least 177 ms/],
  [177, 0, {}, /^fits/],
  [4400, 0, {}, /^fits/],
  [4401, 0, {}, /deadline of 5000 ms: use at most 4400 ms, or raise timing.requestMs/],
  [1000, 0, { requestMs: 500 }, /deadline of 500 ms: raise timing.requestMs/],
  [1000, 800, {}, /two round trips of 800 ms: use at least 2059 ms/],
  [100, 0, { leaseDriftPerMille: 1 }, /too short to detect: use at least 2000 ms/],
])('a read lease of %i ms at a distance of %i ms, with %j', (lengthMs, tripMs, given, said) => {
  const timing = configSchema.shape.timing.parse(given);
  expect(readLeaseProblem(timing, lengthMs, tripMs)?.text ?? 'fits').toMatch(said);
});
