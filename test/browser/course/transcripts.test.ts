/** The browser plays each scenario as its golden transcript tells it, message by message. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { STORIES } from '../../../src/course/engine/stories.ts';
import { play } from '../../scenarios/scenario.ts';
import { hasBrowser, sharedPage } from '../support/page.ts';
import { events, stepToEnd } from './reader.ts';

const page = sharedPage();

const MARGIN = 8;
const LANE_WIDTH = 7;

function eventLines(transcript: string): readonly string[] {
  return transcript.match(/^ +\d+ {4}.*$/gm) ?? [];
}

/** Reads a line of a transcript. Its arrow tells the sender and the receiver. */
function readLine(line: string, names: readonly string[]) {
  const end = MARGIN + names.length * LANE_WIDTH;
  const lanes = line.slice(MARGIN, end);
  const nameAt = (sign: RegExp) => names[Math.round(lanes.search(sign) / LANE_WIDTH)];
  const [told = '', choice] = line.slice(end).trim().split(' -- ');
  const [text = '', facts = ''] = told.split(/ {2,}|(?<=\)|\) lost) (?=[A-Z]\d|late|the link)/);
  const route = lanes.includes('o') ? ` from ${nameAt(/o/)} to ${nameAt(/[<>x]/)}` : '';
  return {
    start: `${Number(line.slice(0, MARGIN))}, ${text.replace(/ lost$/, '')}${route}`,
    facts: facts.split('; '),
    isLost: lanes.includes('x'),
    isLearned: /learns|executes/.test(facts),
    isChosen: choice !== undefined,
    isSecond: line.includes('AS WELL'),
  };
}

describe.skipIf(!hasBrowser)('a scenario in the browser', () => {
  test.each(STORIES)('$name', async ({ name, script }) => {
    // Some golden files leave lines out. The same script without `quiet` supplies them.
    const whole = play(script.replaceAll(/^ *quiet.*$/gm, '')).text;
    const golden = readFileSync(`test/scenarios/transcripts/${name}.txt`, 'utf8');
    expect(eventLines(whole)).toEqual(expect.arrayContaining([...eventLines(golden)]));
    const lines = eventLines(script.includes('quiet') ? whole : golden);
    const processes = /processes (.*)/.exec(script)?.[1]?.split(' ') ?? [];
    const names = /^ *clients/m.test(script) ? [...processes, 'C'] : processes;

    const { complaints, tab } = await page().open(`learn/${name}`);
    await stepToEnd(tab);
    const shown = await events(tab);
    expect(shown).toHaveLength(lines.length);
    for (const [row, line] of lines.entries()) {
      const wanted = readLine(line, names);
      const event = shown[row] ?? '';
      expect({
        start: event.slice(0, wanted.start.length),
        facts: wanted.facts.filter((fact) => event.includes(fact)),
        isLost: event.includes(', lost'),
        isLearned: /learns|executes/.test(event),
        isChosen: event.includes('is chosen'),
        isSecond: event.includes('as well'),
      }).toEqual(wanted);
    }
    const arrows = tab.locator('.lanes-row:not(.lanes-under-way) .lanes-text-message');
    expect(await arrows.allTextContents()).toEqual(
      lines.flatMap(
        (line) => /^\d+, (.*) from \w\d? to/.exec(readLine(line, names).start)?.[1] ?? [],
      ),
    );
    expect(complaints).toEqual([]);
  });
});
