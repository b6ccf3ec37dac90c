/** What a replica of the last release may receive. */
import { describe, expect, test } from 'vitest';
import { encodeBatch } from '../../../../../src/kv/batch-codec.ts';
import { encodeCommand } from '../../../../../src/kv/command-codec.ts';
import { NEWEST_LEVEL } from '../../../../../src/paxos/cluster-level.ts';
import type { Membership } from '../../../../../src/paxos/membership.ts';
import type { Accept, Heartbeat } from '../../../../../src/paxos/messages.ts';
import { META_KEY, sealRecord } from '../../../../../src/storage/state/state-meta.ts';
import { EMPTY_META } from '../../../../../src/storage/state/state-meta.ts';
import { CalmWorld } from '../../../../replica/calm-world.ts';
import { ReleasedReader } from '../../replica/released-reader.ts';
import { RELEASED_LEVEL, RELEASED_VERSION, unknownIn } from '../../replica/released-shapes.ts';

const ballot = { round: 1, leader: 2 };
const heartbeat: Heartbeat = { type: 'heartbeat', epoch: 1, ballot, beat: 1, chosenUpTo: 0 };
const membership: Membership = {
  clusterId: 'a'.repeat(32),
  epoch: 2,
  members: [],
  quorums: { phase1: 1, phase2: 1 },
};

function acceptOf(command: Accept['command']): Accept {
  return { type: 'accept', epoch: 1, ballot, slot: 1, command, chosenUpTo: 0 };
}

const giveStopTo = (level: number) => (): void =>
  new ReleasedReader().message(
    acceptOf({ type: 'stop', timeMs: 1, membership: { ...membership, level } }),
  );

const readMeta = (record: object) => (): void =>
  new ReleasedReader().meta(sealRecord(META_KEY, Buffer.from(JSON.stringify(record))));

describe('a replica of the last release', () => {
  test('knows the messages that it was released with', () => {
    const fresh = { nonce: 1, ageMs: 2 };
    expect(unknownIn('message', { ...heartbeat, fresh, sentAtMs: undefined })).toBeUndefined();
    const reader = new ReleasedReader();
    reader.message(acceptOf({ type: 'stop', timeMs: 1, membership }));
    const operation = { type: 'delete', key: 'a', prev: false } as const;
    const bytes = encodeBatch([encodeCommand({ id: '1'.repeat(32), operation })]);
    reader.message(acceptOf({ type: 'batch', timeMs: 1, bytes }));
  });

  test.each([
    ['a field', { ...heartbeat, later: 1 }, '"message heartbeat" with epoch'],
    ['a field further in', { ...heartbeat, ballot: { ...ballot, later: 1 } }, '"ballot" with'],
    ['a type', { type: 'later' }, '"message later" as a whole'],
    ['too little', { type: 'heartbeat' }, '"message heartbeat" with'],
  ])('does not know %s of a later version', (_, message, unknown) => {
    expect(unknownIn('message', message)).toContain(unknown);
  });

  test('knows its own level, and never receives a later one', () => {
    expect(giveStopTo(RELEASED_LEVEL)).not.toThrow();
    expect(giveStopTo(NEWEST_LEVEL)).toThrow(/^I27: .*level/);
  });

  test('knows a compaction, but no further field of a command', () => {
    const command = { id: '1'.repeat(32), operation: { type: 'compact', revision: 1 } };
    expect(unknownIn('clientCommand', command)).toBeUndefined();
    expect(unknownIn('clientCommand', { ...command, later: 1 })).toContain('later');
  });

  test('never finds a further field in the meta record of a state', () => {
    const meta = { clusterId: 'a', replicaId: 1, incarnation: 'b', ...EMPTY_META };
    expect(readMeta(meta)).not.toThrow();
    expect(readMeta({ ...meta, later: 1 })).toThrow(/^I27: .*"meta" with .*later/);
  });
});

test('the last release knows the messages of a cluster at its level', () => {
  const world = new CalmWorld(5, {}, 0, RELEASED_VERSION).start();
  world.changeMembers((id) => (id === 2 ? { readLeaseMs: 1_000, priority: 1 } : {}));
  world.answered(...world.followers.map((id) => world.read(id)));
  world.runMs(1_000);
  expect(world.host(1).status().level).toBe(RELEASED_LEVEL);
  expect(world.sent.flatMap(({ message }) => unknownIn('message', message) ?? [])).toEqual([]);
});

test('worlds upgrade from the level below the newest', () => {
  expect(RELEASED_LEVEL).toBe(NEWEST_LEVEL - 1);
});
