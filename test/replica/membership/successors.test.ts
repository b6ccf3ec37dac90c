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

  test('waits twice as long after a handover that did not last', () => {
    const { first, leader, world } = start(1);
    const leads = (): boolean => world.host(first).status().role === 'leader';
    world.until(leads, 'handover', 2 * STEADY_MS);
    world.host(first).transferLeadership(leader, () => undefined);
    world.runMs(2 * STEADY_MS - 1_000);
    expect(world.leader).toBe(leader);
    world.until(leads, 'second handover');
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
