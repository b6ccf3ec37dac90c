/** An operator's membership requests in a simulated cluster, and the reasons for refusals. */
import { describe, expect, test } from 'vitest';
import type { ReplicaId } from '../../../src/paxos/ballot.ts';
import type {
  RequestedChange,
  MembershipOutcome,
} from '../../../src/transport/membership-request.ts';
import { NEW_VERSION } from '../../harness/simulator/replica/simulated-replica.ts';
import { RELEASED_VERSION } from '../../harness/simulator/replica/released-shapes.ts';
import { CalmWorld, memberOf, Pending, put } from '../calm-world.ts';

const JOIN_MS = 60_000;

function addressOf(id: ReplicaId) {
  const { clientUrl, peerUrl } = memberOf(id);
  return { clientUrl, peerUrl };
}

function addOf(id: ReplicaId): RequestedChange {
  return { type: 'add', id, address: addressOf(id), role: 'joining' };
}

function replaceOf(id: ReplicaId, by: ReplicaId): RequestedChange {
  return { type: 'replace', id, by, address: addressOf(by) };
}

function ordered(world: CalmWorld, order: RequestedChange, more: Partial<Where> = {}) {
  const { at = world.leader, dryRun = false } = more;
  const pending = new Pending<MembershipOutcome>();
  world.host(at).changeMembership(order, dryRun, (outcome) => pending.settle(outcome));
  world.until(() => pending.answers.length > 0, 'an outcome', JOIN_MS);
  return pending.answer;
}

interface Where {
  readonly at: ReplicaId;
  readonly dryRun: boolean;
}

function rolesOf(world: CalmWorld): string[] {
  const { members } = world.host(world.leader).status();
  return members.map(({ id, role }) => `${id} ${role}`);
}

function becomes(world: CalmWorld, roles: readonly string[]): void {
  const isSo = (): boolean => {
    const led = world.replicas.some(({ host }) => host?.status().role === 'leader');
    return led && rolesOf(world).join() === roles.join();
  };
  world.until(isSo, roles.join(), JOIN_MS);
}

function written(world: CalmWorld, at: ReplicaId, key: string): void {
  const pending = world.write(at, put(key));
  world.until(() => pending.answers.length > 0, `the write of ${key}`);
  expect(pending.answer).toMatchObject({ type: 'applied' });
}

function ready(world: CalmWorld, id: ReplicaId): void {
  world.until(() => world.replica(id).host?.status().ready === true, `${id} ready`, JOIN_MS);
}

describe('a replica that is added', () => {
  test('catches up without a vote, and then becomes a voter by itself', () => {
    const world = new CalmWorld(3, {}, 1).start();
    for (let at = 0; at < 20; at += 1) written(world, world.leader, `key-${at}`);
    world.replica(4).start();
    world.runMs(2_000);
    expect(world.host(4).status().reasons.join()).toContain('add this replica to it');
    const outcome = ordered(world, addOf(4));
    expect(outcome).toMatchObject({
      type: 'changed',
      report: {
        epoch: 2,
        before: { voters: [1, 2, 3], quorums: { phase1: 2, phase2: 2 }, tolerates: 1 },
        after: { voters: [1, 2, 3], nonVoting: [4], quorums: { phase1: 2, phase2: 2 } },
      },
    });
    becomes(world, ['1 voter', '2 voter', '3 voter', '4 voter']);
    ready(world, 4);
    written(world, 4, 'after');
    expect(world.host(4).status().epoch).toBe(3);
  });

  test('as a non-voting member gets no vote until an operator promotes it', () => {
    const world = new CalmWorld(3, {}, 1).start();
    world.replica(4).start();
    ordered(world, { type: 'add', id: 4, address: addressOf(4), role: 'nonVoting' });
    ready(world, 4);
    world.runMs(5_000);
    expect(rolesOf(world)).toContain('4 nonVoting');
    expect(ordered(world, { type: 'promote', id: 4 })).toMatchObject({ type: 'changed' });
    becomes(world, ['1 voter', '2 voter', '3 voter', '4 voter']);
  });

  test('restarts in the epoch in which it votes', () => {
    const world = new CalmWorld(3, {}, 1).start();
    world.replica(4).start();
    ordered(world, addOf(4));
    becomes(world, ['1 voter', '2 voter', '3 voter', '4 voter']);
    ready(world, 4);
    world.replica(4).crash();
    written(world, world.leader, 'without');
    world.replica(4).start();
    ready(world, 4);
    world.until(() => world.host(4).store?.item('without') !== undefined, 'what it missed');
    expect(world.host(4).status().epoch).toBe(3);
  });

  test('is refused if it does not answer at its address', () => {
    const world = new CalmWorld(3, {}, 1).start();
    const outcome = ordered(world, addOf(4));
    expect(outcome).toMatchObject({ type: 'refused' });
    expect(JSON.stringify(outcome)).toContain('replica 4 did not answer at');
  });

  test('can be checked with a dry run before it runs', () => {
    const world = new CalmWorld(3, {}, 1).start();
    for (const at of [1, 2, 3]) {
      const outcome = ordered(world, addOf(4), { at, dryRun: true });
      expect(outcome).toMatchObject({
        type: 'planned',
        report: {
          after: { nonVoting: [4] },
          warnings: [expect.stringContaining('replica 4 did not answer')],
        },
      });
    }
    expect(ordered(world, replaceOf(3, 4), { dryRun: true })).toMatchObject({ type: 'planned' });
    expect(rolesOf(world)).toEqual(['1 voter', '2 voter', '3 voter']);
  });

  test('gets an answer even if the leader closes while it asks the new replica', () => {
    const world = new CalmWorld(3, {}, 1).start();
    const pending = new Pending<MembershipOutcome>();
    const leader = world.host(world.leader);
    world.replica(4).start();
    world.replica(4).pause(Number.POSITIVE_INFINITY);
    leader.changeMembership(addOf(4), false, (outcome) => pending.settle(outcome));
    leader.close(0, () => undefined);
    world.until(() => pending.answers.length > 0, 'an outcome', JOIN_MS);
    expect(pending.answer).toEqual({ type: 'notApplied', reason: 'closing' });
  });

  test('is refused if it is already a member', () => {
    const world = new CalmWorld().start();
    expect(ordered(world, addOf(3))).toMatchObject({
      type: 'refused',
      reason: 'replica 3 is already a member',
    });
  });
});

