/**
 * The scenarios of the course, docs/learn/paxos.md, against their transcripts. To write the
 * transcripts and the drawings in both languages again, after a change or for a script of your own,
 * run `SYNOD_GOLDEN=write npx vitest run test/scenarios`, and read the difference.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { STORIES } from '../../src/course/engine/stories.ts';
import type { Language } from '../../src/course/engine/words.ts';
import { play } from './scenario.ts';

const SCRIPTS = join(import.meta.dirname, 'scripts');
const TRANSCRIPTS = join(import.meta.dirname, 'transcripts');
const PAGES: readonly (readonly [string, Language])[] = [
  ['docs/learn/paxos.md', 'en'],
  ['docs/learn/paxos.zh-CN.md', 'zh-CN'],
];
/** The scenarios that the course draws. It links the others. */
const DRAWN = [
  'single',
  'many',
  'livelock',
  'blackbox',
  'multi',
  'saved-trip',
  'old-disk',
  'two-majorities',
];
/** ```` ```text NAME ````: the drawing of a scenario. */
const DRAWING = /^```text (?!explore\n)(\S+)\n([^]*?)^```$/gm;

const isWriting = process.env['SYNOD_GOLDEN'] === 'write';
const ownNames = readdirSync(SCRIPTS).map((file) => basename(file, '.txt'));
/** Those of the course, and those that only this folder has. */
const names = [...STORIES.map(({ name }) => name), ...ownNames].toSorted();

function script(name: string): string {
  const story = STORIES.find((each) => each.name === name);
  if (story !== undefined) return story.script;
  return readFileSync(join(SCRIPTS, `${name}.txt`), 'utf8');
}

function count(text: string, part: string): number {
  return text.split(part).length - 1;
}

describe('transcripts', () => {
  it.each(names)('%s runs as its transcript says', (name) => {
    const { text } = play(script(name));
    const file = join(TRANSCRIPTS, `${name}.txt`);
    if (isWriting) writeFileSync(file, text);
    expect(text).toBe(readFileSync(file, 'utf8'));
  });

  it('belong to a script, each of them', () => {
    const drawn = readdirSync(TRANSCRIPTS).map((file) => basename(file, '.txt'));
    expect(drawn.toSorted()).toEqual(names);
  });

  it.each(PAGES)('are drawn in %s as they are', (page, language) => {
    const before = readFileSync(page, 'utf8');
    const after = before.replaceAll(
      DRAWING,
      (_, name: string) => `\`\`\`text ${name}\n${play(script(name), language).text}\`\`\``,
    );
    if (isWriting) writeFileSync(page, after);
    expect(isWriting ? after : before).toBe(after);
    expect([...after.matchAll(DRAWING)].map((match) => match[1])).toEqual(DRAWN);
  });
});

