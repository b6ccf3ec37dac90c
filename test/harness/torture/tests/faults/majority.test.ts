import { expect, test, vi } from 'vitest';
import { freePorts } from '../../../../../src/dev/processes/ports.ts';
import { lastsWhileServed, mustContinue } from '../../faults/majority.ts';

test.each([
  [[1, 2], 3, 5_000, true],
  [[1], 3, 5_000, false],
  [[1, 2], 4, 5_000, false],
  [[1, 2], 3, 3_000, false],
])(
  'whether %j of %i replicas must continue within %i ms: %s',
  (side, members, lastsMs, expected) => {
    expect(mustContinue({ side, members, lastsMs })).toBe(expected);
  },
);

test('reports a majority that answers no write', async () => {
  const [port = 0] = await freePorts(1);
  const members = [1, 2, 3].map((id) => ({ id, clientUrl: `http://127.0.0.1:${port}` }));
  const findings: (string | undefined)[] = [];
  let now = 0;
  const time = vi.spyOn(performance, 'now').mockImplementation(() => (now += 200));
  const context = {
    cluster: { members: () => members },
    isOver: () => false,
    lasts: () => Promise.resolve(),
    expect: (_what: string, finding: string | undefined) => void findings.push(finding),
  };
  await lastsWhileServed(context, 5_000, [1, 3]);
  time.mockRestore();
  expect(findings).toEqual(['replicas 1, 3 answered no write within 4200 ms of the fault']);
});
