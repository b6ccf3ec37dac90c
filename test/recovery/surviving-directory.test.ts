/** Reads remaining data directories, intact or damaged in many ways, without changing them. */
import {
  existsSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { notice } from '../../src/notices/notice.ts';
import { planRecovery } from '../../src/recovery/plan.ts';
import { openScratch } from '../../src/recovery/scratch-directory.ts';
import { judge } from '../../src/recovery/verdicts.ts';
import { stateNumberText } from '../../src/storage/directory/directory-files.ts';
import { MANIFEST_KEY } from '../../src/storage/engine/manifest.ts';
import { slotKey } from '../../src/storage/log/log-records.ts';
import { currentKey } from '../../src/upgrade/legacy-store/records.ts';
import { write } from '../storage/calls.ts';
import { KINDS } from '../storage/state-kinds.ts';
import {
  accepted,
  contentOf,
  folder,
  genesisOf,
  IDS,
  incarnationOf,
  openAll,
  put,
  readAll,
  withDirectory,
  writeDirectory,
  type Written,
} from './directories.ts';

/** Four slots, of which three are known to be chosen and two are applied. */
const FOUR: Written = {
  batches: [1, 2, 3, 4].map((slot) => [accepted(slot, put(`key ${slot}`, `value ${slot}`))]),
  chosenUpTo: 3,
  appliedUpTo: 2,
};

function directory(more: Partial<Written> = {}): Promise<string> {
  return writeDirectory(join(folder(), 'data'), { ...FOUR, ...more });
}

/** Replica 2, with another command in slot 3, from a higher ballot. */
function forked(more: Partial<Written>): Promise<string> {
  const batches = FOUR.batches.with(2, [accepted(3, put('k', 'B'), 2)]);
  return directory({ id: 2, batches, ...more });
}

async function verdictsOf(...roots: readonly string[]): Promise<readonly string[]> {
  const { verdicts } = planRecovery(await readAll(roots), { pastLost: false });
  return verdicts.map(({ from, upTo, verdict, reason }) => [from, upTo, verdict, reason].join(' '));
}

async function problemsOf(...roots: readonly string[]): Promise<readonly string[]> {
  const { survivors } = await readAll(roots);
  return survivors.flatMap(({ problems }) => problems);
}

describe('an intact directory', () => {
  test.each(KINDS)(
    'with %s shows what it applied, knows and accepted, and is not changed',
    async (kind) => {
      const root = await directory({ kind });
      const before = contentOf(root);
      const { best, evidence, survivors } = await readAll([root]);
      expect(best?.meta).toMatchObject({ appliedUpTo: 2, revision: 2 });
      expect(survivors).toMatchObject([{ problems: [], mayHaveForgotten: false, epoch: 1 }]);
      expect([...judge(evidence)]).toMatchObject([
        { from: 3, verdict: 'certain', reason: 'known' },
        { from: 4, verdict: 'possiblyChosen', reason: 'mayBe' },
      ]);
      expect(contentOf(root)).toEqual(before);
    },
  );

  test('is no longer locked once it is released', async () => {
    const root = await directory();
    const { closers } = await openAll([root]);
    for (let close = closers.pop(); close !== undefined; close = closers.pop()) await close();
    expect(await withDirectory(root, 1, ({ replicaId }) => Promise.resolve(replicaId))).toBe(1);
  });

  test('makes a vote certain together with another directory that has the same vote', async () => {
    const second = await directory({ id: 2, appliedUpTo: 0, chosenUpTo: 0 });
    expect(await verdictsOf(await directory(), second)).toEqual([
      '3 3 certain known',
      '4 4 certain quorum',
    ]);
  });
});

describe('directories that do not belong together', () => {
  test('are refused if they are of different clusters, or copies of one replica', async () => {
    const other = await directory({ id: 2, genesis: genesisOf(IDS, 'd'.repeat(32)) });
    await expect(readAll([await directory(), other])).rejects.toThrow(
      'directories of one cluster only',
    );
    const copy = await directory();
    await expect(readAll([await directory(), copy])).rejects.toThrow('Name only one');
  });

  test.each([
    ['both have applied the slot', { appliedUpTo: 3 }],
    ['one has no state', { appliedUpTo: 0 }],
    ['one has only voted, in a higher ballot', { chosenUpTo: 2 }],
  ])('are refused if their histories differ, and %s', async (_, more) => {
    const roots = [await directory({ appliedUpTo: 3 }), await forked(more)];
    await expect(verdictsOf(...roots)).rejects.toThrow(`${roots.join(' and ')} differ at slot 3`);
  });

  test.each([2, 3])('are refused if a snapshot contradicts a state at slot %i', async (slot) => {
    const genesis = { ...genesisOf(IDS), level: 6 };
    const snapshot = await directory({ genesis, appliedUpTo: 3 });
    rmSync(join(snapshot, 'log'), { recursive: true });
    const other = await forked({ genesis, appliedUpTo: slot });
    await expect(verdictsOf(snapshot, other)).rejects.toThrow('different timelines');
  });

  test('are not those that differ in a vote which a higher ballot has overruled', async () => {
    const overruled = await directory({ chosenUpTo: 2 });
    expect(await verdictsOf(overruled, await forked({}))).toContain('3 3 certain known');
  });

  test('are refused if one is missing, cannot be identified, or has a newer format', async () => {
    const none = join(folder(), 'none');
    await expect(readAll([none])).rejects.toThrow(/cannot read .*none/);
    await expect(readAll([folder()])).rejects.toThrow('does not show which replica');
    const newer = await directory();
    writeFileSync(join(newer, 'identity.json'), '{"format": 99, "content": {}}');
    await expect(readAll([newer])).rejects.toThrow('A newer version');
  });
});

describe('a log', () => {
  test('that ends before its witness says may have forgotten votes', async () => {
    const root = await directory();
    const [newest = ''] = readdirSync(join(root, 'log'))
      .filter((name) => name.endsWith('.log'))
      .toSorted()
      .toReversed();
    const file = join(root, 'log', newest);
    truncateSync(file, statSync(file).size - 1);
    const { evidence, survivors } = await readAll([root]);
    expect(survivors).toMatchObject([{ mayHaveForgotten: true }]);
    expect(survivors[0]?.problems).toEqual([expect.stringMatching(/write 3, .*write 4/)]);
    expect([...judge(evidence)].map(({ from, reason }) => [from, reason])).toEqual([[3, 'mayBe']]);
  });

  test('that ends before a peer says may have forgotten votes', async () => {
    const known = { id: 1, incarnation: incarnationOf(1), sequence: 9 };
    const second = await directory({ id: 2, knows: [known] });
    const problems = await problemsOf(await directory(), second);
    expect(problems).toEqual([expect.stringMatching(/write 4, but replica 2 knows of write 9/)]);
  });

  test('with a missing record shows its votes, but none of them is certain', async () => {
    const root = await directory();
    await withDirectory(root, 1, ({ log }) => write(log, [{ key: slotKey(1, 1) }]));
    expect(await problemsOf(root)).toEqual([expect.stringContaining('slot 1 with ballot 1.1 is')]);
    expect(await verdictsOf(root)).toEqual([
      '3 3 possiblyChosen chosenElsewhere',
      '4 4 possiblyChosen mayBe',
    ]);
  });

  test('with gaps below an installed state makes nothing certain up to that state', async () => {
    expect(await verdictsOf(await directory({ base: 3 }))).toEqual([
      '3 3 possiblyChosen chosenElsewhere',
      '4 4 possiblyChosen mayBe',
    ]);
  });

  test('with a damaged record still shows the others', async () => {
    const root = await directory();
    const value = Buffer.from('damaged');
    await withDirectory(root, 1, ({ log }) => write(log, [{ key: slotKey(1, 4), value }]));
    const problems = await problemsOf(root);
    expect(problems[1]).toContain('1 record is damaged: damaged record: slot 4');
    expect(await verdictsOf(root)).toEqual(['3 3 possiblyChosen chosenElsewhere']);
  });

  test('that is missing leaves only the state', async () => {
    const root = await directory();
    rmSync(join(root, 'log'), { recursive: true });
    const { best, survivors } = await readAll([root]);
    expect([best?.meta.appliedUpTo, survivors[0]?.mayHaveForgotten]).toEqual([2, true]);
    expect(existsSync(join(root, 'log'))).toBe(false);
  });

  test('that is empty beside a state may have forgotten all votes', async () => {
    const root = await directory();
    for (const name of readdirSync(join(root, 'log'))) rmSync(join(root, 'log', name));
    rmSync(join(root, 'witness'));
    const { survivors } = await readAll([root]);
    expect(survivors).toMatchObject([{ mayHaveForgotten: true }]);
    expect(survivors[0]?.problems).toEqual([
      'its log ends at slot 0, but its state has reached slot 2',
    ]);
  });

  test('whose database does not open is repaired in the copy', async () => {
    const root = await directory();
    rmSync(join(root, 'log', 'CURRENT'));
    const before = contentOf(root);
    expect(await problemsOf(root)).toEqual([expect.stringContaining('a CURRENT file')]);
    expect(await verdictsOf(root)).toEqual(['3 3 certain known', '4 4 possiblyChosen mayBe']);
    expect(contentOf(root)).toEqual(before);
  });
});

describe('a state', () => {
  test.each(KINDS)(
    'with missing records cannot be used, and recovery starts with the first slot of the log: %s',
    async (kind) => {
      const root = await directory({ kind });
      if (kind === 'the engine') rmSync(join(root, 'state', 'segments'), { recursive: true });
      else
        await withDirectory(root, 1, ({ state }) => write(state, [{ key: currentKey('key 1') }]));
      const { best, evidence, survivors } = await readAll([root]);
      expect([best, survivors[0]?.directory.summary?.appliedUpTo]).toEqual([undefined, 2]);
      expect(survivors[0]?.problems).toEqual([
        expect.stringContaining('its state fails its check'),
      ]);
      const verdicts = [...judge(evidence)];
      expect(verdicts.map(({ reason }) => reason)).toEqual(['known', 'known', 'known', 'mayBe']);
    },
  );

  test('whose segments have lost their manifest is not taken for an empty one', async () => {
    const root = await directory();
    await withDirectory(root, 1, ({ state }) => write(state, [{ key: MANIFEST_KEY }]));
    expect(await problemsOf(root)).toEqual([
      expect.stringContaining('it is missing, though there are segments'),
    ]);
  });

  test("that is behind another replica's is not the best one", async () => {
    const further = await directory({ id: 2, appliedUpTo: 3 });
    const { best } = await readAll([await directory(), further]);
    expect(best?.identity.replicaId).toBe(2);
  });

  test('is found even if state.json is damaged', async () => {
    const root = await directory();
    writeFileSync(join(root, 'state.json'), 'x');
    const { best } = await readAll([root]);
    expect(best?.meta.appliedUpTo).toBe(2);
    expect(await problemsOf(root)).toEqual(['state.json is damaged']);
  });

  test('that came from a peer is found even if state.json is missing', async () => {
    const root = await directory();
    renameSync(join(root, 'state'), join(root, 'state-3'));
    const { best } = await readAll([root]);
    expect(best?.meta.appliedUpTo).toBe(2);
    expect(await problemsOf(root)).toEqual(['state.json is missing']);
  });

  test('that came from a peer and is missing leaves nothing certain in the log', async () => {
    const root = await directory();
    rmSync(join(root, 'state'), { recursive: true });
    writeFileSync(join(root, 'state.json'), stateNumberText(1));
    expect(await problemsOf(root)).toEqual(['state-1 is missing']);
    const elsewhere = [1, 2, 3].map((slot) => `${slot} ${slot} possiblyChosen chosenElsewhere`);
    expect(await verdictsOf(root)).toEqual([...elsewhere, '4 4 possiblyChosen mayBe']);
  });

  test('identifies the directory if identity.json is missing', async () => {
    const root = await directory();
    rmSync(join(root, 'identity.json'));
    expect(await verdictsOf(root)).toEqual(['3 3 certain known', '4 4 possiblyChosen mayBe']);
  });
});

test('a directory that is marked as suspect says so, and makes nothing certain', async () => {
  const root = await directory();
  await withDirectory(root, 1, (one) =>
    Promise.resolve(one.storeSuspicion(notice('log_damaged', { detail: 'a write failed' }))),
  );
  const { survivors } = await readAll([root]);
  expect(survivors).toMatchObject([
    { mayHaveForgotten: true, problems: ['suspect: a write failed'] },
  ]);
  expect(await verdictsOf(root)).toEqual([
    '3 3 possiblyChosen chosenElsewhere',
    '4 4 possiblyChosen mayBe',
  ]);
});

test('copies are never made inside a directory that is read', async () => {
  const root = await directory();
  await expect(openScratch(root, [root])).rejects.toThrow('which must not be changed');
  await expect(openScratch(join(root, 'log'), [root])).rejects.toThrow('which must not be changed');
  await expect(openScratch(join(root, 'none'), [])).rejects.toThrow('cannot copy into');
});
