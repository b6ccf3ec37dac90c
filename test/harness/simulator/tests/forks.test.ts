import { expect, test } from 'vitest';
import { PROBES } from '../probes/probes.ts';
import { World } from '../world.ts';

test('the history of the majority continues after every kind of fork', () => {
  const worlds = Array.from(
    { length: 12 },
    (_, at) => new World({ seed: at + 1, plan: { forks: true } }),
  );
  const reached: string[] = worlds.flatMap((world) => world.run().probes);
  const kinds = Object.keys(PROBES).filter((name) => name.startsWith('fork'));
  expect(kinds.filter((name) => !reached.includes(name))).toEqual([]);
});
