/** A request outlives its leader, and a write happens exactly once (src/applier/stamp.ts). */
import { describe, expect, test } from 'vitest';
import { decodeBatch } from '../../../src/kv/batch-codec.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import type { Action } from '../../../src/kv/transactions/transaction.ts';
import type { ReplicaId } from '../../../src/paxos/ballot.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import type { Forward, PeerMessage } from '../../../src/transport/messages/messages.ts';
import { NO_KNOWN_WRITES } from '../../../src/transport/network.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

const COUNT: Operation = { type: 'increment', key: 'n', by: 1 };
const ONCE = { type: 'applied', answer: { number: 1 } };
const LONG_MS = 60_000;

function started() {
  const world = new CalmWorld().start();
  const [follower = 0, other = 0] = world.followers;
  return { world, leader: world.leader, follower, other };
}

function isolate(world: CalmWorld, id: ReplicaId): void {
  const others = [1, 2, 3].filter((other) => other !== id);
  world.network.cut(others.flatMap((other) => [[id, other] as const, [other, id] as const]));
}

function forwards(world: CalmWorld): Forward[] {
  return world.sent.flatMap(({ message }) => (message.type === 'forward' ? [message] : []));
}

function countAt(world: CalmWorld, id: ReplicaId): string {
  world.runMs(1_000);
  return new TextDecoder().decode(world.store(id).item('n')?.value);
}

const FAILURES = {
  killed: (world: CalmWorld, id: ReplicaId) => world.replica(id).crash(),
  frozen: (world: CalmWorld, id: ReplicaId) => world.replica(id).pause(LONG_MS),
  'cut off': isolate,
  stopped: (world: CalmWorld, id: ReplicaId) => world.replica(id).close(3_000, () => undefined),
};

describe.each(Object.entries(FAILURES))('if the leader is %s', (_how, fail) => {
  test.each([0, 0.5, 1, 1.5, 2, 3, 4])('%f ms after a write, that is applied once', (afterMs) => {
    const { world, leader, follower } = started();
    const write = world.write(follower, COUNT);
    const read = world.read(follower);
    world.runMs(afterMs);
    fail(world, leader);
    expect(world.answered(write)).toMatchObject([ONCE]);
    expect(world.answered(read)).toMatchObject([{ type: 'granted' }]);
    expect(countAt(world, follower)).toBe('1');
  });
});

describe('a deposed leader', () => {
  test('gives its own clients their result when it is back', () => {
    const { world, leader, follower } = started();
    isolate(world, leader);
    const write = world.write(leader, COUNT, LONG_MS);
    world.runMs(3_000);
    expect(write.answers).toEqual([]);
    world.network.cut([]);
    expect(world.answered(write)).toMatchObject([ONCE]);
    expect(world.host(leader).replica?.resubmittedWrites).toBe(1);
    expect(countAt(world, follower)).toBe('1');
  });

  test('whose proposals are inherited after they were submitted again, has them made void', () => {
    const { world, leader, follower, other } = started();
    // Only the old leader accepts them, in slots that the next leader leaves empty.
    world.network.cut([follower, other].map((id) => [leader, id] as const));
    for (const key of 'abcde') {
      world.write(leader, put(key), 100);
      world.runMs(5);
    }
    const write = world.write(follower, COUNT);
    world.runMs(10);
    isolate(world, leader);
    expect(world.answered(write)).toMatchObject([ONCE]);
    const second = world.leader;
    isolate(world, second);
    const left = second === follower ? other : follower;
    world.runMs(3_000);
    const batches = [...world.ghost.chosen.values()].filter(({ type }) => type === 'batch');
    const holdsCount = (command: (typeof batches)[number]): boolean =>
      command.type === 'batch' &&
      Buffer.from(command.bytes).includes(forwards(world)[0]?.id ?? '', 0, 'hex');
    expect(batches.filter(holdsCount)).toHaveLength(2);
    expect(countAt(world, left)).toBe('1');
  });
});

const otherwise = (action: Action): Operation => ({
  type: 'transaction',
  guards: [],
  whenMet: [],
  otherwise: [action],
});

