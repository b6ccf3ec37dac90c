import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NO_TIMERS, type Timer } from '../../../src/kv/leases/lease-timers.ts';

/** Dense ids, and ids that share their low digits, as those of etcd's clients do. */
const anyLease = fc.oneof(
  fc.integer({ min: 1, max: 300 }),
  fc.integer({ min: 1, max: 40 }).map((high) => high * 2 ** 47 + 7),
);
const anyTimer = fc.record({ lease: anyLease, untilMs: fc.nat(1_000), renewals: fc.nat(3) });
const anySteps = fc.array(fc.oneof(anyTimer, anyTimer, anyLease), { maxLength: 600, size: 'max' });

const sorted = (timers: Iterable<Timer>) => [...timers].toSorted((a, b) => a.lease - b.lease);

function after(steps: readonly (Timer | number)[], table = NO_TIMERS) {
  return steps.reduce(
    (timers, step) => (typeof step === 'number' ? timers.without(step) : timers.with(step)),
    table,
  );
}

function modelOf(steps: readonly (Timer | number)[]): Map<number, Timer> {
  const model = new Map<number, Timer>();
  for (const step of steps) {
    if (typeof step === 'number') model.delete(step);
    else model.set(step.lease, { ...step });
  }
  return model;
}

test('the table behaves like a map, whatever the order of its changes', () => {
  fc.assert(
    fc.property(anySteps, fc.nat(1_000), fc.integer({ min: 1, max: 40 }), (steps, timeMs, page) => {
      const [timers, model] = [after(steps), modelOf(steps)];
      const all = sorted(model.values());
      const pages = Array.from({ length: Math.ceil(timers.size / page) }, (_, at) =>
        timers.slice(at * page, page),
      );
      expect(sorted(pages.flat())).toEqual(all);
      expect(all.map(({ lease }) => timers.get(lease))).toEqual(all);
      expect(timers.nextMs).toBe(Math.min(...all.map(({ untilMs }) => untilMs)));
      const due = all.filter(({ untilMs }) => untilMs <= timeMs);
      expect(sorted(timers.due(timeMs, Infinity))).toEqual(due);
      const earliest = due.map(({ untilMs }) => untilMs).toSorted((a, b) => a - b);
      expect(timers.due(timeMs, page).map(({ untilMs }) => untilMs)).toEqual(
        earliest.slice(0, page),
      );
      expect(timers.sum).toBe(after(all).sum);
    }),
  );
});

test('the changes since an earlier version are exactly what differs, and change the sum', () => {
  fc.assert(
    fc.property(anySteps, anySteps, (first, then) => {
      const earlier = after(first);
      const later = after(then, earlier);
      const [old, now] = [modelOf(first), modelOf([...first, ...then])];
      const differing = [...new Set([...old.keys(), ...now.keys()])].filter(
        (lease) => JSON.stringify(old.get(lease)) !== JSON.stringify(now.get(lease)),
      );
      const expected = new Map(differing.map((lease) => [lease, now.get(lease)]));
      expect(later.changesSince(earlier)).toEqual(expected);
      expect(later.sum === earlier.sum).toBe(expected.size === 0);
    }),
  );
});
