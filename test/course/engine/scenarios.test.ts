/** The web UI plays each scenario as the transcripts tell it, message by message. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { sceneAfter } from '../../../src/course/engine/scene.ts';
import { SCENARIOS } from '../../../src/course/catalogue.ts';
import { Transcript } from '../../../src/course/terminal/transcript.ts';

/** The lines of events, by number. A transcript may leave some out. */
function eventsOf(text: string): ReadonlyMap<string, string> {
  const lines = [...text.matchAll(/^ +(\d+) {4}.*$/gm)];
  return new Map(lines.map(([line, number = '']) => [number, line]));
}

describe('a scenario of the web UI', () => {
  it.each(SCENARIOS)('$name tells what its transcript tells', ({ actions, name, setting }) => {
    const scene = sceneAfter(setting, actions);
    expect(scene.ignored).toEqual([]);
    const transcript = new Transcript(setting, 'en');
    transcript.take(scene.moments);
    const played = eventsOf(transcript.text());
    const written = eventsOf(readFileSync(`test/scenarios/transcripts/${name}.txt`, 'utf8'));
    for (const [number, line] of written) expect(played.get(number)).toBe(line);
    // These leave out what a reader would not read.
    expect(played.size > written.size).toBe(['multi', 'blackbox'].includes(name));
  });

  it.each(SCENARIOS)(
    '$name has a moment for each step, unless only time passes',
    ({ actions, setting }) => {
      const withMoment = new Set(
        sceneAfter(setting, actions).moments.map((moment) => moment.action),
      );
      const silent = actions.filter(
        (_, index) => index >= (setting.startsAt ?? 0) && !withMoment.has(index),
      );
      for (const { type } of silent) expect(['show', 'tick', 'wait']).toContain(type);
    },
  );

  it('blackbox lets out what the transcript says', () => {
    const { actions, setting } = SCENARIOS.find(({ name }) => name === 'blackbox') ?? {};
    const scene = sceneAfter(setting ?? { actors: [] }, actions ?? []);
    const learned = scene.moments.flatMap((moment) => moment.learned ?? []);
    expect(new Set(learned)).toEqual(new Set(['dog']));
  });

  it.each(SCENARIOS)('$name chooses a second value only if a rule is broken', (scenario) => {
    const { moments } = sceneAfter(scenario.setting, scenario.actions);
    const isBroken = [
      'forgetful',
      'one-is-enough',
      'own-value',
      'broken-promise',
      'late-accept',
      'old-disk',
      'no-witness',
      'two-majorities',
    ];
    expect(moments.some(({ isSecondValue }) => isSecondValue === true)).toBe(
      isBroken.includes(scenario.name),
    );
  });

  it.each(SCENARIOS)(
    '$name is told in both languages',
    ({ actions, notes, sentence, setting, title }) => {
      for (const text of [title, sentence, ...notes.map((note) => note.text)]) {
        expect(text.en).not.toMatch(/\p{Script=Han}/u);
        expect(text['zh-CN']).toMatch(/\p{Script=Han}/u);
      }
      const { moments } = sceneAfter(setting, actions, 'zh-CN');
      for (const { why } of moments) expect(why.sentence).toMatch(/\p{Script=Han}/u);
    },
  );
});
