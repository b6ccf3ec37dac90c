/** Membership changes in a simulated cluster, and what a replica finds after a restart. */
import { describe, expect, test } from 'vitest';
import { notice, refusal } from '../../../src/notices/notice.ts';
import type { ReplicaId } from '../../../src/paxos/ballot.ts';
import { majorities, type Membership } from '../../../src/paxos/membership.ts';
import type { ChangeOutcome } from '../../../src/replica/membership/membership-change.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

function nextOf(world: CalmWorld, voters: readonly ReplicaId[]): Membership {
  const core = world.host(world.leader).replica?.core;
  if (core === undefined) throw new Error('the leader is not running');
  const { membership } = core;
  const members = membership.members.filter(({ id }) => voters.includes(id));
  const quorums = majorities(members.length);
  return { ...membership, epoch: membership.epoch + 1, members, quorums };
}

function change(world: CalmWorld, membership: Membership, at = world.leader) {
  const pending = new Pending<ChangeOutcome>();
  const done = (outcome: ChangeOutcome): void => pending.settle(outcome);
  world.host(at).replica?.members.change.start({ membership, deadlineMs: 2_000, done });
  return pending;
}

function changed(world: CalmWorld, voters: readonly ReplicaId[]): void {
  const next = nextOf(world, voters);
  const pending = change(world, next);
  world.until(() => isAnswered(pending), 'the change');
  expect(pending.answer).toEqual({ type: 'changed' });
  lead(world, voters, next.epoch);
}

function lead(world: CalmWorld, voters: readonly ReplicaId[], epoch: number): void {
  const statuses = () => voters.map((id) => world.host(id).status());
  const isIn = (): boolean => statuses().every((one) => one.ready && one.epoch === epoch);
  const isLed = (): boolean => statuses().some(({ role }) => role === 'leader');
  world.until(() => isIn() && isLed(), `a leader of epoch ${epoch}`);
}

function written(world: CalmWorld, at: ReplicaId, key: string): void {
  const pending = world.write(at, put(key));
  world.until(() => isAnswered(pending), `the write of ${key}`);
  expect(pending.answer).toMatchObject({ type: 'applied' });
}

function isAnswered({ answers }: { readonly answers: readonly unknown[] }): boolean {
  return answers.length > 0;
}

function epochOf(world: CalmWorld, id: ReplicaId): number {
  return world.host(id).status().epoch;
}

describe('a change of membership', () => {
  test('removes a follower, which then says so, and the others continue', () => {
    const world = new CalmWorld().start();
    const [out = 0, stays = 0] = world.followers;
    const { leader } = world;
    written(world, stays, 'before');
    changed(world, [leader, stays]);
    written(world, stays, 'after');
    world.until(() => epochOf(world, out) === 2, 'the removed one has heard');
    const { ready, reasons } = world.host(out).status();
    expect(ready).toBe(false);
    expect(reasons.join()).toContain('not been a member of its cluster since epoch 2');
    const refused = world.write(out, put('x'));
    expect(refused.answer).toEqual({ type: 'notApplied', reason: 'removed' });
    expect(world.read(out, { consistency: 'local' }).answer).toMatchObject({ reason: 'removed' });
  });

  test('removes the leader, and another replica leads', () => {
    const world = new CalmWorld().start();
    const { leader, followers } = world;
    changed(world, followers);
    expect(world.leader).not.toBe(leader);
    written(world, followers[0] ?? 0, 'after');
  });

  test('loses no write that is pending at the leader', () => {
    const world = new CalmWorld().start();
    const { leader, followers } = world;
    const before = [1, 2, 3].map((n) => world.write(leader, put(`before ${n}`)));
    const pending = change(world, nextOf(world, [leader, followers[0] ?? 0]));
    const during = [1, 2, 3].map((n) => world.write(leader, put(`during ${n}`)));
    const all = [...before, ...during];
    world.until(() => isAnswered(pending) && all.every(isAnswered), 'all answers');
    expect(all.map(({ answer }) => answer.type)).toEqual(all.map(() => 'applied'));
  });

  test('is refused if it is not for the next epoch, and by a follower', () => {
    const world = new CalmWorld().start();
    const next = nextOf(world, [1, 2, 3]);
    const wrong = change(world, { ...next, epoch: 7 });
    const elsewhere = change(world, next, world.followers[0]);
    world.until(() => isAnswered(wrong) && isAnswered(elsewhere), 'the answers');
    expect(wrong.answer).toMatchObject({ type: 'refused', reason: 'not the next epoch' });
    expect(elsewhere.answer).toEqual({ type: 'notApplied', reason: 'noLeader' });
  });

  test('is refused if another one came first', () => {
    const world = new CalmWorld().start();
    const { leader, followers } = world;
    const [first, second] = followers.map((id) => change(world, nextOf(world, [leader, id])));
    world.until(() => second !== undefined && isAnswered(second), 'the second answer');
    expect(first?.answer).toEqual({ type: 'changed' });
    expect(second?.answer).toMatchObject({ type: 'refused' });
    expect(world.host(leader).replica?.core.membership.epoch).toBe(2);
  });
});

