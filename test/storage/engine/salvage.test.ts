/** What is left of an engine after each kind of damage. */
import { describe, expect, test } from 'vitest';
import { checkpointName } from '../../../src/storage/engine/checkpoint.ts';
import { readManifest } from '../../../src/storage/engine/manifest.ts';
import type { EngineOptions } from '../../../src/storage/engine/open-engine.ts';
import { salvageEngine } from '../../../src/storage/engine/salvage.ts';
import { segmentName } from '../../../src/storage/engine/segments.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { flush, openState } from '../calls.ts';
import { IDENTITY, put, textOf } from '../records.ts';
import { flipIn } from '../state-kinds.ts';

const KEYS = 20;
const NUMBERS = Array.from({ length: KEYS }, (_, at) => at + 10);
const ALL = Object.fromEntries(NUMBERS.map((number) => [`k${number}`, `new ${number}`]));
const WITH_CHECKPOINT = { checkpointBytes: 1, segmentBytes: 4096, pageEntries: 4 };

/** Writes each key twice, and one more that is deleted. */
async function written(options: EngineOptions) {
  const database = new MemoryDatabase();
  const engine = await openState(database, IDENTITY, options);
  const apply = (step: (revision: number) => ReturnType<typeof put>): Promise<void> => {
    const slot = engine.appliedUpTo + 1;
    engine.apply({ slot, timeMs: slot, revisions: [step(slot)] });
    return flush(engine);
  };
  await apply((revision) => put('gone', 'deleted later', revision));
  for (const age of ['old', 'new']) {
    for (const number of NUMBERS) await apply((at) => put(`k${number}`, `${age} ${number}`, at));
  }
  await apply((revision) => ({ revision, writes: [{ key: 'gone', item: undefined }] }));
  const manifest = readManifest(database);
  if (manifest === undefined) throw new Error('no manifest');
  const salvaged = () => {
    const leftOut: string[] = [];
    const items = [...salvageEngine(database, manifest, (text) => leftOut.push(text))].flat();
    const values = Object.fromEntries(items.map(({ item, key }) => [key, textOf(item.value)]));
    return { values, leftOut };
  };
  return { database, manifest, salvaged };
}

describe('a salvage', () => {
  test('leaves out the key of a damaged value, and does not bring back its earlier value', async () => {
    const { database, salvaged } = await written({});
    await flipIn(database, 'new 15');
    const { k15: _, ...others } = ALL;
    const leftOut = ['damaged record: the item of key "k15"'];
    expect(salvaged()).toEqual({ values: others, leftOut });
  });

  test('loses nothing by damage to the history', async () => {
    const { database, salvaged } = await written({});
    await flipIn(database, 'old 15');
    expect(salvaged()).toEqual({ values: ALL, leftOut: [] });
  });

  test('goes on after any flipped bit, and loses or reverts at most one key', async () => {
    const { database, manifest, salvaged } = await written({});
    const name = segmentName({ offset: 0 });
    const bytes = Buffer.from(database.files.readNow({ name, position: 0, length: manifest.end }));
    for (let at = bytes.indexOf('new 14'); at < bytes.indexOf('new 16'); at += 1) {
      database.files.damage(name, at, Buffer.of((bytes[at] ?? 0) ^ (1 << (at % 8))));
      const { leftOut, values } = salvaged();
      const wrong = Object.keys({ ...ALL, ...values }).filter((key) => values[key] !== ALL[key]);
      expect([wrong.length, leftOut.length], `byte ${at}`).toEqual([1, 1]);
      database.files.damage(name, at, bytes.subarray(at, at + 1));
    }
  });

  test('names the keys of a missing segment, if the checkpoint has them', async () => {
    const { database, manifest, salvaged } = await written({});
    expect(manifest.checkpoint.bytes).toBe(0);
    await new Promise((done) => database.files.remove(segmentName({ offset: 0 }), done));
    const unknown = `the records from byte 0 to ${manifest.end} of the file 00000000000000.segment`;
    expect(salvaged()).toEqual({ values: {}, leftOut: [unknown] });

    const other = await written(WITH_CHECKPOINT);
    const { checkpoint, segments } = other.manifest;
    const lost = segments.findLast(({ length, offset }) => offset + length <= checkpoint.from);
    if (lost === undefined) throw new Error('no segment before the checkpoint');
    await new Promise((done) => other.database.files.remove(segmentName(lost), done));
    const { leftOut, values } = other.salvaged();
    const missing = Object.keys(ALL).filter((key) => values[key] !== ALL[key]);
    expect(missing.length).toBeGreaterThan(0);
    expect(leftOut).toEqual(missing.map((key) => `damaged record: the item of key "${key}"`));
  });

  test('reads all segments if the checkpoint is damaged, and warns of the risk', async () => {
    const { database, manifest, salvaged } = await written(WITH_CHECKPOINT);
    database.files.damage(checkpointName(manifest.checkpoint), 40, Buffer.alloc(8, 0xff));
    const leftOut = [expect.stringContaining('keys that were deleted earlier may be back')];
    expect(salvaged()).toEqual({ values: ALL, leftOut });
  });
});
