/**
 * A replica that was away finds out about the epochs that it missed, even if all members that it
 * knows have been replaced or have rejoined in other incarnations.
 */
import { expect, test } from 'vitest';
import { memberOf, type Membership } from '../../src/paxos/membership.ts';
import { MissedEpochs } from '../../src/repair/missed-epochs.ts';
import { startVoterChange } from '../harness/simulator/faults/membership-changes.ts';
import { Cores } from '../paxos/cores.ts';
import type { MembershipOutcome } from '../../src/transport/membership-request.ts';
import { CalmWorld, memberOf as addressOf, Pending, put } from '../replica/calm-world.ts';
import { DEFAULT_REPLICA_LIMITS } from '../../src/replica/limits.ts';

const MARGINS = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
const LIMIT_MS = 60_000;

function leads(world: CalmWorld, not: number): boolean {
  return world.replicas.some(({ host, id }) => id !== not && host?.status().role === 'leader');
}

function writeSome(world: CalmWorld, count: number): void {
  for (let at = 0; at < count; at += 1) {
    const [outcome] = world.answered(world.write(world.leader, put(`k${at}`)));
    expect(outcome?.type).toBe('applied');
  }
}

/**
 * Restores an old copy of the disk. So the replica becomes a suspect, and rejoins in a new
 * incarnation.
 */
function rejoin(world: CalmWorld, id: number): void {
  const replica = world.replica(id);
  const before = replica.directory.incarnation;
  const copy = replica.copyDisk();
  if (copy === undefined) throw new Error('no log is open');
  writeSome(world, 5);
  replica.rollBackDisk(copy, false);
  world.until(() => leads(world, id), 'another leader');
  replica.start();
  const isBack = (): boolean =>
    replica.directory.incarnation !== before && replica.host?.status().ready === true;
  world.until(isBack, `return of replica ${id}`, LIMIT_MS);
  const votes = (): boolean => {
    const leader = world.replicas.find(({ host }) => host?.status().role === 'leader');
    const members = leader?.host?.status().members ?? [];
    return members.length > 0 && members.every(({ role }) => role === 'voter');
  };
  world.until(votes, `vote of replica ${id}`, LIMIT_MS);
}

test('a lost state is fetched from peers that have all rejoined in other incarnations', () => {
  const world = new CalmWorld(3, { trimMs: 10, flushMs: 10, logMargins: MARGINS }).start();
  const [struck = 0, other = 0] = world.followers;
  const peers = [other, world.leader];
  for (const peer of peers) rejoin(world, peer);
  writeSome(world, 20);
  const replica = world.replica(struck);
  replica.loseState();
  replica.start();
  world.until(() => replica.host?.status().ready === true, 'a state', LIMIT_MS);
  const isLevel = (): boolean =>
    new Set(world.replicas.map(({ host }) => host?.status().appliedUpTo)).size === 1;
  world.until(isLevel, 'a common state');
  expect(new TextDecoder().decode(world.store(struck).item('k7')?.value)).toBe('value');
});

test('a lost state is fetched from the replicas that have replaced all initial members', () => {
  const limits = { trimMs: 10, flushMs: 10, logMargins: MARGINS };
  const world = new CalmWorld(3, limits, 2).start();
  replaceBy(world, 2, 4);
  replaceBy(world, 3, 5);
  world.until(() => leads(world, 0), 'a leader', LIMIT_MS);
  writeSome(world, 20);
  const replica = world.replica(1);
  replica.loseState();
  replica.start();
  world.until(() => replica.host?.status().ready === true, 'a state', LIMIT_MS);
  expect(new TextDecoder().decode(world.store(1).item('k7')?.value)).toBe('value');
});

/** Replaces replica `id` by replica `by`, and shuts it down. */
function replaceBy(world: CalmWorld, id: number, by: number): void {
  world.until(() => leads(world, 0), 'a leader', LIMIT_MS);
  world.replica(by).start();
  const { clientUrl, peerUrl } = addressOf(by);
  const order = { type: 'replace', id, by, address: { clientUrl, peerUrl } } as const;
  const ordered = new Pending<MembershipOutcome>();
  world.host(world.leader).changeMembership(order, false, (outcome) => ordered.settle(outcome));
  const votes = (): boolean => {
    const leader = world.replicas.find(({ host }) => host?.status().role === 'leader');
    const members = leader?.host?.status().members ?? [];
    const isVoter = members.find((member) => member.id === by)?.role === 'voter';
    return isVoter && members.every((member) => member.id !== id);
  };
  world.until(votes, `a vote of replica ${by}`, LIMIT_MS);
  expect(ordered.answer).toMatchObject({ type: 'changed' });
  world.replica(id).retire();
}

test('a replica that missed an epoch forms a majority with a member that it does not know', () => {
  const world = new CalmWorld(3, { trimMs: 10, flushMs: 10, logMargins: MARGINS }, 1).start();
  writeSome(world, 5);
  world.replica(1).crash();
  replaceBy(world, 2, 4);
  writeSome(world, 5);
  world.replica(3).crash();
  world.replica(1).start();
  // The first leader may have lost its majority without knowing it yet.
  const isReady = (): boolean => world.host(1).status().ready && leads(world, 0);
  world.until(isReady, 'a leader with a majority', 20_000);
  writeSome(world, 8);
  expect(world.host(1).status()).toMatchObject({
    ready: true,
    epoch: world.host(4).status().epoch,
  });
});