describe('after a restart', () => {
  test.each([
    ['log', 0],
    ['state', 2_000],
  ])('each replica is in the same epoch as before, with the stop in its %s', (_, settleMs) => {
    const world = new CalmWorld().start();
    const { leader, followers } = world;
    const voters = [leader, followers[0] ?? 0];
    changed(world, voters);
    written(world, leader, 'x');
    world.runMs(settleMs);
    for (const id of voters) world.replica(id).crash();
    for (const id of voters) world.replica(id).start();
    lead(world, voters, 2);
    for (const id of voters) expect(epochOf(world, id)).toBe(2);
    written(world, leader, 'y');
  });

  test('a removed replica still says so, and votes when it is added again', () => {
    const world = new CalmWorld().start();
    const { leader, followers } = world;
    const [out = 0, stays = 0] = followers;
    const { members } = nextOf(world, [1, 2, 3]);
    changed(world, [leader, stays]);
    world.until(() => epochOf(world, out) === 2, 'the removed one has heard');
    world.runMs(2_000);
    world.replica(out).crash();
    world.replica(out).start();
    world.until(() => world.host(out).replica !== undefined, 'it is up');
    expect(world.host(out).status().reasons.join()).toContain(
      'not been a member of its cluster since epoch 2',
    );
    const again = change(world, {
      ...nextOf(world, [leader, stays]),
      members,
      quorums: majorities(3),
    });
    world.until(() => isAnswered(again), 'the change back');
    lead(world, [1, 2, 3], 3);
    world.replica(stays).crash();
    written(world, leader, 'with the vote of the one that came back');
  });

  test('a replica that was away passes through all epochs that it missed', () => {
    const world = new CalmWorld().start();
    const [away = 0] = world.followers;
    world.replica(away).crash();
    const all = [1, 2, 3];
    for (let n = 0; n < 3; n += 1) {
      const pending = change(world, nextOf(world, all));
      world.until(() => isAnswered(pending), 'the change');
      const others = all.filter((id) => id !== away);
      lead(world, others, n + 2);
      written(world, world.leader, `in epoch ${n + 2}`);
    }
    world.replica(away).start();
    const upTo = world.host(world.leader).status().appliedUpTo;
    world.until(() => world.host(away).status().appliedUpTo >= upTo, 'it has caught up');
    expect(epochOf(world, away)).toBe(4);
    lead(world, all, 4);
  });
});

/** Starts two changes that cannot be chosen: the first is proposed, and the second is queued. */
function stuckChanges() {
  const world = new CalmWorld().start();
  const next = nextOf(world, [1, 2]);
  for (const id of world.followers) world.replica(id).pause(5_000);
  const both = [change(world, next), change(world, next)] as const;
  world.runMs(5);
  return { world, both, changes: world.host(world.leader).replica?.members.change };
}

describe('a proposed change may still happen, but a queued one will not,', () => {
  test('after their deadline', () => {
    const { both, changes } = stuckChanges();
    changes?.tick(Number.MAX_SAFE_INTEGER);
    expect(both.map(({ answer }) => answer)).toEqual([
      { type: 'unknown', reason: 'deadline' },
      { type: 'notApplied', reason: 'deadline' },
    ]);
  });

  test('after a shutdown', () => {
    const { both, changes } = stuckChanges();
    changes?.close();
    expect(both.map(({ answer }) => answer)).toEqual([
      { type: 'unknown', reason: 'steppedDown' },
      { type: 'notApplied', reason: 'closing' },
    ]);
  });
});

test('a change is refused if another one ends the epoch', () => {
  const { world, both, changes } = stuckChanges();
  changes?.onEpochEnded(nextOf(world, [2, 3]));
  expect(both[0].answer).toEqual(refusal(notice('change_overtaken')));
});

test('a closed replica starts no change', () => {
  const world = new CalmWorld().start();
  const { leader } = world;
  const next = nextOf(world, [1, 2]);
  world.host(leader).replica?.close();
  expect(change(world, next, leader).answer).toEqual({ type: 'notApplied', reason: 'closing' });
});