test('a cluster can grow from one replica to three, and shrink again', () => {
  const world = new CalmWorld(1, {}, 2).start();
  written(world, 1, 'one');
  for (const id of [2, 3]) {
    world.replica(id).start();
    ordered(world, addOf(id));
    ready(world, id);
  }
  becomes(world, ['1 voter', '2 voter', '3 voter']);
  written(world, 2, 'three');
  world.replica(1).crash();
  world.until(() => world.replicas.some(({ host }) => host?.status().role === 'leader'), 'leader');
  written(world, 3, 'two of three');
  world.replica(1).start();
  ready(world, 1);
  for (const id of world.followers) {
    expect(ordered(world, { type: 'remove', id })).toMatchObject({ type: 'changed' });
    world.runMs(1_000);
  }
  expect(world.host(world.leader).status().members).toHaveLength(1);
  written(world, world.leader, 'one again');
});

describe('a replica that is removed', () => {
  test('says so and serves nothing, and the others continue, even if it was the leader', () => {
    const world = new CalmWorld().start();
    const { leader, followers } = world;
    const outcome = ordered(world, { type: 'remove', id: leader });
    expect(outcome).toMatchObject({ type: 'changed', report: { after: { voters: followers } } });
    expect(JSON.stringify(outcome)).toContain('another one will be elected');
    world.until(() => world.replica(leader).host?.status().epoch === 2, 'it heard');
    expect(world.host(leader).status().reasons.join()).toContain('removed');
    becomes(
      world,
      followers.map((id) => `${id} voter`),
    );
    written(world, followers[0] ?? 0, 'after');
  });

  test('stays if the remaining reachable voters would not be a quorum', () => {
    const world = new CalmWorld().start();
    const [down = 0, other = 0] = world.followers;
    world.replica(down).crash();
    world.runMs(10_000);
    const outcome = ordered(world, { type: 'remove', id: other });
    expect(outcome).toMatchObject({ type: 'refused' });
    expect(JSON.stringify(outcome)).toContain('the cluster would stop');
    expect(ordered(world, { type: 'remove', id: down })).toMatchObject({ type: 'changed' });
  });
});

describe('a replica that is replaced', () => {
  test('by another one leaves when that one becomes a voter', () => {
    const world = new CalmWorld(3, {}, 1).start();
    const [out = 0] = world.followers;
    world.replica(4).start();
    const outcome = ordered(world, replaceOf(out, 4));
    expect(outcome).toMatchObject({
      report: { after: { voters: [1, 2, 3], nonVoting: [4] } },
    });
    const stay = [1, 2, 3].filter((id) => id !== out);
    becomes(world, [...stay.map((id) => `${id} voter`), '4 voter']);
    ready(world, 4);
    written(world, 4, 'after');
    expect(world.host(world.leader).status().epoch).toBe(3);
  });

  test('after the loss of its disk joins again in a new incarnation', () => {
    const world = new CalmWorld().start();
    const [out = 0] = world.followers;
    written(world, world.leader, 'before');
    world.replica(out).loseDisk();
    world.replica(out).staysDown = false;
    world.replica(out).start();
    world.runMs(3_000);
    expect(world.host(out).status().reasons.join()).toContain('replace');
    const at = world.followers.find((id) => id !== out) ?? 0;
    expect(ordered(world, replaceOf(out, out), { at })).toMatchObject({ type: 'changed' });
    becomes(world, ['1 voter', '2 voter', '3 voter']);
    ready(world, out);
    expect(world.store(out).item('before')).toBeDefined();
  });
});

