/**
 * A log that cannot be written never blocks the replica: lines are dropped and counted, and the log
 * says how many are missing.
 *
 * These tests leave the descriptors of their logs open. A log keeps trying to report what is
 * missing, and would otherwise write that to a socket of the next test.
 */
import { constants, openSync, readFileSync, readSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { LogOutput } from '../../src/process/log-output.ts';
import { makeFolder, openPipe, type Pipe } from '../support/pipe.ts';
import { WITHOUT_DEV_FULL } from '../support/platform.ts';

const LINES = 10_000;
const SMALL_BYTES = 262_144;
const LIMIT_MS = 5000;

test('a reader that has stopped blocks nobody, and later learns how many lines it has missed', async () => {
  const pipe = openPipe();
  const output = new LogOutput({ fd: pipe.writer, blocks: false }, report, SMALL_BYTES);
  for (let line = 0; line < LINES; line += 1) output.write(lineOf(line));
  const { dropped } = output;
  expect(dropped).toBeGreaterThan(0);
  const text = await readUntil(pipe, (read) => read.includes('missing'));
  const lines = text.trimEnd().split('\n');
  expect(lines.pop()).toBe(`${dropped} missing`);
  expect(lines).toHaveLength(LINES - dropped);
  expect(lines).toEqual(lines.map((_, line) => lineOf(line).trimEnd()));
  expect(output.dropped).toBe(dropped);
});

test('the lines after a gap follow the line that reports it', async () => {
  const pipe = openPipe();
  const output = new LogOutput({ fd: pipe.writer, blocks: false }, report, SMALL_BYTES);
  for (let line = 0; line < LINES; line += 1) output.write(lineOf(line));
  const { dropped } = output;
  pipe.read();
  output.write('after\n');
  const text = await readUntil(pipe, (read) => read.includes('after'));
  expect(output.dropped).toBeLessThanOrEqual(dropped + 1);
  expect(text.indexOf('missing')).toBeLessThan(text.indexOf('after'));
});

test('without a reader, lines are dropped', () => {
  const pipe = openPipe();
  const output = new LogOutput({ fd: pipe.writer, blocks: false }, report);
  pipe.closeReader();
  output.write('one\n');
  expect(output.dropped).toBe(1);
});

test.for([false, true])(
  'on a full disk, lines are dropped (blocking writes: %s)',
  async (blocks, { skip }) => {
    skip(...WITHOUT_DEV_FULL);
    const fd = openSync('/dev/full', constants.O_WRONLY);
    const output = new LogOutput({ fd, blocks }, report);
    for (const line of [1, 2]) {
      output.write(lineOf(line));
      const isDropped = (): true | undefined => output.dropped === line || undefined;
      await waitFor(isDropped, { what: 'dropped line', limitMs: LIMIT_MS });
    }
    expect(output.dropped).toBe(2);
  },
);

test('finish waits for a slow reader, but not for ever', () => {
  const pipe = openPipe();
  const output = new LogOutput({ fd: pipe.writer, blocks: false }, report, SMALL_BYTES);
  for (let line = 0; line < LINES; line += 1) output.write(lineOf(line));
  output.finish(50);
  expect(output.unwritten).toBeGreaterThan(0);
  const written = pipe.read().split('\n').length - 1;
  expect(written + output.unwritten).toBe(LINES);
});

test('a file gets all lines of a turn with one write', async () => {
  const file = path.join(makeFolder(), 'log');
  const output = new LogOutput({ fd: openSync(file, 'a'), blocks: true }, report);
  for (let line = 0; line < LINES; line += 1) output.write(lineOf(line));
  const left = new Set<number>();
  while (output.unwritten > 0) {
    left.add(output.unwritten);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect([...left].filter((count) => count < LINES - 1)).toEqual([]);
  expect(readFileSync(file, 'utf8')).toBe(allLines());
});

test('drain waits for a reader that is far behind, which gets whole lines', async () => {
  const pipe = openPipe();
  const output = new LogOutput({ fd: pipe.writer, blocks: false }, report);
  for (let line = 0; line < LINES; line += 1) output.write(lineOf(line));
  const pieces: string[] = [];
  const reader = setInterval(() => pieces.push(pipe.read()), 1);
  await output.drain(LIMIT_MS);
  clearInterval(reader);
  expect(pieces.filter((piece) => piece !== '' && !piece.endsWith('\n'))).toEqual([]);
  expect(pieces.join('') + pipe.read()).toBe(allLines());
});

test('finish writes all lines to a file, in order', () => {
  const file = path.join(makeFolder(), 'log');
  const fd = openSync(file, 'a+');
  const output = new LogOutput({ fd, blocks: true }, report);
  for (let line = 0; line < 100; line += 1) output.write(lineOf(line));
  output.finish(LIMIT_MS);
  output.write('last\n');
  const bytes = Buffer.alloc(100_000);
  const text = bytes.toString('utf8', 0, readSync(fd, bytes, 0, bytes.length, 0));
  const expected = Array.from({ length: 100 }, (_, line) => lineOf(line)).join('');
  expect(text).toBe(`${expected}last\n`);
});

function allLines(): string {
  return Array.from({ length: LINES }, (_, line) => lineOf(line)).join('');
}

function lineOf(line: number): string {
  return `line ${line} ${'x'.repeat(100)}\n`;
}

function report(dropped: number): string {
  return `${dropped} missing\n`;
}

async function readUntil(pipe: Pipe, isEnough: (text: string) => boolean): Promise<string> {
  let text = '';
  const look = (): true | undefined => {
    text += pipe.read();
    return isEnough(text) || undefined;
  };
  await waitFor(look, { what: 'rest of the log', limitMs: LIMIT_MS });
  return text;
}
