/**
 * Rebuilding a cluster from the remaining directories: its content, its epoch and revisions, and
 * the fences.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { encodeBatch } from '../../src/kv/batch-codec.ts';
import { encodeCommand } from '../../src/kv/command-codec.ts';
import { livingLease } from '../../src/kv/leases/lease-draft.ts';
import { decodeLeaseCounters, LEASE_COUNTERS } from '../../src/kv/leases/lease-records.ts';
import { systemItem } from '../../src/kv/system-records.ts';
import type { Command } from '../../src/paxos/command.ts';
import type { LogRecord } from '../../src/paxos/effects.ts';
import { rebuildCluster } from '../../src/recovery/rebuild-cluster.ts';
import { planRecovery } from '../../src/recovery/plan.ts';
import { Replay } from '../../src/recovery/replay.ts';
import { slotLines, summaryLines, survivorLines } from '../../src/cli/recover/report.ts';
import { REVISION_GAP } from '../../src/storage/directory/unused-numbers.ts';
import { fillState } from '../../src/storage/directory/new-state.ts';
import { META_KEY, parseMeta } from '../../src/storage/state/state-meta.ts';
import type { State } from '../../src/storage/state/state.ts';
import { flush, openLog, openState } from '../storage/calls.ts';
import { type Kind, KINDS } from '../storage/state-kinds.ts';
import { textOf } from '../storage/records.ts';
import {
  accepted,
  ballot,
  batchOf,
  damageItem,
  contentOf,
  folder,
  genesisOf,
  IDS,
  openAll,
  put,
  withDirectory,
  writeDirectory,
} from './directories.ts';

const NEW_CLUSTER = 'e'.repeat(32);
const ADDRESS = { peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' };
const AT = '2030-01-02T03:04:05.678Z';
/** The microseconds from 2020 until then. */
const FIRST = 315_716_645_678_000;

const puts = (...slots: readonly number[]): LogRecord[][] =>
  slots.map((slot) => [accepted(slot, put(`key ${slot}`, `value ${slot}`))]);

async function recover(roots: readonly string[], pastLost = false, dataDir?: string) {
  const { closers, read } = await openAll(roots);
  const plan = planRecovery(read, { pastLost });
  const target = dataDir ?? join(folder(), 'new');
  const place = { dataDir: target, replicaId: 7, address: ADDRESS, clusterId: NEW_CLUSTER };
  const made = await rebuildCluster(read, plan, { ...place, at: AT });
  for (let close = closers.pop(); close !== undefined; close = closers.pop()) await close();
  return { dataDir: target, made, plan, read };
}

/** What a replica that starts on it would have. */
function openNew<T>(dataDir: string, look: (store: State) => T): Promise<T> {
  return withDirectory(dataDir, 7, async ({ genesis, incarnation, log, state }) => {
    expect(genesis?.clusterId).toBe(NEW_CLUSTER);
    const identity = { clusterId: NEW_CLUSTER, replicaId: 7, incarnation };
    const store = await openState(state, identity);
    const { recovered } = await openLog(log, { ...identity, epoch: genesis?.epoch ?? 0 });
    expect([recovered.sequence, store.base]).toEqual([0, store.appliedUpTo]);
    return look(store);
  });
}

const noop = (round: number): Command => ({ type: 'noop', timeMs: 1, ballot: ballot(round) });
const valueOf = (store: State, key: string) => textOf(store.item(key)?.value);

