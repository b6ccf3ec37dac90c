/** Once a member has rejoined, everything is as the operator set it. */
import { assert, expect, test } from 'vitest';
import { isNotice } from '../../../src/notices/notice.ts';
import type { Membership } from '../../../src/paxos/membership.ts';
import { planChange } from '../../../src/replica/membership/membership-plan.ts';
import type { RequestedChange } from '../../../src/transport/membership-request.ts';
import { addressOf } from '../../harness/simulator/replica/simulated-replica.ts';
import { Cores } from '../../paxos/cores.ts';
import { RELEASED_VERSION } from '../../harness/simulator/replica/released-shapes.ts';
import { CalmWorld } from '../calm-world.ts';

const replace = (id: number) => ({ type: 'replace', id, by: id, address: addressOf(id) }) as const;
const promote = (id: number) => ({ type: 'promote', id }) as const;
const roleOf = (id: number) => (id === 5 ? 'nonVoting' : 'voter');

function after(first: Membership, ...orders: readonly RequestedChange[]): Membership {
  return orders.reduce((membership, order) => {
    const next = planChange(membership, order, `${membership.epoch}`.padStart(32, 'e'));
    assert(!isNotice(next));
    return next;
  }, first);
}

function* allQuorums(): Generator<Membership> {
  for (let replicas = 3; replicas <= 7; replicas += 1) {
    const { membership } = new Cores({ replicas });
    for (let phase1 = 1; phase1 <= replicas; phase1 += 1) {
      for (let phase2 = replicas + 1 - phase1; phase2 <= replicas; phase2 += 1)
        yield { ...membership, quorums: { phase1, phase2 } };
    }
  }
}

test.each([
  ['one rejoin', [replace(1), promote(1)]],
  ['a second loss while it joins', [replace(1), replace(1), promote(1)]],
  ['two rejoins', [replace(1), replace(2), promote(1), replace(3), promote(3), promote(2)]],
])('all quorums outlast %s', (_, orders) => {
  for (const first of allQuorums()) {
    const { epoch, members } = first;
    expect({ ...after(first, ...orders), epoch, members }).toEqual(first);
  }
});

test('what an operator orders during a rejoin holds', () => {
  const { membership } = new Cores({ replicas: 4, quorums: { phase1: 3, phase2: 2 } });
  const quorums = { phase1: 2, phase2: 3 };
  const set = after(membership, replace(1), { type: 'quorums', quorums }, promote(1));
  expect(set.quorums).toEqual(quorums);
  const remove = { type: 'remove', id: 1 } as const;
  expect(after(membership, replace(1), remove)).toEqual({ ...after(membership, remove), epoch: 3 });
});

test.each([undefined, RELEASED_VERSION])(
  'settings outlast a restart of all in a rejoin (%s)',
  (version) => {
    const quorums = { phase1: 3, phase2: 2 };
    const world = new CalmWorld(5, {}, 0, version, { autoRejoin: true }).start();
    world.changeMembers(
      (id) => ({ role: roleOf(id), priority: 3, readLeaseMs: 500 + id }),
      quorums,
    );
    const membership = () => world.host(1).replica?.core.membership;
    const members = membership()?.members.map(({ priority, readLeaseMs, role }) => ({
      priority,
      readLeaseMs,
      role,
    }));
    for (const id of [4, 5]) {
      world.replica(id).loseDisk();
      world.replica(id).start();
    }
    world.until(() => membership()?.members[3]?.role === 'joining', 'readmission', 10_000);
    world.replica(4).crash();
    world.runMs(2_000);
    for (const replica of world.replicas) replica.crash();
    for (const replica of world.replicas) replica.start();
    world.untilReady([1, 2, 3, 4, 5]);
    world.runMs(2_000);
    expect(membership()).toMatchObject({ members, quorums });
  },
);

test('a leader says once why a member cannot rejoin while a quorum needs every voter', () => {
  const world = new CalmWorld(3, {}, 0, undefined, { autoRejoin: true }).start();
  world.order({ type: 'quorums', quorums: { phase1: 3, phase2: 1 } });
  const [lost = 0] = world.followers;
  const reasons: unknown[] = [];
  const reader = world.host(world.leader).events();
  const pull = (): void =>
    reader.pull((events = []) => {
      for (const { event } of events) if (event.type === 'refused') reasons.push(event.reasonCode);
      pull();
    });
  pull();
  world.replica(lost).loseDisk();
  world.replica(lost).start();
  world.runMs(10_000);
  const cause = { code: 'rejoin_lacks_voters', values: { needed: 3, able: 2 } };
  expect(reasons).toMatchObject([{ code: 'rejoin_refused', values: { replica: lost, cause } }]);
});