/** What must be in the transcripts, whatever else they say. */
describe('the scenarios show', () => {
  it('single: the second accept chooses, and a second accepted teaches', () => {
    const { text } = play(script('single'));
    expect(text).toContain("A2 promised 1, accepted (1,'cat') -- CHOSEN 'cat'");
    expect(text).toContain("P1 learns 'cat'");
    expect(text).toContain("L1 learns 'cat'");
    expect(text).not.toContain('A3 promised');
  });

  it('many: a late proposer must give up its value', () => {
    const { text } = play(script('many'));
    expect(text).toContain('rejected(1, promised 2)');
    expect(text).toContain("promise(3, accepted (2,'dog'))");
    expect(text).toContain("P1 must propose 'dog', not 'cat'");
    expect(text).toContain("P1 learns 'dog'");
    expect(text).not.toContain("learns 'cat'");
  });

  it('livelock: each round ends as it began, but for the ballots, so it can last for ever', () => {
    const shapes = [1, 2, 3, 50].map((rounds) => {
      return play(script('livelock').replace('repeat 1', `repeat ${rounds}`)).shape;
    });
    expect(new Set(shapes).size).toBe(1);
    const onward = play(`${script('livelock')}\ndeliver accept P1 > A1`);
    expect(shapes).not.toContain(onward.shape);
  });

  it('livelock lasts with a fixed delay, and ends with a random one or with a leader', () => {
    const fixed = script('livelock-fixed-delay').replace('wait 20', 'wait 5000');
    expect(play(fixed).text).not.toContain('CHOSEN');
    for (const name of ['livelock-back-off', 'livelock-leader']) {
      const { text } = play(script(name));
      expect(count(text, 'CHOSEN')).toBe(1);
      expect(text).toMatch(/L1 learns/);
    }
  });

  it('livelock ends with a random delay, for each of 200 seeds', () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const { text } = play(script('livelock-back-off').replace(/seed \d+/, `seed ${seed}`));
      const learned = [...text.matchAll(/(P1|P2|L1) learns '(\w+)'/g)];
      expect(learned).toHaveLength(3);
      expect(new Set(learned.map((match) => match[2])).size).toBe(1);
    }
  });

  it('multi: one phase 1, then accepts only; chosen in any order, executed in slot order', () => {
    const { text } = play(script('multi'));
    expect(count(text, 'promise(')).toBe(1);
    expect(text.indexOf('slot 5 -- CHOSEN')).toBeLessThan(text.indexOf('slot 2 -- CHOSEN'));
    for (const replica of ['R1', 'R2', 'R3']) {
      expect(text).toContain(`${replica} executes NOOP 'cat' 'dog' 'pig' 'bird'`);
    }
  });

  it('blackbox: several values go in, one comes out and stays, for each of 200 seeds', () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const loud = script('blackbox').replace(/^ *quiet.*$/m, '');
      const { text } = play(loud.replace(/seed \d+/, `seed ${seed}`));
      const learned = [...text.matchAll(/(P\d|L1) learns '(\w+)'/g)].map((match) => match[2]);
      expect(learned).toHaveLength(6);
      expect(new Set(learned).size).toBe(1);
      expect(['cat', 'pig', 'bird', 'dog']).toContain(learned[0]);
    }
  });

  it('forgetful: an acceptor that forgets its vote lets two values be chosen', () => {
    const { text } = play(script('forgetful'));
    expect(text).toContain("CHOSEN 'cat'");
    expect(text).toContain("CHOSEN 'dog' AS WELL");
    const careful = script('forgetful').replace('forget A2', '');
    expect(play(careful).text).toContain("P2 must propose 'cat', not 'dog'");
  });

  it('late-accept: two values are chosen unless accepting a ballot also promises it', () => {
    const { text } = play(script('late-accept'));
    expect(text).toContain("A3 promised 1, accepted (2,'cat') -- CHOSEN 'cat'");
    expect(text).toContain("CHOSEN 'bird' AS WELL");
    const careful = play(script('late-accept').replace('break bind', '')).text;
    expect(careful).toMatch(/accept\(1,'bird'\) .*A3 refuses/);
    expect(careful).toContain("P3 must propose 'cat', not 'dog'");
    expect(careful).not.toContain('AS WELL');
  });
});

describe('a script', () => {
  it('that names a message which is not in flight fails, and shows what went before', () => {
    const wrong = 'processes P1 A1 A2 A3 L1\npropose P1 cat\ndeliver promise A1 > P1';
    expect(() => play(wrong)).toThrow(/deliver promise A1 > P1[^]*P1: propose 'cat'/);
  });

  it('that lets two proposers use one round must show whole ballots', () => {
    const wrong = 'processes P1 P2 A1 A2 A3 L1\npropose P1 cat\npropose P2 dog';
    expect(() => play(wrong)).toThrow('propose P2 dog');
    expect(() => play(`ballots full\n${wrong}`)).not.toThrow();
  });

  it('can lose a message and duplicate another', () => {
    const script = `processes P1 A1 A2 A3 L1
      propose P1 cat
      drop prepare P1 > A3
      duplicate prepare P1 > A1
      deliver rest`;
    const { text } = play(script);
    expect(text).toContain('x|');
    expect(text).toContain('prepare(1) lost');
    expect(count(text, 'A1 promised 1')).toBeGreaterThan(1);
    expect(text).toContain("L1 learns 'cat'");
  });

  it('has each paragraph in both languages', () => {
    for (const name of names) {
      const text = script(name);
      expect([name, text.match(/^ *zh /gm)?.length]).toEqual([
        name,
        text.match(/^ *say /gm)?.length,
      ]);
    }
  });
});