describe.each(KINDS)('from one remaining directory with %s', (kind) => {
  test('everything is recovered with its revisions; new revisions start higher, in a later epoch', async () => {
    const batches = [...puts(1, 2, 3, 4), [accepted(5, put('key 1', 'again'))]];
    const root = await writeDirectory(join(folder(), 'a'), {
      kind,
      batches,
      chosenUpTo: 3,
      appliedUpTo: 2,
    });
    const { dataDir, made } = await recover([root]);
    expect(made).toMatchObject({ appliedUpTo: 5, revision: FIRST });
    expect(made.membership).toMatchObject({
      clusterId: NEW_CLUSTER,
      epoch: 2,
      members: [{ id: 7 }],
    });
    await openNew(dataDir, (store) => {
      expect([store.appliedUpTo, store.revision]).toEqual([5, FIRST]);
      expect(store.item('key 1')).toMatchObject({ createRevision: 1, revision: 5, version: 2 });
      expect([1, 2, 4].map((slot) => valueOf(store, `key ${slot}`))).toEqual([
        'again',
        'value 2',
        'value 4',
      ]);
      expect(store.epoch).toMatchObject({ membership: { epoch: 2 }, epochFrom: 6 });
    });
  });

  test('an answer that waited for the next revision is known, and written with that revision', async () => {
    const idempotency = { key: 'k', hash: new Uint8Array(32) };
    const id = '1'.repeat(32);
    const remove = encodeCommand({
      id,
      operation: { type: 'delete', key: 'no', prev: false },
      idempotency,
    });
    const keyed: Command = { type: 'batch', timeMs: 1, bytes: encodeBatch([remove]) };
    const root = await writeDirectory(join(folder(), 'a'), {
      kind,
      genesis: { ...genesisOf(IDS), level: 2 },
      batches: [...puts(1), [accepted(2, keyed)]],
      chosenUpTo: 2,
      appliedUpTo: 2,
    });
    const { dataDir, made } = await recover([root]);
    expect(made.revision).toBe(FIRST);
    await withDirectory(dataDir, 7, async ({ incarnation, state }) => {
      const identity = { clusterId: NEW_CLUSTER, replicaId: 7, incarnation };
      const store = await openState(state, identity);
      const applied = new Replay(store, 2);
      await applied.apply(3, keyed);
      expect(store.waiting.answers).toBe(1);
      await applied.apply(4, put('key 4', 'next'));
      expect(store.revision).toBe(FIRST + 1);
      await applied.apply(5, keyed);
      expect([store.revision, store.waiting.writes.size]).toEqual([FIRST + 1, 0]);
    });
  });

  test('all earlier revisions count as compacted, also if a compaction was waiting', async () => {
    const root = await writeDirectory(join(folder(), 'a'), {
      kind,
      genesis: { ...genesisOf(IDS), level: 3 },
      batches: [...puts(1, 2), [accepted(3, batchOf({ type: 'compact', revision: 2 }))]],
      chosenUpTo: 3,
      appliedUpTo: 3,
    });
    const { dataDir } = await recover([root]);
    await withDirectory(dataDir, 7, async ({ incarnation, state }) => {
      const identity = { clusterId: NEW_CLUSTER, replicaId: 7, incarnation };
      const store = await openState(state, identity);
      expect(store.compactedRevision).toBe(FIRST - 1);
      await new Replay(store, 3).apply(4, put('key 4', 'next'));
      expect(store.waiting.writes.size).toBe(0);
      await flush(store);
      expect((await openState(state, identity)).compactedRevision).toBe(FIRST - 1);
    });
  });

  test('the directory is fenced, a replica on it says what to do, and nothing else has changed', async () => {
    const root = await writeDirectory(join(folder(), 'a'), {
      kind,
      batches: puts(1),
      chosenUpTo: 1,
      appliedUpTo: 1,
    });
    const before = contentOf(root);
    await recover([root]);
    const after = contentOf(root);
    expect([...after.keys()].filter((name) => !before.has(name))).toEqual([
      join(root, 'fenced.json'),
    ]);
    expect(new Map([...after].filter(([name]) => before.has(name)))).toEqual(before);
    const start = withDirectory(root, 1, () => Promise.resolve());
    await expect(start).rejects.toThrow(
      `made cluster ${NEW_CLUSTER} from it at ${AT}, and this directory is not part of that cluster. Move it away`,
    );
    expect(new Map([...contentOf(root)].filter(([name]) => before.has(name)))).toEqual(before);
  });

  test('a fence that cannot be read still fences', async () => {
    const root = await writeDirectory(join(folder(), 'a'), { batches: puts(1), chosenUpTo: 1 });
    writeFileSync(join(root, 'fenced.json'), '{}');
    const start = withDirectory(root, 1, () => Promise.resolve());
    await expect(start).rejects.toThrow('made another cluster from it');
  });

  test('a directory that was fenced by a failed recovery can be recovered again', async () => {
    const root = await writeDirectory(join(folder(), 'a'), { batches: puts(1, 2), chosenUpTo: 2 });
    const file = join(folder(), 'file');
    writeFileSync(file, '');
    await expect(recover([root], false, join(file, 'new'))).rejects.toThrow('ENOTDIR');
    expect(existsSync(join(root, 'fenced.json'))).toBe(false);
    await recover([root]);
    const { dataDir, read } = await recover([root]);
    const [survivor] = read.survivors;
    const lines = survivor === undefined ? [] : survivorLines(survivor, read);
    expect(lines).toContainEqual(
      expect.stringContaining(`is already fenced for cluster ${NEW_CLUSTER}`),
    );
    expect(await openNew(dataDir, (store) => valueOf(store, 'key 2'))).toBe('value 2');
  });
});

