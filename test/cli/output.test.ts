import { describe, expect, test } from 'vitest';
import { displayWidth } from '../../src/cli/display-width.ts';
import { Output, type Sink } from '../../src/cli/output.ts';
import { amount, Progress } from '../../src/cli/progress.ts';

class Paper implements Sink {
  readonly isTTY: boolean;
  text = '';

  constructor(isTTY: boolean) {
    this.isTTY = isTTY;
  }

  write(chunk: string | Uint8Array): boolean {
    this.text += typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString();
    return true;
  }

  once(): void {}
}

function outputTo(isTTY: boolean): Output {
  return new Output(new Paper(isTTY), new Paper(true), {});
}

function print(isTTY: boolean, environment: Readonly<Record<string, string>>): string {
  const paper = new Paper(isTTY);
  const out = new Output(paper, new Paper(true), environment);
  out.table(
    ['KEY', 'REVISION'],
    [
      ['配置', '1'],
      ['a', ''],
      ['café', '22'],
    ],
  );
  out.done(42, performance.now());
  return paper.text.replace(/\d+\.\d ms/, '1.8 ms');
}

describe('output', () => {
  test('a terminal gets columns that Chinese keys do not break', () => {
    expect(print(true, { NO_COLOR: '1' })).toBe(
      'KEY   REVISION\n配置  1\na\ncafé  22\nok  revision 42  1.8 ms\n',
    );
  });

  test('a pipe gets tabs and no colours', () => {
    expect(print(false, {})).toBe(
      'KEY\tREVISION\n配置\t1\na\t\ncafé\t22\nok\trevision 42\t1.8 ms\n',
    );
  });

  test('NO_COLOR turns colours off', () => {
    expect(print(true, {})).toContain('\u001B[1mKEY');
    expect(print(true, { NO_COLOR: '1' })).not.toContain('\u001B');
    expect(print(true, { NO_COLOR: '' })).toContain('\u001B');
  });

  const HARMFUL = 'a\u001B[2J\u009B\u202E\r\b\u007F世';
  const ways: Readonly<Record<string, (out: Output) => unknown>> = {
    bytes: (out) => out.bytes(Buffer.from(HARMFUL)),
    line: (out) => out.line(HARMFUL),
    fields: (out) => out.fields('x', HARMFUL),
    verdict: (out) => out.verdict(true, HARMFUL),
    pairs: (out) => out.pairs([['x', HARMFUL]]),
    table: (out) => out.table(['X'], [[HARMFUL]]),
    note: (out) => out.note(HARMFUL),
  };

  test.each(Object.entries(ways))('%s: a terminal gets text, a pipe the bytes', async (_, way) => {
    const [terminal, pipe] = [new Paper(true), new Paper(false)];
    for (const paper of [terminal, pipe]) await way(new Output(paper, paper, {}));
    expect(terminal.text).toContain(String.raw`a\u001b[2J\u009b\u202e\r\b\u007f` + '世');
    expect(pipe.text).toContain(HARMFUL);
  });

  test('JSON on a terminal keeps its meaning', () => {
    const paper = new Paper(true);
    new Output(paper, paper, {}).json({ key: HARMFUL });
    expect(paper.text).toMatch(/^[ -~世]+\n$/);
    expect(JSON.parse(paper.text)).toEqual({ key: HARMFUL });
  });

  test.each([true, false])('a name cannot add a line or a column to a list', (isTTY) => {
    const paper = new Paper(isTTY);
    new Output(paper, paper, {}).fields('a\nb\tc');
    expect(paper.text).toBe('a\\nb\\tc\n');
  });
});

test.each([
  ['abc', 3],
  ['中文', 4],
  ['한국어', 6],
  ['ｶﾀｶﾅ', 4],
  ['e\u0301', 1],
  ['👩‍👩‍👧', 2],
  ['', 0],
])('%s takes %i columns', (text, width) => expect(displayWidth(text)).toBe(width));

test.each([
  ['18856ms', '18.9 s'],
  ['850ms', '850 ms'],
  ['30s', '30 s'],
  ['59999ms', '1 min'],
  ['90s', '1 min 30 s'],
  ['3600001ms', '1 h'],
  ['36h', '1 d 12 h'],
  ['', ''],
])('people read %s as %s, and programs get it as it is', (exact, rounded) => {
  expect(outputTo(true).duration(exact)).toBe(rounded);
  expect(outputTo(false).duration(exact)).toBe(exact);
});

test('progress shows the rate and the time left', async () => {
  const notes = new Paper(true);
  const progress = new Progress(new Output(new Paper(false), notes, {}), {
    unit: 'bytes',
    total: 4_000_000,
  });
  const untilMs = performance.now() + 250;
  while (performance.now() < untilMs) progress.at(1_000_000);
  // The process may have stalled until the end of the loop.
  progress.at(1_000_000);
  expect(notes.text).toMatch(/1 MB {2}[\d.]+ MB\/s {2}25% {2}\d+ s left/);
  progress.end();
  expect(notes.text.endsWith('\r\u001B[K')).toBe(true);
  expect(amount(1234, 'keys')).toBe('1,234 keys');
  expect(amount(1_500_000, 'bytes')).toBe('1.5 MB');
});
