/** When a leader gives the place of the silent replica 3 to whoever answers at its address. */
import { assert, expect, test } from 'vitest';
import { notice, refusal } from '../../src/notices/notice.ts';
import { AutoRejoin } from '../../src/repair/auto-rejoin.ts';
import type { RepairEvent } from '../../src/repair/ports.ts';
import type { MembershipOutcome, Probed } from '../../src/transport/membership-request.ts';
import { Cores } from '../paxos/cores.ts';

const EMPTY: Probed = { incarnation: 'new', clusterId: '', version: '', disk: 'ok', wallMs: 0 };

/** The leader has proposed 10 slots, which the other voters have applied unless a test says so. */
function leader() {
  const cores = new Cores({ replicas: 3 });
  cores.elect(1);
  const core = cores.core(1);
  const { membership, role } = core;
  assert(role.name === 'leader');
  role.nextSlot = 11;
  const seen = { appliedUpTo: 10, isBack: false };
  const orders: unknown[] = [];
  const events: RepairEvent[] = [];
  const outcomes: MembershipOutcome[] = [];
  const probes: ((probed: Probed) => void)[] = [];
  const isReachable = (id: number): boolean => id !== 3 || seen.isBack;
  const rejoin = new AutoRejoin({
    loop: { core, post: (event) => event() },
    peers: {
      isReachable,
      members: () =>
        membership.members.map((one) => ({ ...one, ...seen, reachable: isReachable(one.id) })),
    },
    network: { probe: (_, done) => void probes.push(done) },
    change: { isIdle: true },
    membershipRequests: {
      executeProbed: ({ order }, _, done) => {
        orders.push(order);
        outcomes.splice(0, 1).forEach(done);
      },
    },
    observe: (event) => events.push(event),
  });
  let nowMs = 0;
  const probe = (probed = EMPTY, meanwhile?: () => void): void => {
    rejoin.tick((nowMs += 1_000));
    meanwhile?.();
    expect(probes).toHaveLength(1);
    probes.pop()?.(probed);
  };
  const lost = membership.members[2]?.incarnation ?? '';
  return { events, lost, orders, outcomes, probe, rejoin, role, seen };
}

test('it waits until the others have applied all that was proposed when it first saw it', () => {
  const { lost, orders, probe, role, seen } = leader();
  seen.appliedUpTo = 9;
  probe();
  expect(orders).toEqual([]);
  role.nextSlot = 20;
  seen.appliedUpTo = 10;
  probe();
  expect(orders).toEqual([{ type: 'readmit', id: 3, from: lost, to: 'new' }]);
});

test('it takes neither a replica that has data, nor the directory that the member has', () => {
  const { lost, orders, probe } = leader();
  probe({ ...EMPTY, clusterId: 'some' });
  probe({ ...EMPTY, incarnation: lost });
  expect(orders).toEqual([]);
});

test('it ignores an answer if the member is back', () => {
  const { orders, probe, seen } = leader();
  probe(EMPTY, () => (seen.isBack = true));
  expect(orders).toEqual([]);
});

test('it ignores an answer to a probe from before its role changed', () => {
  const { orders, probe, rejoin } = leader();
  probe(EMPTY, () => rejoin.onRole());
  expect(orders).toEqual([]);
});

test('it says once why the change is refused', () => {
  const { events, outcomes, probe } = leader();
  const cause = notice('member_disk_full', { replica: 3 });
  outcomes.push({ type: 'notApplied', reason: 'deadline' }, refusal(cause), refusal(cause));
  for (let left = outcomes.length; left > 0; left -= 1) probe();
  expect(events).toEqual([refusal(notice('rejoin_refused', { replica: 3, cause }))]);
});