describe('requests', () => {
  test('are accepted by any replica', () => {
    const world = new CalmWorld().start();
    const [at = 0, out = 0] = world.followers;
    expect(ordered(world, { type: 'remove', id: out }, { at })).toMatchObject({ type: 'changed' });
  });

  test('change nothing in a dry run', () => {
    const world = new CalmWorld().start();
    const [out = 0] = world.followers;
    const outcome = ordered(world, { type: 'remove', id: out }, { dryRun: true });
    expect(outcome).toMatchObject({
      type: 'planned',
      report: {
        epoch: 2,
        after: { tolerates: 0 },
        warnings: ['the cluster will stop if any voter fails'],
      },
    });
    world.runMs(1_000);
    expect(world.host(world.leader).status().epoch).toBe(1);
  });

  test('change the quorums only if they still overlap', () => {
    const world = new CalmWorld(4).start();
    const quorums = { phase1: 3, phase2: 2 };
    expect(ordered(world, { type: 'quorums', quorums })).toMatchObject({ type: 'changed' });
    becomes(world, ['1 voter', '2 voter', '3 voter', '4 voter']);
    written(world, world.leader, 'after');
    const apart = ordered(world, { type: 'quorums', quorums: { phase1: 2, phase2: 2 } });
    expect(apart).toMatchObject({ type: 'refused' });
    expect(JSON.stringify(apart)).toContain('phase1 + phase2 must exceed');
  });

  test('warn if a moved replica does not answer at its new address', () => {
    const world = new CalmWorld().start();
    const [down = 0] = world.followers;
    const address = { peerUrl: 'http://elsewhere:1', clientUrl: 'http://elsewhere:2' };
    world.replica(down).crash();
    world.runMs(5_000);
    expect(ordered(world, { type: 'move', id: down, address })).toMatchObject({
      type: 'changed',
      report: {
        warnings: [expect.stringContaining('did not answer at http://elsewhere:1')],
      },
    });
  });

  test('can change the address of a member', () => {
    const world = new CalmWorld().start();
    const address = { peerUrl: 'http://elsewhere:1', clientUrl: 'http://elsewhere:2' };
    expect(ordered(world, { type: 'move', id: 2, address })).toMatchObject({ type: 'changed' });
    becomes(world, ['1 voter', '2 voter', '3 voter']);
    const member = world
      .host(world.leader)
      .status()
      .members.find(({ id }) => id === 2);
    expect(member).toMatchObject(address);
  });
});

test('a replica whose version lacks the cluster level is not added', () => {
  const world = new CalmWorld(3, {}, 1).start();
  world.replica(4).version = RELEASED_VERSION;
  world.replica(4).start();
  world.runMs(2_000);
  expect(ordered(world, addOf(4))).toMatchObject({
    reasonCode: { code: 'member_too_old', values: { replica: 4, version: RELEASED_VERSION } },
    type: 'refused',
    reason: expect.stringContaining('does not support level'),
  });
});

test('a change is not applied while there is no leader', () => {
  const world = new CalmWorld().start();
  const { leader, followers } = world;
  for (const id of followers) world.replica(id).pause(60_000);
  world.runMs(5_000);
  expect(ordered(world, { type: 'remove', id: 3 }, { at: leader })).toEqual({
    type: 'notApplied',
    reason: 'noLeader',
  });
});

test('a read lease is turned off and on while its member is dead, and repeats change nothing', () => {
  const world = new CalmWorld(3, {}, 0, NEW_VERSION).start();
  const [id = 0, at = 0] = world.followers;
  const set = (readLeaseMs: number): MembershipOutcome => {
    const outcome = ordered(world, { type: 'readLease', id, readLeaseMs }, { at });
    world.runMs(2_000);
    return outcome;
  };
  const on = { type: 'changed', report: { epoch: 2, warnings: [] } };
  expect([set(1_000), set(1_000)]).toMatchObject([on, on]);
  expect(world.host(id).replica?.requests.readLease.isHeld).toBe(true);
  world.replica(id).crash();
  const off = { type: 'changed', report: { epoch: 3, warnings: [] } };
  expect([set(0), set(0)]).toMatchObject([off, off]);
  const warnings = [expect.stringContaining(`for up to 900 ms, because replica ${id} has`)];
  expect(set(900)).toMatchObject({ type: 'changed', report: { epoch: 4, warnings } });
});
