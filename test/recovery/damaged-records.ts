/** Damages one record of a state, recovers from it, and checks the result. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { repairWarnings } from '../../src/cli/backup/new-member.ts';
import type { Sender } from '../../src/kv/access/access-operations.ts';
import { type AccessState, readAccess } from '../../src/kv/access/access-records.ts';
import { encodeBatch } from '../../src/kv/batch-codec.ts';
import { encodeCommand } from '../../src/kv/command-codec.ts';
import { lockOf } from '../../src/kv/leases/lease-draft.ts';
import type { Operation } from '../../src/kv/operation.ts';
import { readQuotas } from '../../src/kv/quotas/quota-records.ts';
import { isSystemKey, unprefixed } from '../../src/kv/system-records.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import type { Command } from '../../src/paxos/command.ts';
import { planRecovery } from '../../src/recovery/plan.ts';
import { rebuildCluster } from '../../src/recovery/rebuild-cluster.ts';
import { Replay } from '../../src/recovery/replay.ts';
import { flawsOf } from '../../src/storage/directory/state-repair.ts';
import type { Engine } from '../../src/storage/engine/engine.ts';
import { saltOf } from '../../src/storage/engine/manifest.ts';
import { readRecord, type StoredRecord } from '../../src/storage/engine/record.ts';
import type { State } from '../../src/storage/state/state.ts';
import { scrubWhole } from '../../src/storage/state/whole-scrub.ts';
import { openState, flush } from '../storage/calls.ts';
import { seededRandom } from '../storage/random.ts';
import type { Kind } from '../storage/state-kinds.ts';
import {
  accepted,
  ballot,
  CLUSTER,
  folder,
  genesisOf,
  incarnationOf,
  openAll,
  withDirectory,
  writeDirectory,
} from './directories.ts';
import { everyCommand, history, KEYS, putOf } from './every-feature.ts';

const IDENTITY = { clusterId: CLUSTER, replicaId: 1, incarnation: incarnationOf(1) };
const SECTOR_BYTES = 512;
/** Up to this slot, responses have the layout of cluster level 4. */
const UPGRADE_SLOT = 10;

/** The command for the store's next slot. */
function commandOf(store: State, operation: Operation, by: Sender = { name: 'admin' }): Command {
  const slot = store.appliedUpTo + 1;
  const timeMs = store.timeMs + (operation.type === 'expire' ? 700_000 : 200);
  const fence =
    operation.type === 'lockRenew' || operation.type === 'lockRelease'
      ? { name: operation.name, fence: lockOf(store, operation.name)?.fence ?? 1 }
      : undefined;
  const id = `${slot}`.padStart(32, '0');
  const isKeyed = slot % 3 === 0 && operation.type !== 'expire';
  const idempotency = isKeyed ? { key: id, hash: new Uint8Array(32) } : undefined;
  const command = encodeCommand({ id, operation, idempotency, by, fence });
  return { type: 'batch', timeMs, bytes: encodeBatch([command], ballot(1), timeMs) };
}

interface Original {
  readonly root: string;
  readonly access: AccessState;
}

/**
 * Writes a directory whose log lacks slot 1, so that a recovery needs its state. The log ends with
 * a put by the token `kept`, which the state has not applied.
 */
export async function original(seed: number, kind: Kind = 'the engine'): Promise<Original> {
  const logged: Command[] = [];
  const first = await writeDirectory(join(folder(), 'a'), { batches: [], chosenUpTo: 0 });
  const access = await withDirectory(first, 1, async ({ state }) => {
    const store = await openState(state, IDENTITY);
    for (const [at, operation] of history(seededRandom(seed)).entries()) {
      const command = commandOf(store, operation);
      logged.push(command);
      await new Replay(store, at < UPGRADE_SLOT ? 4 : NEWEST_LEVEL).apply(at + 1, command);
    }
    await flush(store);
    const issuedRevision = readAccess(store).tokens.get('kept')?.issuedRevision ?? 0;
    logged.push(commandOf(store, putOf('late'), { name: 'kept', issuedRevision }));
    return readAccess(store);
  });
  const root = await writeDirectory(first, {
    kind,
    genesis: { ...genesisOf([1]), level: NEWEST_LEVEL },
    batches: [logged.map((command, at) => accepted(at + 1, command)).slice(1)],
    chosenUpTo: logged.length,
    base: 1,
  });
  return { root, access };
}

function segmentOf(root: string): string {
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' });
  return join(root, names.find((name) => name.endsWith('.segment')) ?? '');
}

