/**
 * The file of the witness returns the last number that it was told, whichever half a power failure
 * damages.
 */
import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { openWitnessFile, type WitnessFile } from '../../../src/storage/log/witness-file.ts';
import { WITHOUT_DEV_FULL } from '../../support/platform.ts';
import { until } from '../../support/until.ts';

const INCARNATION = 'fedcba9876543210fedcba9876543210';
const PAGE_BYTES = 4096;
const HALF_BYTES = 32;

let root: string;
let path: string;
const failures: Error[] = [];

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'synod-witness-'));
  path = join(root, 'witness');
  failures.length = 0;
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function open(incarnation = INCARNATION, file = path): WitnessFile {
  return openWitnessFile(file, { incarnation, onFailed: (error) => failures.push(error) });
}

/** Opens the file again for each number, so that each is written. */
async function tell(...sequences: readonly number[]): Promise<void> {
  for (const sequence of sequences) {
    const witness = open();
    witness.note(sequence);
    await witness.close();
  }
}

async function found(incarnation = INCARNATION): Promise<number | undefined> {
  const witness = open(incarnation);
  await witness.close();
  return witness.found;
}

function edit(change: (bytes: Buffer) => void): void {
  const bytes = readFileSync(path);
  change(bytes);
  writeFileSync(path, bytes);
}

describe('the witness of a log', () => {
  it('has no number at first, and later the last one that it was told', async () => {
    expect(await found()).toBeUndefined();
    expect(statSync(path)).toMatchObject({ size: 2 * PAGE_BYTES });
    expect(statSync(path).mode & 0o777).toBe(0o600);
    await tell(1);
    expect(await found()).toBe(1);
    await tell(2, 3, 2 ** 40);
    expect(await found()).toBe(2 ** 40);
  });

  it('writes numbers that arrived during a write before it is closed', async () => {
    const witness = open();
    for (let sequence = 1; sequence <= 1_000; sequence += 1) witness.note(sequence);
    await witness.close();
    expect(await found()).toBe(1_000);
  });

  it('lets the votes leave first, and then writes without waiting for a timer', async () => {
    const witness = open();
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    witness.note(1);
    // Like the replica loop, which learns of the durable batch after the witness. If the witness
    // had gone first, this number would wait for the timer.
    setImmediate(() => witness.note(2));
    await until(async () => (await found()) === 2);
    await witness.close();
    expect(await found()).toBe(2);
  });

  it('coalesces rapid updates', async () => {
    const witness = open();
    for (let sequence = 1; sequence <= 1_000; sequence += 1) {
      witness.note(sequence);
      await new Promise((resolve) => void setImmediate(resolve));
    }
    const before = readFileSync(path);
    expect([before.readUInt32BE(12), before.readUInt32BE(PAGE_BYTES + 12)]).not.toContain(1_000);
    await witness.close();
    expect(await found()).toBe(1_000);
  });

  it('never goes back to a lower number', async () => {
    await tell(7, 3);
    const witness = open();
    witness.note(9);
    witness.note(8);
    await witness.close();
    expect(await found()).toBe(9);
  });

  it('returns the previous number if the last write was torn', async () => {
    await tell(4, 5);
    for (let torn = 0; torn < HALF_BYTES; torn += 1) {
      const whole = readFileSync(path);
      edit((bytes) => bytes.fill(0xee, PAGE_BYTES + torn, PAGE_BYTES + HALF_BYTES));
      expect(await found()).toBe(4);
      writeFileSync(path, whole);
    }
    expect(await found()).toBe(5);
  });

  it('ignores a half with a flipped bit', async () => {
    await tell(4, 5);
    for (let at = 0; at < HALF_BYTES; at += 1) {
      const whole = readFileSync(path);
      edit((bytes) => bytes.writeUInt8(bytes.readUInt8(PAGE_BYTES + at) ^ 1, PAGE_BYTES + at));
      expect(await found()).toBe(4);
      writeFileSync(path, whole);
    }
  });

  it('keeps the half with the higher number until the other one is written', async () => {
    await tell(4, 5);
    edit((bytes) => bytes.fill(0, PAGE_BYTES));
    await tell(6);
    expect(await found()).toBe(6);
    edit((bytes) => bytes.fill(0, PAGE_BYTES));
    expect(await found()).toBe(4);
  });

  it.each([
    ['empty', () => truncateSync(path, 0)],
    ['truncated', () => truncateSync(path, HALF_BYTES - 1)],
    ['zeros', () => writeFileSync(path, Buffer.alloc(2 * PAGE_BYTES))],
    ['noise', () => writeFileSync(path, Buffer.alloc(2 * PAGE_BYTES, 0xa7))],
  ])('has no number if the file is %s, and starts over', async (_what, damage) => {
    await tell(4, 5);
    damage();
    expect(await found()).toBeUndefined();
    await tell(6);
    expect(await found()).toBe(6);
  });

  it('ignores the file of another directory', async () => {
    await tell(4);
    expect(await found('0'.repeat(32))).toBeUndefined();
  });

  it('reports a failed write, and writes nothing afterwards', async ({ skip }) => {
    skip(...WITHOUT_DEV_FULL);
    const witness = open(INCARNATION, '/dev/full');
    witness.note(1);
    witness.note(2);
    await witness.close();
    expect(failures.map(({ message }) => message)).toEqual([
      expect.stringMatching(/cannot write the witness: ENOSPC/),
    ]);
  });
});

it('keeps a mark of chosen slots, and loses only that if it is damaged', async () => {
  const mark = { upTo: 2 ** 40, after: Buffer.alloc(16, 7) };
  const witness = open();
  witness.noteChosen(mark);
  witness.note(5);
  await witness.close();
  const reopened = async (incarnation?: string): Promise<WitnessFile> => {
    const again = open(incarnation);
    await again.close();
    return again;
  };
  expect(await reopened()).toMatchObject({ found: 5, foundChosen: [mark] });
  expect((await reopened('0'.repeat(32))).foundChosen).toEqual([]);
  edit((bytes) => [0, PAGE_BYTES].forEach((page) => bytes.writeUInt8(1, page + HALF_BYTES + 7)));
  expect(await reopened()).toMatchObject({ found: 5, foundChosen: [] });
});
