/** What a replica of a released version may receive. */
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
import { RELEASED_VERSIONS, unknownIn } from '../../replica/released-shapes.ts';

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

const readMeta = (record: object) => (): void =>
  new ReleasedReader('0.3.0').meta(sealRecord(META_KEY, Buffer.from(JSON.stringify(record))));

describe('a replica of version 0.1.0', () => {
  test('knows the messages that it was released with', () => {
    const fresh = { nonce: 1, ageMs: 2 };
    expect(
      unknownIn('message', { ...heartbeat, fresh, sentAtMs: undefined }, '0.1.0'),
    ).toBeUndefined();
    const reader = new ReleasedReader('0.1.0');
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
    expect(unknownIn('message', message, '0.1.0')).toContain(unknown);
  });

  test('never receives a level', () => {
    const stop = { type: 'stop', timeMs: 1, membership: { ...membership, level: 2 } } as const;
    const give = (): void => new ReleasedReader('0.1.0').message(acceptOf(stop));
    expect(give).toThrow(/^I27: .*"membership" with .*level/);
  });
});

describe('a replica of version 0.2.0', () => {
  test('knows level 2, but not level 3', () => {
    expect(unknownIn('membership', { ...membership, level: 2 }, '0.2.0')).toBeUndefined();
    expect(unknownIn('membership', { ...membership, level: 3 }, '0.2.0')).toBe('level 3');
  });

  test('never receives a compaction', () => {
    const operation = { type: 'compact', revision: 1 } as const;
    const bytes = encodeBatch([encodeCommand({ id: '1'.repeat(32), operation })]);
    const accept = acceptOf({ type: 'batch', timeMs: 1, bytes });
    expect(() => new ReleasedReader('0.2.0').message(accept)).toThrow(/^I27: .*compact/);
  });
});

describe('a replica of version 0.3.0', () => {
  test('knows level 3, but not level 4', () => {
    expect(unknownIn('membership', { ...membership, level: 3 }, '0.3.0')).toBeUndefined();
    expect(unknownIn('membership', { ...membership, level: 4 }, '0.3.0')).toBe('level 4');
  });

  test('knows a compaction, but no further field of a command', () => {
    const command = { id: '1'.repeat(32), operation: { type: 'compact', revision: 1 } };
    expect(unknownIn('clientCommand', command, '0.3.0')).toBeUndefined();
    expect(unknownIn('clientCommand', { ...command, later: 1 }, '0.3.0')).toContain('later');
  });

  test('never finds a further field in the meta record of a state', () => {
    const meta = { clusterId: 'a', replicaId: 1, incarnation: 'b', ...EMPTY_META };
    expect(readMeta(meta)).not.toThrow();
    expect(readMeta({ ...meta, later: 1 })).toThrow(/^I27: .*"meta" with .*later/);
  });
});

test('version 0.6.0 knows the messages of a cluster at its level, and 0.5.0 does not', () => {
  const world = new CalmWorld(5, {}, 0, '0.6.0').start();
  world.changeMembers((id) => (id === 2 ? { readLeaseMs: 1_000, priority: 1 } : {}));
  world.answered(...world.followers.map((id) => world.read(id)));
  world.runMs(1_000);
  const unknownTo = (version: '0.5.0' | '0.6.0') =>
    world.sent.flatMap(({ message }) => unknownIn('message', message, version) ?? []);
  expect(unknownTo('0.6.0')).toEqual([]);
  expect(unknownTo('0.5.0')).not.toEqual([]);
});

test('worlds upgrade from each level below the newest', () => {
  expect(RELEASED_VERSIONS).toHaveLength(NEWEST_LEVEL - 1);
});