describe('before its NOOP is chosen, a new leader', () => {
  const plain = {
    type: 'put',
    key: 'k',
    value: Uint8Array.of(1),
    contentType: '',
    prev: false,
  } as const;
  const expiring = { ...plain, lifetime: { type: 'ttl', ttlMs: LONG_MS } } as const;

  test.each<[string, readonly Operation[], number]>([
    ['proposes a plain put', [plain], 1],
    ['proposes a transaction', [otherwise(plain)], 1],
    ['holds back a put with a time to live', [expiring], 0],
    ['holds back a transaction with one', [otherwise(expiring)], 0],
    ['holds back a lease', [{ type: 'leaseGrant', ttlMs: LONG_MS }], 0],
    ['keeps the order of writes', [plain, expiring, plain], 1],
  ])('%s', (_, operations, early) => {
    const { world, leader, follower, other } = started();
    world.replica(leader).crash();
    const isLeading = (id: ReplicaId) => world.host(id).replica?.core.role.name === 'leader';
    world.until(() => isLeading(follower) || isLeading(other), 'a new leader');
    const next = isLeading(follower) ? follower : other;
    isolate(world, next);
    const writes = operations.map((operation) => world.write(next, operation));
    world.runMs(20);
    const accepted = [...(world.host(next).replica?.core.acceptor.accepted.values() ?? [])];
    const proposed = accepted.flatMap(({ command }) =>
      command.type === 'batch' ? decodeBatch(command.bytes) : [],
    );
    expect(proposed).toHaveLength(early);
    world.network.cut([]);
    expect(world.answered(...writes)).toMatchObject(writes.map(() => ({ type: 'applied' })));
  });
});

describe('a forward', () => {
  test('that is lost under a living leader is repeated with the same id', () => {
    const { world, leader, follower } = started();
    world.network.cut([[follower, leader]]);
    const write = world.write(follower, COUNT);
    world.runMs(20);
    world.network.cut([]);
    expect(world.answered(write)).toMatchObject([ONCE]);
    const [first, second, ...more] = forwards(world);
    expect([second?.id, second?.ballot, more]).toEqual([first?.id, first?.ballot, []]);
    expect(world.leader).toBe(leader);
  });

  test('is not ended by the refusal of another attempt, or of another replica', () => {
    const { world, leader, follower, other } = started();
    const write = world.write(follower, COUNT);
    world.until(() => forwards(world).length > 0, 'a forward');
    const [forward] = forwards(world);
    if (forward?.epoch === undefined) throw new Error('nothing was forwarded with a stamp');
    const { ballot, epoch, id } = forward;
    const outcome = { type: 'notApplied', reason: 'overloaded' } as const;
    const refuse = (from: ReplicaId, round: number): void => {
      const stamp = { epoch, ballot: { ...ballot, round } };
      const message: PeerMessage = { type: 'forwarded', id, outcome, stamp };
      world.host(follower).peers.onMessage(from, message, NO_KNOWN_WRITES);
    };
    refuse(leader, ballot.round - 1);
    refuse(other, ballot.round);
    expect(world.answered(write)).toMatchObject([ONCE]);
  });

  test('that the leader refuses while it hands over goes to the next one', () => {
    const { world, leader, follower, other } = started();
    world.host(leader).transferLeadership(other, () => undefined);
    // This one becomes the last batch.
    world.write(leader, put('last', ''));
    const beganAtMs = world.time.nowMs();
    expect(world.answered(world.write(follower, COUNT))).toMatchObject([ONCE]);
    expect(forwards(world).map(({ ballot }) => ballot.leader)).toEqual([leader, other]);
    // No step of it waits for a heartbeat.
    expect(world.time.nowMs() - beganAtMs).toBeLessThan(25);
  });
});

function alone() {
  const { world, follower } = started();
  isolate(world, follower);
  world.runMs(3_000);
  return { world, follower };
}

describe('without a majority', () => {
  test('a request waits, and gets its result if the majority is back in time', () => {
    const { world, follower } = alone();
    const write = world.write(follower, COUNT, 5_000);
    const read = world.read(follower, { deadlineMs: 5_000 });
    world.runMs(3_000);
    world.network.cut([]);
    expect(world.answered(write)).toMatchObject([ONCE]);
    expect(world.answered(read)).toMatchObject([{ type: 'granted' }]);
  });

  test('it does not hold up a graceful stop', () => {
    const { world, follower } = alone();
    const write = world.write(follower, COUNT, LONG_MS);
    world.replica(follower).close(LONG_MS, () => undefined);
    world.runMs(100);
    expect(write.answer).toEqual({ type: 'notApplied', reason: 'closing' });
  });

  test('a request fails at its deadline and reports the cause', () => {
    const { world, follower } = alone();
    const write = world.write(follower, COUNT);
    expect(world.answered(write)).toEqual([{ type: 'notApplied', reason: 'noLeader' }]);
    expect(world.answered(world.read(follower))).toEqual([{ type: 'refused', reason: 'noLeader' }]);
  });

  test('it is refused at once if it requires a leader', () => {
    const { world, follower } = alone();
    const write = new Pending<WriteOutcome>();
    const options = { deadlineMs: LONG_MS, requiresLeader: true };
    world.host(follower).write(COUNT, options, (outcome) => write.settle(outcome));
    expect(write.answer).toEqual({ type: 'notApplied', reason: 'noLeader' });
    expect(world.read(follower, options).answer).toMatchObject({ reason: 'noLeader' });
  });
});