/** The engine has other values, so that the result shows which state was used. */
async function recoveredInMove(isComplete: boolean): Promise<readonly (string | undefined)[]> {
  const written = { batches: puts(1, 2), chosenUpTo: 2, appliedUpTo: 2 };
  const root = await writeDirectory(join(folder(), 'a'), { ...written, kind: 'the old state' });
  await withDirectory(root, 1, async ({ state }) => {
    const { identity, meta } = parseMeta(state.get(META_KEY) ?? new Uint8Array());
    const items = [[{ key: 'key 1', item: systemItem(undefined, Buffer.from('moved'), 1) }]];
    const engine = await fillState(state, identity, { items, meta });
    if (!isComplete) engine.progress = 'half';
    await flush(engine);
  });
  const { dataDir, read } = await recover([root]);
  expect(read.survivors[0]?.problems).toEqual([]);
  return openNew(dataDir, (store) => [valueOf(store, 'key 1'), valueOf(store, 'key 2')]);
}

describe('from a directory in the middle of its move to the engine', () => {
  test('the old state counts until the engine is complete, and no longer afterwards', async () => {
    expect(await recoveredInMove(false)).toEqual(['value 1', 'value 2']);
    expect(await recoveredInMove(true)).toEqual(['moved', undefined]);
  });
});

describe('from several directories', () => {
  test.each(KINDS)(
    'the best state is used, here %s, and each slot comes from whichever directory has it',
    async (kind) => {
      const first = await writeDirectory(join(folder(), 'a'), {
        kind,
        batches: puts(1, 2, 3),
        chosenUpTo: 3,
        appliedUpTo: 3,
      });
      const second = await writeDirectory(join(folder(), 'b'), {
        id: 2,
        kind: kind === 'the engine' ? 'the old state' : 'the engine',
        batches: [...puts(1, 2, 3), [accepted(4, put('key 4', 'newer'), 2)], ...puts(5)],
        chosenUpTo: 1,
        appliedUpTo: 1,
      });
      const { dataDir, plan } = await recover([first, second]);
      expect(plan).toMatchObject({ certainUpTo: 3, highestSlot: 5, mayBeMore: false, commands: 2 });
      expect(await openNew(dataDir, (store) => valueOf(store, 'key 4'))).toBe('newer');
      for (const root of [first, second]) expect(existsSync(join(root, 'fenced.json'))).toBe(true);
    },
  );

  test('a command has the same effect as on a replica, for a range or with a condition', async () => {
    const isNew = { type: 'put', key: 'b/1', value: Buffer.of(1), prev: false } as const;
    const onlyNew = { ...isNew, contentType: '', condition: { ifNoneMatch: '*' } } as const;
    const batches = [
      ...['a/1', 'a/2', 'b/1'].map((key, at) => [accepted(at + 1, put(key, 'old'))]),
      [accepted(4, batchOf({ type: 'deleteRange', prefix: 'a/' }, onlyNew))],
    ];
    const root = await writeDirectory(join(folder(), 'a'), {
      batches,
      chosenUpTo: 4,
      appliedUpTo: 1,
    });
    const { dataDir, made, plan } = await recover([root]);
    expect([plan.commands, made.revision]).toEqual([4, FIRST]);
    await openNew(dataDir, (store) => {
      expect(['a/1', 'a/2', 'b/1'].map((key) => valueOf(store, key))).toEqual([
        undefined,
        undefined,
        'old',
      ]);
    });
  });

  test('without any state, recovery starts with the first slot', async () => {
    const root = await writeDirectory(join(folder(), 'a'), { batches: puts(1, 2), chosenUpTo: 2 });
    const { dataDir, made } = await recover([root]);
    expect(made.appliedUpTo).toBe(2);
    expect(await openNew(dataDir, (store) => valueOf(store, 'key 1'))).toBe('value 1');
  });
});

async function writeDamaged(kind: Kind): Promise<string> {
  const written = { kind, batches: puts(1, 2, 3), chosenUpTo: 3, appliedUpTo: 3 };
  const root = await writeDirectory(join(folder(), 'a'), written);
  await damageItem(root, kind, 2);
  await withDirectory(root, 1, async ({ states }) => {
    await new Promise<void>((done) => states.setAside(() => done()));
  });
  return root;
}