/** The newest record of each key, which may be its deletion. */
function newestRecords(root: string): ReadonlyMap<string, StoredRecord> {
  const bytes = readFileSync(segmentOf(root));
  const records = new Map<string, StoredRecord>();
  for (let at = 0; at < bytes.length;) {
    const record = readRecord(bytes, at, at, saltOf({ identity: IDENTITY }));
    records.set(record.key, record);
    at += record.length;
  }
  return records;
}

/** The bytes that each kind of damage inverts. */
const DAMAGE = {
  content: ({ length, offset }: StoredRecord) => [offset + length - 1, offset + length],
  header: ({ offset }: StoredRecord) => [offset, offset + 8],
  sector: ({ length, offset }: StoredRecord) => [
    offset + length - 1,
    offset + length + SECTOR_BYTES,
  ],
  'header and sector': ({ offset }: StoredRecord) => [offset, offset + SECTOR_BYTES],
};

export function damagedCopy(
  { root }: Original,
  key: string,
  damage: keyof typeof DAMAGE,
  hasLog = true,
): string {
  const copy = join(folder(), 'copy');
  cpSync(root, copy, { recursive: true });
  const [from = 0, to = 0] = DAMAGE[damage](newestRecords(root).get(key) ?? assert.fail(key));
  const bytes = readFileSync(segmentOf(copy));
  writeFileSync(
    segmentOf(copy),
    bytes.map((byte, at) => (at >= from && at < to ? ~byte : byte)),
  );
  if (!hasLog) rmSync(join(copy, 'log'), { recursive: true });
  return copy;
}

export async function recovered(
  root: string,
  look: (engine: Engine, said: string) => unknown,
): Promise<void> {
  const { closers, read } = await openAll([root]);
  expect(read.leftOut).toBeDefined();
  const address = { peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' };
  const place = { dataDir: join(folder(), 'new'), replicaId: 1, clusterId: 'e'.repeat(32) };
  const plan = planRecovery(read, { pastLost: false });
  const made = await rebuildCluster(read, plan, { ...place, address, at: '2030-01-01T00:00:00Z' });
  for (const close of closers.splice(0).toReversed()) await close();
  await withDirectory(place.dataDir, 1, async ({ incarnation, state }) => {
    const engine = await openState(state, { ...place, incarnation });
    await look(engine, repairWarnings(made.repairs).join('\n'));
  });
}

export function rightsIn({ isOn, roles, tokens, users }: AccessState): readonly string[] {
  return [
    ...(isOn === true ? [] : ['everything for everybody']),
    ...Array.from(tokens, ([name, { hash, rules }]) => [name, hash, rules]),
    ...[...users].flatMap(([name, user]) =>
      ['', ...user.roles].map((role) => [name, user.password, role]),
    ),
    ...[...roles].flatMap(([name, role]) => role.map((permission) => [name, permission])),
  ].map((right) => JSON.stringify(right));
}

export async function runEveryCommand(engine: Engine, random: () => number): Promise<void> {
  const replay = new Replay(engine, NEWEST_LEVEL);
  const kinds = Object.values(everyCommand(engine)).map((all) => ({ all, place: random() }));
  for (const { all } of kinds.toSorted((a, b) => a.place - b.place)) {
    for (const operation of all)
      await replay.apply(engine.appliedUpTo + 1, commandOf(engine, operation));
    expect(flawsOf(engine)).toEqual([]);
  }
  // A count that does not rely on the check under test.
  const live = [...KEYS, 'a/count', 'late'].filter((key) => engine.item(key) !== undefined);
  for (const [prefix, { keys }] of readQuotas(engine))
    expect(keys).toBe(live.filter((key) => key.startsWith(prefix)).length);
  await flush(engine);
  expect(await new Promise((resolve) => scrubWhole(engine, resolve))).toBeUndefined();
}

export async function damageKind(tag: string, seed: number): Promise<void> {
  const before = await original(seed);
  const random = seededRandom(seed + tag.charCodeAt(0));
  const keys = [...newestRecords(before.root).keys()].filter(
    (key) => (isSystemKey(key) ? unprefixed(key)[0] : 'key') === tag,
  );
  for (const damage of ['content', 'header', 'sector'] as const) {
    const key = keys[Math.floor(random() * keys.length)] ?? assert.fail('no such record');
    await recovered(damagedCopy(before, key, damage, random() < 0.7), async (engine) => {
      const wider = rightsIn(readAccess(engine)).filter(
        (one) => !rightsIn(before.access).includes(one),
      );
      expect([key, damage, ...flawsOf(engine), ...wider]).toEqual([key, damage]);
      await runEveryCommand(engine, random);
    });
  }
}
