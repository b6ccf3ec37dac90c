import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { openAddress, queryOf } from '../../../src/ui/course/address.ts';
import { CATALOGUE, scenarioNamed } from '../../../src/course/catalogue.ts';
import { actsOf, afterActs, type Timeline } from '../../../src/ui/course/timeline.ts';
import { encodePlay } from '../../../src/course/engine/link.ts';
import { type Act, sceneAfter } from '../../../src/course/engine/play.ts';

function playOf(...acts: readonly Act[]): string {
  return `play=${encodePlay({ setting: scenarioNamed('many').setting, acts })}`;
}

describe('the address of a story', () => {
  it('opens the same scene, whatever the reader did', () => {
    const picks = fc.array(fc.nat(), { maxLength: 25, size: 'max' });
    const property = fc.property(
      fc.constantFrom(...CATALOGUE),
      fc.nat(),
      picks,
      (scenario, start, numbers) => {
        const sceneOf = (one: Timeline) =>
          sceneAfter(scenario.setting, actsOf(one).slice(0, one.step));
        let timeline: Timeline = {
          branches: [scenario.acts],
          branch: 0,
          step: start % (scenario.acts.length + 1),
        };
        for (const number of numbers) {
          const { possible } = sceneOf(timeline);
          const act = possible[number % possible.length] ?? { type: 'wait' };
          timeline = afterActs(timeline, [
            act.type === 'propose' ? { ...act, value: '猫 &?.' } : act,
          ]);
        }
        const opened = openAddress(scenario.name, new URLSearchParams(queryOf(scenario, timeline)));
        expect(opened.type === 'story' ? sceneOf(opened.timeline) : opened).toEqual(
          sceneOf(timeline),
        );
      },
    );
    fc.assert(property, { numRuns: 25 });
  });

  it.each([
    ['mny', '', 'no scenario called "mny"'],
    ['many', 'step=26', 'steps 0 to 25'],
    ['many', 'step=-1', 'step "-1"'],
    ['many', 'play=', 'missing or changed'],
    ['single', playOf(), 'does not belong to the scenario "single"'],
    ['many', playOf({ type: 'restart', who: 'A1' }), 'Step 1 of the story'],
    ['many', playOf({ type: 'wait', ticks: 1000 }, { type: 'wait' }), '1000 ticks'],
  ])('says what is wrong with %s?%s', (name, query, reason) => {
    expect(openAddress(name, new URLSearchParams(query))).toMatchObject({
      reason: { en: expect.stringContaining(reason) },
    });
  });
});
