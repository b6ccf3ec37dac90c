import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  afterCheck,
  isAlarming,
  pauseMs,
  UNCHECKED,
} from '../../src/cli/coordination/health-rules.ts';

const limitsOf = fc.record({
  failures: fc.integer({ min: 1, max: 5 }),
  intervalMs: fc.integer({ min: 1, max: 86_400_000 }),
});

test('the key is there exactly if one of the last checks has passed', () => {
  fc.assert(
    fc.property(limitsOf, fc.array(fc.boolean(), { size: 'medium' }), (limits, results) => {
      let health = UNCHECKED;
      expect(health.isUp).toBe(false);
      for (const [at, passed] of results.entries()) {
        health = afterCheck(health, passed, limits);
        const past = results.slice(0, at + 1);
        expect(health.isUp).toBe(past.slice(-limits.failures).includes(true));
        if (!past.includes(true)) continue;
        expect(pauseMs(health, limits)).toBe(limits.intervalMs);
        expect(isAlarming(health, limits)).toBe(!health.isUp);
      }
    }),
  );
});

test('a service that never passes is checked ever less often, and reported once', () => {
  fc.assert(
    fc.property(limitsOf, (limits) => {
      let health = UNCHECKED;
      const states = Array.from({ length: 1_100 }, () => {
        return (health = afterCheck(health, false, limits));
      });
      const pauses = states.map((one) => pauseMs(one, limits));
      expect(pauses).toEqual(pauses.toSorted((a, b) => a - b));
      expect([pauses[0], pauses.at(-1)]).toEqual([
        Math.min(100, limits.intervalMs),
        limits.intervalMs,
      ]);
      expect(states.map((one) => Number(isAlarming(one, limits))).join('')).toMatch(/^0*1+$/);
    }),
    { numRuns: 20 },
  );
});