test('a replica that lost its log and its state rejoins with the help of the members it last knew', () => {
  const world = new CalmWorld(3, { trimMs: 10, flushMs: 10, logMargins: MARGINS }, 2).start();
  replaceBy(world, 2, 4);
  replaceBy(world, 3, 5);
  world.until(() => leads(world, 0), 'a leader', LIMIT_MS);
  writeSome(world, 20);
  const replica = world.replica(1);
  const before = replica.directory.incarnation;
  replica.loseState();
  // A single flipped bit may hit a record that is not needed.
  for (let flips = 0; flips < 16; flips += 1) replica.flipBit('log');
  replica.start();
  const isBack = (): boolean =>
    replica.directory.incarnation !== before && replica.host?.status().ready === true;
  world.until(isBack, 'its return', LIMIT_MS);
  expect(world.store(1).item('k7')).toBeDefined();
});

test('the only member fetches a lost state from the replicas that were members before', () => {
  const world = new CalmWorld(3, { trimMs: 10, flushMs: 10, logMargins: MARGINS }).start();
  writeSome(world, 20);
  const { leader } = world;
  const { replica } = world.host(leader);
  const alone = { members: [leader], voters: [leader], quorums: { phase1: 1, phase2: 1 } };
  startVoterChange(replica, replica?.core.membership, alone);
  world.runMs(2_000);
  expect(world.host(leader).status().members).toHaveLength(1);
  world.replica(leader).loseState();
  world.replica(leader).start();
  world.until(() => world.host(leader).status().ready, 'a state', LIMIT_MS);
  expect(world.store(leader).item('k0')).toBeDefined();
});

const [A, B] = ['a'.repeat(32), 'b'.repeat(32)];
const { membership: FIRST } = new Cores({ replicas: 3 });
const OWN = memberOf(FIRST, 3)?.incarnation ?? '';

function laterOf(epoch: number, changes: Partial<Membership> = {}): Membership {
  const members = FIRST.members.map((member) =>
    member.id === 3 ? member : { ...member, incarnation: member.id === 1 ? A : B },
  );
  return { ...FIRST, epoch, members, ...changes };
}

function asking(isRebuilding: boolean) {
  const taken: Membership[] = [];
  const asked: number[] = [];
  const later = new MissedEpochs({
    self: 3,
    directory: { incarnation: OWN, latest: FIRST },
    network: { send: (to) => asked.push(to) > 0 },
    clock: { nowMs: () => 0 },
    isRebuilding: () => isRebuilding,
    onMembership: (membership) => void taken.push(membership),
    running: () => undefined,
    onLeftBehind: () => undefined,
  });
  return { later, taken, asked };
}

test('while it has no state, a replica accepts later memberships of its cluster that name it', () => {
  const { later, taken, asked } = asking(true);
  later.tick();
  expect(asked).toEqual([1, 2]);
  const another = FIRST.members.map((one) => (one.id === 3 ? { ...one, incarnation: A } : one));
  expect(later.takes(FIRST)).toBe(false);
  expect(later.takes(laterOf(5, { clusterId: B }))).toBe(false);
  expect(later.takes(laterOf(5, { members: another }))).toBe(false);
  expect(later.takes(laterOf(5))).toBe(true);
  expect(later.takes(laterOf(4))).toBe(false);
  expect(later.takes(laterOf(6))).toBe(true);
  expect(taken.map(({ epoch }) => epoch)).toEqual([5, 6]);
});

test('a replica that has its state asks no peer, and accepts no membership', () => {
  const { later, taken, asked } = asking(false);
  later.tick();
  expect([later.takes(laterOf(5)), taken, asked]).toEqual([false, [], []]);
});

const QUORUMS = { type: 'quorums', quorums: { phase1: 2, phase2: 2 } } as const;

/** Sending the state takes a minute here. */
function worldOf(): CalmWorld {
  const { snapshots } = DEFAULT_REPLICA_LIMITS;
  const slow = { ...snapshots, chunkBytes: 1_000, bytesPerSecond: 1_000 };
  const world = new CalmWorld(3, { snapshots: slow }).start();
  for (let at = 0; at < 60; at += 1) {
    world.answered(world.write(world.leader, put(`k${at}`, 'x'.repeat(1_000))));
  }
  return world;
}

function cutOff(world: CalmWorld, id: number): void {
  const others = world.replicas.map((replica) => replica.id).filter((other) => other !== id);
  world.network.cut(others.flatMap((other) => [[other, id] as const, [id, other] as const]));
}

test('a replica that was away briefly gets the missing slots from the log, and votes at once', () => {
  const world = worldOf();
  const { leader } = world;
  const [away = 0, other = 0] = world.followers;
  cutOff(world, away);
  const ordered = new Pending<MembershipOutcome>();
  world.host(leader).changeMembership(QUORUMS, false, (outcome) => ordered.settle(outcome));
  expect(world.answered(ordered)[0]?.type).toBe('changed');
  world.runMs(3_000);
  world.replica(other).crash();
  world.network.cut([]);
  const isLed = (): boolean => [leader, away].some((id) => world.host(id).status().ready);
  world.runMs(1_000);
  world.until(isLed, 'a majority that works', 10_000);
});
