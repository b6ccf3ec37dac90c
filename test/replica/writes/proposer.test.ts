/** How a client's command travels: batches at the leader, one forward elsewhere, one answer. */
import { describe, expect, test } from 'vitest';
import { WRITE_BATCHING } from '../../../src/replica/batch-timing.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import { bytesInFlight } from '../../../src/paxos/phase2.ts';
import type { Forward } from '../../../src/transport/messages/messages.ts';
import { NO_KNOWN_WRITES } from '../../../src/transport/network.ts';
import { CalmWorld, put } from '../calm-world.ts';

function forwards(world: CalmWorld): { from: number; to: number; message: Forward }[] {
  return world.sent.flatMap(({ from, to, message }) =>
    message.type === 'forward' ? [{ from, to, message }] : [],
  );
}

describe('at the leader', () => {
  test('commands that arrive together share one slot, in order', () => {
    const world = new CalmWorld(3).start();
    const before = world.ghost.chosen.size;
    const writes = Array.from({ length: 20 }, (_, index) =>
      world.write(world.leader, put(`${index}`)),
    );
    const outcomes = world.answered(...writes);
    expect(world.ghost.chosen.size - before).toBe(1);
    const revisions = outcomes.map((outcome) =>
      outcome.type === 'applied' ? outcome.answer.revision : 0,
    );
    expect(revisions).toEqual(Array.from({ length: 20 }, (_, index) => index + 1));
  });

  test('after many commands at once, a single one waits only a moment for others', () => {
    const world = new CalmWorld(3).start();
    const writes = Array.from({ length: 40 }, () => world.write(world.leader, put('a')));
    world.answered(...writes);
    const beganAtMs = world.time.nowMs();
    world.answered(world.write(world.leader, put('b')));
    const roundTripMs = 5;
    expect(world.time.nowMs() - beganAtMs).toBeLessThan(WRITE_BATCHING.gatherMs + roundTripMs);
  });

  test('a command that is longer than `slotBytes` gets a slot of its own', () => {
    const world = new CalmWorld(3, { slotBytes: 10 }).start();
    const before = world.ghost.chosen.size;
    const writes = ['a', 'b', 'c'].map((key) => world.write(world.leader, put(key)));
    const outcomes = world.answered(...writes);
    expect(world.ghost.chosen.size - before).toBe(3);
    expect(outcomes.map(({ type }) => type)).toEqual(['applied', 'applied', 'applied']);
  });

  test('large commands are proposed a few at a time, so that heartbeats are not held up', () => {
    const world = new CalmWorld(3).start();
    const value = new Uint8Array(1_000_000);
    const before = world.ghost.chosen.size;
    const large: Operation = { type: 'put', key: 'a', value, contentType: '', prev: false };
    const writes = Array.from({ length: 12 }, () => world.write(world.leader, large));
    const core = world.host(world.leader).replica?.core;
    if (core === undefined) throw new Error('the leader has not started');
    let most = 0;
    while (writes.some(({ answers }) => answers.length === 0)) {
      world.runMs(0.5);
      most = Math.max(most, Math.floor(bytesInFlight(core) / value.length));
    }
    expect(world.ghost.chosen.size - before).toBe(12);
    expect(most).toBe(3);
  });

  test('too many pending commands are refused at once, and the others succeed', () => {
    const world = new CalmWorld(3, { pendingRequests: 2 }).start();
    const writes = ['a', 'b', 'c'].map((key) => world.write(world.leader, put(key)));
    expect(world.answered(...writes)).toMatchObject([
      { type: 'applied' },
      { type: 'applied' },
      { type: 'notApplied', reason: 'overloaded' },
    ]);
  });
});

