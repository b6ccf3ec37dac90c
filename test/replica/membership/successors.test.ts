/** Whom a leader asks to take over, given what it hears of the members. */
import { assert, describe, expect, test, vi } from 'vitest';
import { STEADY_MS } from '../../../src/replica/membership/preferred-leader.ts';
import type { TransferOutcome } from '../../../src/replica/outcomes.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';
import { misreport, peersOf } from './misreported-members.ts';

/** The priorities are those of the two followers. */
function start(ofFirst = 0, ofSecond = 0) {
  const world = new CalmWorld(3).start();
  const { leader } = world;
  const [first = 0, second = 0] = world.followers;
  world.changeMembers((id) => ({ priority: { [first]: ofFirst, [second]: ofSecond }[id] ?? 0 }));
  assert(world.leader === leader);
  const since = world.sent.length;
  const asked = (): number[] => {
    const sent = world.sent.slice(since).filter(({ message }) => message.type === 'takeOver');
    return [...new Set(sent.map(({ to }) => to))];
  };
  const lose = (from: number, to: number, lost: string): void => {
    world.network.link(from, to).losesType = (type) => type === lost;
  };
  return { world, leader, first, second, asked, lose };
}

/** The first follower is preferred, and the leader's wait for it can be skipped. */
function startSkipping() {
  const started = start(1);
  const { first, leader, world } = started;
  const { replica } = world.host(leader);
  assert(replica !== undefined);
  const { preferredLeader } = replica.members;
  const tick = preferredLeader.tick.bind(preferredLeader);
  let skippedMs = 0;
  preferredLeader.tick = (nowMs) => tick(nowMs + skippedMs);
  const skip = (ms: number): void => void (skippedMs += ms);
  const expectHandoverIn = (ms: number): void => {
    world.runMs(500);
    skip(ms - 1_000);
    world.runMs(300);
    expect(world.leader).toBe(leader);
    world.until(() => world.host(first).status().role === 'leader', 'handover', 1_000);
  };
  return { ...started, replica, skip, expectHandoverIn };
}

