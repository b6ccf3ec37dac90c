/** Replicas of two versions can share a cluster until an operator finishes the upgrade. */
import { describe, expect, test } from 'vitest';
import { levelOf, NEWEST_LEVEL } from '../../../src/paxos/cluster-level.ts';
import { levelProblem } from '../../../src/replica/membership/change-report.ts';
import type { MemberStatus } from '../../../src/replica/peers/peers.ts';
import { levelWarning } from '../../../src/host/status.ts';
import { firstVersionOf, newestLevelOf } from '../../../src/levels/level-versions.ts';
import type { MembershipOutcome } from '../../../src/transport/membership-request.ts';
import type { SimulatedReplica } from '../../harness/simulator/replica/simulated-replica.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

const RAISE = { type: 'level', level: NEWEST_LEVEL } as const;

function memberWith(id: number, version: string, reachable = true): MemberStatus {
  const ballot = { round: 1, leader: 1 };
  const place = { chosenUpTo: 1, appliedUpTo: 1, floor: 0, lag: 0, stateHash: null };
  const urls = { peerUrl: `http://r${id}:7601`, clientUrl: `http://r${id}:7600` };
  return {
    id,
    role: 'voter',
    ...urls,
    ballot,
    ...place,
    disk: 'ok',
    memory: 'ok',
    version,
    reachable,
    readLeaseMs: 0,
    holdsReadLease: false,
    priority: 0,
  };
}

function order(world: CalmWorld, at: number, dryRun: boolean): MembershipOutcome {
  const pending = new Pending<MembershipOutcome>();
  world.host(at).changeMembership(RAISE, dryRun, (outcome) => pending.settle(outcome));
  const [outcome] = world.answered(pending);
  if (outcome === undefined) throw new Error('no outcome');
  return outcome;
}

/** Upgrades one replica after the other, and waits until each has reported its version. */
function upgrade(world: CalmWorld, replicas = world.replicas): void {
  for (const replica of replicas) {
    replica.crash();
    replica.version = firstVersionOf(NEWEST_LEVEL);
    replica.start();
    world.until(() => replica.host?.status().ready === true, 'its return');
  }
  world.runMs(1_000);
}

describe('a version', () => {
  test.each([
    ['0.8.9', 1],
    ['0.9.0', 9],
    ['0.9.9', 9],
    ['0.10.0-rc.1', 10],
    ['0.10.0', 10],
    ['1.0.0', NEWEST_LEVEL],
    ['', 1],
    ['unknown', 1],
  ])('%j knows level %i', (version, level) => expect(newestLevelOf(version)).toBe(level));

  test('that introduced a level is the first to support it', () => {
    expect(newestLevelOf(firstVersionOf(NEWEST_LEVEL))).toBe(NEWEST_LEVEL);
  });
});