describe.each(KINDS)('from %s, which was set aside because one record is damaged', (kind) => {
  test('all other records are recovered if the log does not go back far enough', async () => {
    const root = await writeDamaged(kind);
    rmSync(join(root, 'log'), { recursive: true });
    const { dataDir, made, plan, read } = await recover([root]);
    expect(made).toMatchObject({ appliedUpTo: 3, revision: FIRST });
    const said = summaryLines(plan, read).join('\n');
    expect(said).toContain(
      'slot 3, revision 3. It is damaged, but no intact state or log goes as far. At least 1 damaged record is',
    );
    expect(said).toMatch(/left out: damaged record: the item of key "key 2"/);
    await openNew(dataDir, (store) => {
      const values = [1, 2, 3].map((slot) => valueOf(store, `key ${slot}`));
      expect(values).toEqual(['value 1', undefined, 'value 3']);
    });
  });

  test('nothing is lost if the log has everything, or another directory has an intact state', async () => {
    const root = await writeDamaged(kind);
    const alone = await recover([root]);
    expect(alone.read.leftOut).toBeUndefined();
    expect(await openNew(alone.dataDir, (store) => valueOf(store, 'key 2'))).toBe('value 2');
    rmSync(join(root, 'log'), { recursive: true });
    const written = { id: 2, batches: puts(1, 2, 3), chosenUpTo: 3, appliedUpTo: 3 };
    const other = await writeDirectory(join(folder(), 'b'), written);
    const both = await recover([root, other]);
    expect([both.read.leftOut, both.read.best?.identity.replicaId]).toEqual([undefined, 2]);
  });
});

/** No log has slots 3 and 4. */
function writeWithHole(): Promise<string> {
  const written = { batches: puts(1, 2, 5, 6), chosenUpTo: 2, appliedUpTo: 2 };
  return writeDirectory(join(folder(), 'a'), written);
}

describe('with a lost slot', () => {
  test('nothing after it is recovered, unless that is requested', async () => {
    const { dataDir, made, plan, read } = await recover([await writeWithHole()]);
    expect([made.appliedUpTo, plan.firstLost]).toEqual([2, 3]);
    expect(await openNew(dataDir, (store) => valueOf(store, 'key 5'))).toBeUndefined();
    expect(summaryLines(plan, read).join('\n')).toContain(
      'slots 3 to 6: 0 certain, 2 possibly chosen, 2 lost\nno slot is recovered from the logs. Slot 3 is lost. --past-lost',
    );
  });

  test('revisions after it start higher, so that none is given twice', async () => {
    const { dataDir, made } = await recover([await writeWithHole()], true);
    expect(made).toMatchObject({ appliedUpTo: 6, revision: FIRST });
    await openNew(dataDir, (store) => {
      expect(valueOf(store, 'key 6')).toBe('value 6');
      expect(store.item('key 5')?.revision).toBe(3 + REVISION_GAP);
    });
  });

  test('a lease that is granted after it does not get the id of one that was lost', async () => {
    const grant = batchOf({ type: 'leaseGrant', ttlMs: 60_000 });
    const root = await writeDirectory(join(folder(), 'a'), {
      genesis: { ...genesisOf(IDS), level: 2 },
      batches: [1, 3].map((slot) => [accepted(slot, grant)]),
      chosenUpTo: 1,
      appliedUpTo: 1,
    });
    const { dataDir } = await recover([root], true);
    await openNew(dataDir, (store) => {
      const living = [1, 2, 2 + REVISION_GAP].map((id) => livingLease(store, id) !== undefined);
      expect(living).toEqual([true, false, true]);
      const counters = store.item(LEASE_COUNTERS)?.value ?? new Uint8Array();
      expect(decodeLeaseCounters(counters)).toEqual({ leases: 2, last: FIRST });
    });
  });

  test('there is nothing to recover if the first slot is lost, and nothing is fenced', async () => {
    const root = await writeDirectory(join(folder(), 'a'), { batches: puts(2), chosenUpTo: 0 });
    await expect(recover([root])).rejects.toThrow('there is nothing to recover');
    expect(readdirSync(root)).not.toContain('fenced.json');
  });
});