describe('a priority', () => {
  test('does not count while its voter lags', () => {
    const { asked, first, world } = start(1);
    misreport(world, first, () => ({ appliedUpTo: 1 }));
    world.runMs(STEADY_MS + 1_000);
    expect(asked()).toEqual([]);
  });

  test('does not count while its voter has a slow disk', () => {
    const { asked, world } = start(1);
    vi.spyOn(peersOf(world), 'slowDiskMsOf').mockReturnValue(200);
    world.runMs(STEADY_MS + 1_000);
    expect(asked()).toEqual([]);
  });

  test('counts although writes keep its voter a little behind', () => {
    const { asked, first, leader, world } = start(1);
    misreport(world, first, ({ appliedUpTo }) => ({ appliedUpTo: appliedUpTo - 1 }));
    for (let ms = 0; ms < STEADY_MS + 2_000; ms += 200) {
      world.write(leader, put('a'));
      world.runMs(200);
    }
    expect(asked()).toEqual([first]);
  });

  test.each([
    ['counts', 1_600],
    ['does not count', 2_800],
  ])('%s while its voter keeps applying, but stays %i ms behind', (verdict, lagMs) => {
    const { asked, first, leader, world } = start(1);
    const applied = Array.from({ length: lagMs / 200 }, () => world.store(first).appliedUpTo);
    misreport(world, first, () => ({ appliedUpTo: applied[0] ?? 0 }));
    for (let ms = 0; ms < STEADY_MS + lagMs + 1_000; ms += 200) {
      world.write(leader, put('a'));
      world.runMs(200);
      applied.push(world.store(first).appliedUpTo);
      applied.shift();
    }
    expect(asked()).toEqual(verdict === 'counts' ? [first] : []);
  });

  test('of a voter that is down does not move the leadership among the others', () => {
    const { asked, first, world } = start(1);
    world.replica(first).crash();
    world.runMs(STEADY_MS + 1_000);
    expect(asked()).toEqual([]);
  });

  test('wins over a lower one, also if that voter has voted more recently', () => {
    const { asked, first, leader, lose, world } = start(2, 1);
    // Both become fit to lead at the same moment.
    const slowDisk = vi.spyOn(peersOf(world), 'slowDiskMsOf').mockReturnValue(200);
    lose(first, leader, 'accepted');
    world.write(leader, put('a'));
    world.runMs(2_000);
    slowDisk.mockRestore();
    world.until(() => world.host(leader).status().role !== 'leader', 'handover', 2 * STEADY_MS);
    expect(asked()).toEqual([first]);
  });

  test('waits twice as long after each handover, up to a limit, and forgives in the end', () => {
    const { expectHandoverIn, first, leader, skip, world } = startSkipping();
    const giveBack = (): void => {
      world.host(first).transferLeadership(leader, () => undefined);
      world.until(() => world.host(leader).status().role === 'leader', 'return');
    };
    for (const factor of [1, 2, 4, 8, 16, 32, 32]) {
      expectHandoverIn(factor * STEADY_MS);
      giveBack();
    }
    skip(64 * STEADY_MS);
    world.until(() => world.host(first).status().role === 'leader', 'handover', 2 * STEADY_MS);
    giveBack();
    expectHandoverIn(2 * STEADY_MS);
  });

  test('waits anew after its voter was unfit for a moment', () => {
    const { expectHandoverIn, skip, world } = startSkipping();
    world.runMs(500);
    skip(STEADY_MS / 2);
    const slowDisk = vi.spyOn(peersOf(world), 'slowDiskMsOf').mockReturnValue(200);
    world.runMs(300);
    slowDisk.mockRestore();
    expectHandoverIn(STEADY_MS);
  });

  test('waits anew after another replica has led for a moment', () => {
    const { expectHandoverIn, leader, second, skip, world } = startSkipping();
    world.runMs(500);
    skip(STEADY_MS / 2);
    for (const to of [second, leader]) {
      world.runMs(300);
      world.host(world.leader).transferLeadership(to, () => undefined);
      world.until(() => world.host(to).status().role === 'leader', 'transfer');
    }
    expectHandoverIn(STEADY_MS);
  });

  test('does not interrupt a change of the members', () => {
    const { asked, first, replica, skip, world } = startSkipping();
    world.runMs(500);
    const isIdle = vi.spyOn(replica.members.change, 'isIdle', 'get').mockReturnValue(false);
    skip(STEADY_MS);
    world.runMs(500);
    expect(asked()).toEqual([]);
    isIdle.mockRestore();
    world.runMs(500);
    expect(asked()).toEqual([first]);
  });

  test('does not interrupt a transfer to another voter', () => {
    const { asked, leader, lose, second, skip, world } = startSkipping();
    world.runMs(500);
    lose(leader, second, 'takeOver');
    world.host(leader).transferLeadership(second, () => undefined);
    world.until(() => asked().length > 0, 'transfer');
    skip(STEADY_MS);
    world.runMs(220);
    expect(asked()).toEqual([second]);
  });
});

describe('a leader with a full disk does not ask a voter', () => {
  test('whose last vote it lacks', () => {
    const { asked, first, leader, lose, second, world } = start();
    lose(first, leader, 'accepted');
    lose(leader, second, 'takeOver');
    world.answered(world.write(leader, put('a')));
    world.replica(leader).diskSpace.fill(Infinity);
    world.runMs(4_000);
    expect(asked()).toEqual([second]);
  });

  test('that needs a snapshot', () => {
    const { asked, first, leader, lose, second, world } = start();
    misreport(world, first, ({ floor }) => ({ chosenUpTo: floor - 1 }));
    lose(leader, second, 'takeOver');
    world.replica(leader).diskSpace.fill(Infinity);
    world.runMs(4_000);
    expect(asked()).toEqual([second]);
  });
});

test('a transfer fails at once while there is no leader', () => {
  const { first, leader, second, world } = start();
  for (const id of [leader, second]) world.replica(id).crash();
  world.runMs(3_000);
  const outcome = new Pending<TransferOutcome>();
  world.host(first).transferLeadership(second, (one) => outcome.settle(one));
  expect(world.answered(outcome)).toEqual([{ type: 'notApplied', reason: 'noLeader' }]);
});
