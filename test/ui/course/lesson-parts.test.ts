import { expect, test } from 'vitest';
import { scenarioNamed } from '../../../src/course/catalogue.ts';
import { CHINESE } from '../../../src/ui/course/lesson-chinese.ts';
import { ENGLISH } from '../../../src/ui/course/lesson-english.ts';
import { PARTS } from '../../../src/ui/course/lesson-parts.ts';

/** The scenarios that play in the first part, at the player's 2.2 s a step. */
const PLAYED_MINUTES = ['blackbox', 'single', 'many']
  .map((name) => (scenarioNamed(name).actions.length * 2.2) / 60)
  .reduce((sum, minutes) => sum + minutes);

const textIn = (part: unknown): string =>
  typeof part === 'string'
    ? part
    : Object.values(part ?? {})
        .map(textIn)
        .join(' ');

/** The speeds are those of slow, careful reading. */
test.each([
  { language: 'English', words: ENGLISH, unit: /\S+/g, perMinute: 170 },
  { language: 'Chinese', words: CHINESE, unit: /\p{Script=Han}|\w+/gu, perMinute: 270 },
])('the first part takes at most ten minutes in $language', ({ perMinute, unit, words }) => {
  const text = textIn([words.lead, ...PARTS[0].chapters.map((name) => words[name])]);
  const minutes = (text.match(unit)?.length ?? 0) / perMinute + PLAYED_MINUTES;
  expect(minutes).toBeGreaterThan(5);
  expect(minutes).toBeLessThanOrEqual(10);
});