describe('an upgrade', () => {
  test('cannot be finished while a member runs an old version or does not answer', () => {
    const old = [memberWith(1, '0.10.0'), memberWith(2, '0.9.0'), memberWith(3, '')];
    expect(levelProblem(old, 10)?.text).toMatch(
      /replica 2 runs version 0\.9\.0.*0\.10\.0 or later/,
    );
    expect(levelProblem(old, 10)?.text).toContain('replica 3 runs version unknown');
    const silent = [memberWith(1, '0.10.0'), memberWith(2, '0.10.0', false)];
    expect(levelProblem(silent, 10)?.text).toContain('replica 2 does not answer');
    expect(levelProblem([memberWith(1, '0.10.0')], 10)).toBeUndefined();
  });

  test('causes a warning until it is finished', () => {
    const members = [memberWith(1, '0.10.0'), memberWith(2, '0.10.0')];
    expect(levelWarning(9, members)?.text).toContain(
      'finish the upgrade with "synod upgrade finish"',
    );
    expect(levelWarning(9, [...members, memberWith(3, '0.9.0')])?.text).toContain('replica 3');
    expect(levelWarning(NEWEST_LEVEL, members)).toBeUndefined();
  });

  test('is finished by one call to any replica, which may be repeated', () => {
    const world = new CalmWorld(3, {}, 0, '0.9.0').start();
    const levels = (): number[] => world.replicas.map(({ host }) => host?.status().level ?? 0);
    expect(levels()).toEqual([9, 9, 9]);
    const [follower = 0] = world.followers;
    expect(order(world, follower, false)).toMatchObject({ type: 'refused' });
    upgrade(world);
    expect(order(world, world.leader, true)).toMatchObject({ type: 'planned' });
    expect(levels()).toEqual([9, 9, 9]);
    const [other = 0] = world.followers;
    expect(order(world, other, false)).toMatchObject({ type: 'changed' });
    world.until(() => levels().every((level) => level === NEWEST_LEVEL), 'the new level');
    world.until(
      () => world.replicas.some(({ host }) => host?.status().role === 'leader'),
      'leader',
    );
    expect(world.answered(world.write(world.leader, put('a')))).toMatchObject([
      { type: 'applied' },
    ]);
    const { epoch } = world.host(other).status();
    expect(order(world, other, false)).toMatchObject({ type: 'changed', report: { epoch } });
    expect(levelOf({ level: NEWEST_LEVEL })).toBe(NEWEST_LEVEL);
  });

  test.each([
    ['the leader', 'went back', 'runs version 0.9.0'],
    ['the leader', 'died', 'does not answer'],
    ['a follower', 'went back', 'runs version 0.9.0'],
    ['a follower', 'died', 'does not answer'],
  ])('is refused by %s if a member %s a moment ago', (asked, fate, reason) => {
    const world = new CalmWorld(3, {}, 0, '0.9.0').start();
    upgrade(world);
    const { leader } = world;
    const [follower = 0, other = 0] = world.followers;
    const replica = world.replica(other);
    replica.crash();
    replica.version = '0.9.0';
    if (fate === 'went back') replica.start();
    expect(order(world, asked === 'the leader' ? leader : follower, false)).toMatchObject({
      type: 'refused',
      reason: expect.stringContaining(`replica ${other} ${reason}`),
    });
    expect(world.host(leader).status().level).toBe(9);
  });

  test('is not relayed to a leader on the old version that is removed meanwhile', () => {
    const world = new CalmWorld(3, {}, 0, '0.9.0').start();
    const { leader } = world;
    const [follower = 0, other = 0] = world.followers;
    upgrade(world, [world.replica(follower), world.replica(other)]);
    world.host(leader).changeMembership({ type: 'remove', id: leader }, false, () => undefined);
    world.until(() => world.host(leader).replica?.members.change.isIdle === false, 'the stop');
    // The follower is still waiting for the leader's version when it learns of the removal.
    world.network.cut([[follower, leader]]);
    expect(order(world, follower, false)).toEqual({ type: 'notApplied', reason: 'noLeader' });
  });

  test('is noted in the directory before the log contains anything that an old version cannot read', () => {
    const world = new CalmWorld(3, {}, 0, '0.9.0').start();
    upgrade(world);
    const stopAt = world.host(world.leader).status().chosenUpTo + 1;
    const holdsStop = ({ host }: SimulatedReplica): boolean =>
      host?.replica?.log.get(stopAt)?.command.type === 'stop';
    const seen = new Set<string>();
    world.host(world.leader).changeMembership(RAISE, false, () => undefined);
    world.until(() => {
      for (const replica of world.replicas) {
        const { directory, host } = replica;
        if (holdsStop(replica)) seen.add(`${host?.status().level} in ${directory.level}`);
      }
      return world.replicas.every(({ host }) => host?.status().level === NEWEST_LEVEL);
    }, 'the new level');
    // Each replica accepted the stop before it learned that it was chosen.
    expect(seen).toEqual(new Set([9, NEWEST_LEVEL].map((of) => `${of} in ${NEWEST_LEVEL}`)));
  });

  test('is noted in the directory before the replica adopts the state of a peer', () => {
    const logMargins = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
    const world = new CalmWorld(3, { trimMs: 10, flushMs: 10, logMargins }, 0, '0.9.0').start();
    upgrade(world);
    const [away = 0] = world.followers;
    const replica = world.replica(away);
    const { appliedUpTo } = world.host(away).status();
    const leader = world.host(world.leader);
    const raised = new Pending<MembershipOutcome>();
    leader.changeMembership(RAISE, false, (outcome) => raised.settle(outcome));
    world.until(() => {
      const role = leader.replica?.core.role;
      return role?.name === 'leader' && role.stop !== undefined;
    }, 'the stop');
    replica.crash();
    expect(replica.directory.level).toBe(9);
    expect(world.answered(raised)).toMatchObject([{ type: 'changed' }]);
    const leads = (): boolean =>
      world.replicas.some(({ host }) => host?.status().role === 'leader');
    world.until(leads, 'a leader');
    for (let at = 0; at < 20; at += 1) world.answered(world.write(world.leader, put(`k${at}`)));
    world.until(() => world.host(world.leader).status().floor > appliedUpTo + 1, 'a trimmed log');
    const { state } = replica.disk;
    replica.start();
    world.until(() => replica.disk.state !== state, 'the state of a peer', 20_000);
    expect(replica.directory.level).toBe(NEWEST_LEVEL);
    world.until(() => replica.host?.status().ready === true, 'its return', 20_000);
    expect(replica.host?.status().level).toBe(NEWEST_LEVEL);
  });

  test('that is finished may be finished again while a replica is down', () => {
    const world = new CalmWorld(3).start();
    const [asked = 0, down = 0] = world.followers;
    world.replica(down).crash();
    world.runMs(5_000);
    expect(order(world, asked, false)).toMatchObject({ type: 'changed' });
  });
});