describe('at a follower', () => {
  test('a command is forwarded once, to the leader, and the answer comes back', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    const [outcome] = world.answered(world.write(follower, put('a')));
    expect(outcome).toMatchObject({ type: 'applied', answer: { type: 'put', revision: 1 } });
    world.runMs(500);
    expect(forwards(world)).toMatchObject([{ from: follower, to: world.leader }]);
  });

  test('a repeated forward gets no second slot, whether it comes early or late', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    world.answered(world.write(follower, put('a')));
    const [forward] = forwards(world);
    if (forward === undefined) throw new Error('nothing was forwarded');
    const { size } = world.ghost.chosen;
    const again = (): void =>
      world.host(forward.to).peers.onMessage(follower, forward.message, NO_KNOWN_WRITES);
    again();
    world.runMs(50);
    again();
    world.runMs(1_000);
    expect(world.ghost.chosen.size).toBe(size);
  });

  test('a repeated forward gets no slot in a later ballot either', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    world.answered(world.write(follower, put('a')));
    const [forward] = forwards(world);
    if (forward === undefined) throw new Error('nothing was forwarded');
    world.replica(forward.to).crash();
    world.until(
      () => world.replicas.some(({ host }) => host?.status().role === 'leader'),
      'a new leader',
    );
    world.runMs(300);
    const { size } = world.ghost.chosen;
    for (const { host } of world.replicas)
      host?.peers.onMessage(3, forward.message, NO_KNOWN_WRITES);
    world.runMs(300);
    expect(world.ghost.chosen.size).toBe(size);
  });

  test('a command waits if the replica has promised a higher ballot than that of its leader', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0, other = 0] = world.followers;
    const acceptor = world.host(follower).replica?.core.acceptor;
    if (acceptor === undefined) throw new Error('the follower has not started');
    const old = acceptor.promised;
    // A slot that was fetched from a peer raises the promise in this way, without naming a leader.
    acceptor.promised = { round: old.round + 1, leader: other };
    const [outcome] = world.answered(world.write(follower, put('a')));
    expect(forwards(world).map(({ message }) => message.ballot)).not.toContainEqual(old);
    expect(outcome?.type).toBe('applied');
  });

  test('a command that was not forwarded yet waits for the next leader', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    world.replica(world.leader).crash();
    const write = world.write(follower, put('a'));
    expect(world.answered(write)[0]?.type).toBe('applied');
  });
});

describe('a linearizable read', () => {
  test.each([0, 1, 2])('at replica %i sees all writes that were acknowledged before', (index) => {
    const world = new CalmWorld(3).start();
    const at = world.replicas[index]?.id ?? 0;
    for (const key of ['a', 'b', 'c']) world.answered(world.write(world.leader, put(key)));
    const [grant] = world.answered(world.read(at));
    expect(grant).toMatchObject({ type: 'granted', revision: 3, stalenessMs: 0 });
  });

  test('is refused by a leader that is cut off', () => {
    const world = new CalmWorld(3).start();
    const { leader, followers } = world;
    world.network.cut(followers.flatMap((id) => [[id, leader] as const, [leader, id] as const]));
    const [grant] = world.answered(world.read(leader));
    expect(grant?.type).toBe('refused');
  });
});

describe('transfer of leadership', () => {
  test.each(['leader', 'follower'] as const)(
    'requested at the %s succeeds and names the new leader',
    (where) => {
      const world = new CalmWorld(3).start();
      const [to = 0, other = 0] = world.followers;
      const outcomes: unknown[] = [];
      const at = where === 'leader' ? world.leader : other;
      world.host(at).transferLeadership(to, (outcome) => outcomes.push(outcome));
      world.until(() => outcomes.length > 0, 'an outcome', 200);
      expect(outcomes).toEqual([{ type: 'transferred', leader: to }]);
      expect(world.leader).toBe(to);
    },
  );

  test('to a replica that is down fails after a while, and the leader continues', () => {
    const world = new CalmWorld(3).start();
    const [to = 0] = world.followers;
    const { leader } = world;
    world.replica(to).crash();
    const outcomes: unknown[] = [];
    world.host(leader).transferLeadership(to, (outcome) => outcomes.push(outcome));
    world.until(() => outcomes.length > 0, 'an outcome', 6_000);
    expect(outcomes).toMatchObject([{ type: 'refused' }]);
    expect(world.answered(world.write(leader, put('a')))[0]?.type).toBe('applied');
    expect(world.leader).toBe(leader);
  });

  test('to a replica that is not a member is refused at once', () => {
    const world = new CalmWorld(3).start();
    const outcomes: unknown[] = [];
    world.host(1).transferLeadership(9, (outcome) => outcomes.push(outcome));
    world.runMs(1);
    expect(outcomes).toMatchObject([{ type: 'refused' }]);
  });
});
