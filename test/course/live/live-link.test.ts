import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { VOTING_RULES } from '../../../src/course/engine/run.ts';
import { liveQueryOf, openLiveQuery } from '../../../src/course/live/live-link.ts';
import {
  type Deed,
  KEPT_TICKS,
  LAST_TICK,
  LiveRun,
  SETTING,
  type TimedDeed,
} from '../../../src/course/live/live-run.ts';

const replica = fc.constantFrom(...SETTING.actors);
const anyDeed: fc.Arbitrary<Deed> = fc.oneof(
  fc.constant({ type: 'write' } as const),
  fc.record({ type: fc.constantFrom('crash', 'restart'), who: replica }),
  fc.record({ type: fc.constantFrom('cut', 'heal'), from: replica, to: replica }),
  fc.record({ type: fc.constantFrom('break', 'mend'), rule: fc.constantFrom(...VOTING_RULES) }),
  fc.record({ type: fc.constant('drop' as const), message: fc.nat(200) }),
);

function opened(deeds: readonly TimedDeed[], tick: number): LiveRun {
  const story = openLiveQuery(new URLSearchParams(liveQueryOf({ deeds, tick })));
  if (story.type === 'problem') throw new Error(story.reason.en);
  return new LiveRun('en', story.deeds, story.tick);
}

test('a link opens the same run, also with deeds that are still to come', () => {
  const steps = fc.array(fc.tuple(fc.nat(60), anyDeed), { maxLength: 15, size: 'max' });
  const property = fc.property(steps, fc.nat(200), (deeds, rewound) => {
    const run = new LiveRun('en');
    for (const [ticks, deed] of deeds) run.perform(run.latestTick + ticks, [deed]);
    const tick = Math.max(run.firstTick, run.latestTick - rewound);
    const end = run.latestTick + 50;
    const other = opened(run.deeds, tick);
    for (const at of [tick, end]) expect(other.frameAt(at)).toEqual(run.frameAt(at));
    expect(other.moments).toEqual(run.moments);
  });
  fc.assert(property, { numRuns: 20 });
});

test('a long run opens with its last minute, and still tells of an old violation', () => {
  const run = new LiveRun('en');
  const cuts = SETTING.actors.flatMap((other): Deed[] => [
    { type: 'cut', from: 'R1', to: other },
    { type: 'cut', from: other, to: 'R1' },
  ]);
  run.perform(run.latestTick, [{ type: 'break', rule: 'majority' }, ...cuts]);
  run.perform(2 * KEPT_TICKS, [{ type: 'crash', who: 'R5' }]);
  const other = opened(run.deeds, run.latestTick);
  expect(other.firstTick).toBe(KEPT_TICKS);
  expect(other.frameAt(run.latestTick)).toEqual(run.frameAt(run.latestTick));
  expect(other.frameAt(KEPT_TICKS).news.kind).toBe('twoValues');
});

test.each<[string, readonly TimedDeed[], number]>([
  ['before the start', [], 3],
  ['after the end', [], LAST_TICK + 1],
  ['between two ticks', [], 200.5],
  ['with a deed after the end', [{ tick: LAST_TICK + 1, deed: { type: 'write' } }], 200],
  ['with a deed that has no button', [{ tick: 200, deed: { type: 'wipe', who: 'R1' } }], 200],
])('a link %s is refused', (_, deeds, tick) => {
  expect(() => opened(deeds, tick)).toThrow('does not describe a run of the sandbox');
});