describe('across a change of membership', () => {
  test('the stop is recovered, and the new epoch is higher', async () => {
    const next = genesisOf([1, 2], undefined, 2);
    const stop: LogRecord = {
      type: 'accepted',
      epoch: 1,
      slot: 2,
      ballot: ballot(1),
      command: { type: 'stop', timeMs: 2, membership: next },
    };
    const batches = [
      ...puts(1),
      [stop],
      [accepted(3, put('void', 'void'))],
      [accepted(3, put('key 3', 'in epoch 2'), 3, 2)],
    ];
    const root = await writeDirectory(join(folder(), 'a'), {
      genesis: genesisOf(IDS),
      batches,
      chosenUpTo: 2,
      appliedUpTo: 1,
    });
    const { dataDir, made, plan } = await recover([root]);
    expect(slotLines(plan, false)).toEqual([
      'slot 2, epoch 1: certain: a survivor knows that this command was chosen',
      'slot 3, epoch 2: possibly chosen: a survivor accepted this command; the missing replicas may ' +
        'have chosen it, or another one',
    ]);
    expect(made.membership.epoch).toBe(3);
    await openNew(dataDir, (store) => {
      expect([valueOf(store, 'key 3'), valueOf(store, 'void')]).toEqual(['in epoch 2', undefined]);
    });
  });
});

test('the report lists each slot on request', async () => {
  const roots = [1, 2].map((id) => ({
    id,
    batches: [[accepted(1, put('key', `by ${id}`), id)]],
    chosenUpTo: 0,
  }));
  const base = folder();
  mkdirSync(base, { recursive: true });
  const [first = '', second = ''] = await Promise.all(
    roots.map((root) => writeDirectory(join(base, String(root.id)), root)),
  );
  const { read } = await openAll([first, second]);
  const plan = planRecovery(read, { pastLost: false });
  expect(slotLines(plan, true)).toEqual([
    expect.stringContaining('slot 1, epoch 1: possibly chosen'),
    expect.stringMatching(/^ {2}recovered: a batch of \d+ bytes with ballot 2.1 from replica 2$/),
    expect.stringMatching(
      /^ {2}not recovered: a batch of \d+ bytes with ballot 1.1 from replica 1$/,
    ),
  ]);
});

describe('a write that was submitted again', () => {
  const count = encodeCommand({
    id: '1'.repeat(32),
    operation: { type: 'increment', key: 'n', by: 1 },
  });
  const attempt = (round: number): Command => {
    return { type: 'batch', timeMs: 1, bytes: encodeBatch([count], ballot(round)) };
  };
  const genesis = { ...genesisOf(IDS), level: 4 };

  async function recovered(records: readonly LogRecord[]): Promise<string | undefined> {
    const batches = [[accepted(1, noop(1))], records];
    const written = { genesis, batches, chosenUpTo: 1, appliedUpTo: 1 };
    const root = await writeDirectory(join(folder(), 'a'), written);
    const { dataDir } = await recover([root], true);
    return openNew(dataDir, (store) => valueOf(store, 'n'));
  }

  test.each([
    ['survived', [accepted(2, noop(2), 2), accepted(3, attempt(1), 2), accepted(4, attempt(2), 2)]],
    ['is lost', [accepted(3, attempt(1), 2), accepted(4, attempt(2), 2)]],
    [
      'is lost, and the void attempt is last',
      [accepted(3, attempt(2), 3), accepted(4, attempt(1), 3)],
    ],
    ['is hidden by an older vote', [accepted(2, attempt(1), 1), accepted(3, attempt(2), 2)]],
  ])('is applied once if the NOOP that made its first attempt void %s', async (_how, records) => {
    expect(await recovered(records)).toBe('1');
  });

  test('is not void in an epoch whose stop is lost, although its ballot is lower', async () => {
    expect(await recovered([accepted(2, noop(5), 5), accepted(4, attempt(2), 2, 2)])).toBe('1');
  });

  test('is applied twice by a replay that does not doubt (O213)', async () => {
    const root = await writeDirectory(join(folder(), 'a'), { genesis, batches: [], chosenUpTo: 0 });
    await withDirectory(root, 1, async ({ incarnation, state }) => {
      const identity = { clusterId: genesis.clusterId, replicaId: 1, incarnation };
      const store = await openState(state, identity);
      const replay = new Replay(store, 4);
      await replay.apply(1, attempt(1));
      await replay.apply(2, attempt(2));
      expect(valueOf(store, 'n')).toBe('2');
    });
  });
});
