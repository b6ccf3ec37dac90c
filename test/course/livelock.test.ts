import { expect, test } from 'vitest';
import { SCENARIOS } from '../../src/course/catalogue.ts';
import { readStory, type Scenario } from '../../src/course/engine/scenario.ts';
import { sceneAfter } from '../../src/course/engine/scene.ts';
import { rivalsIn } from '../../src/course/livelock.ts';

const UNNAMED = { en: '', 'zh-CN': '' };

function rivalsAt({ actions, setting }: Scenario, step = actions.length): readonly string[] {
  return rivalsIn(sceneAfter(setting, actions.slice(0, step)));
}

function rivalsAfter(...lines: readonly string[]): readonly string[] {
  const script = lines.join('\n');
  return rivalsAt(readStory({ name: 'test', title: UNNAMED, sentence: UNNAMED, script }));
}

const ONE_VALUE = ['processes P1 P2 A1 A2 A3', 'propose P1 cat', 'propose P2 dog'];
const prepare = (who: string, to: string): string => `deliver prepare ${who} > ${to}`;
const duel = (to: string): string[] => [
  prepare('P1', to),
  prepare('P2', to),
  'campaign P1',
  prepare('P1', to),
  'campaign P2',
  prepare('P2', to),
];

test('only the scenarios about a livelock ever have one', () => {
  const named = SCENARIOS.filter((scenario) =>
    scenario.actions.some((_, step) => rivalsAt(scenario, step + 1).length > 0),
  ).map(({ name }) => name);
  expect(named).toContain('livelock');
  expect(named.filter((name) => !name.startsWith('livelock'))).toEqual([]);
});

test('a livelock begins when both have come back, and ends with a choice', () => {
  expect(rivalsAfter(...ONE_VALUE, ...duel('A1 A2').slice(0, -1))).toEqual([]);
  expect(rivalsAfter(...ONE_VALUE, ...duel('A1 A2'))).toEqual(['P1', 'P2']);
  expect(rivalsAfter(...ONE_VALUE, ...duel('A1 A2'), 'deliver rest')).toEqual([]);
});

test('a livelock needs the promises of a majority, and rivals that run', () => {
  expect(rivalsAfter(...ONE_VALUE, ...duel('A1'))).toEqual([]);
  expect(rivalsAfter(...ONE_VALUE, ...duel('A1 A2'), 'crash P1')).toEqual([]);
});

test('replicas can have a livelock too', () => {
  // R3 is loyal to each candidate until its timer runs out.
  const turns = ['R1', 'R2', 'R1', 'R2'].flatMap((who) => [
    `campaign ${who}`,
    prepare(who, 'R3'),
    'tick R3 100',
  ]);
  expect(rivalsAfter('processes R1 R2 R3', ...turns)).toEqual(['R1', 'R2']);
  expect(rivalsAfter('processes R1 R2 R3', ...turns, 'deliver rest')).toEqual([]);
});
