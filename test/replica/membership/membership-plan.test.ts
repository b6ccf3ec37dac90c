/** Planning the next membership from an operator's request, and the reasons for a refusal. */
import { describe, expect, test } from 'vitest';
import { isNotice } from '../../../src/notices/notice.ts';
import { majorities, type Member, type Membership } from '../../../src/paxos/membership.ts';
import { planChange } from '../../../src/replica/membership/membership-plan.ts';
import type { RequestedChange } from '../../../src/transport/membership-request.ts';

const LIFE = 'e'.repeat(32);

function addressOf(id: number) {
  return { peerUrl: `http://replica-${id}:7601`, clientUrl: `http://replica-${id}:7600` };
}

function memberOf(id: number, more: Partial<Member> = {}): Member {
  const incarnation = String(id).padStart(32, '0');
  return { id, incarnation, role: 'voter', ...addressOf(id), ...more };
}

const THREE: Membership = {
  clusterId: 'c'.repeat(32),
  epoch: 5,
  members: [1, 2, 3].map((id) => memberOf(id)),
  quorums: majorities(3),
};
const JOINING: Membership = {
  ...THREE,
  members: [...THREE.members, memberOf(4, { role: 'joining' })],
};
const TAKING_OVER: Membership = {
  ...THREE,
  members: [...THREE.members, memberOf(4, { role: 'joining', replaces: 2 })],
};

function planned(from: Membership, order: RequestedChange, incarnation = LIFE) {
  const next = planChange(from, order, incarnation);
  if (isNotice(next)) return next.text;
  expect(next).toMatchObject({ clusterId: from.clusterId, epoch: from.epoch + 1 });
  const members = next.members.map(({ id, replaces, role }) => {
    return replaces === undefined ? `${id} ${role}` : `${id} ${role} for ${replaces}`;
  });
  return [...members, `${next.quorums.phase1} and ${next.quorums.phase2}`];
}

const voters = (...ids: number[]): string[] => ids.map((id) => `${id} voter`);

describe('a replica that replaces a joining one', () => {
  test.each([4, 5])('takes over what that one was going to replace: replica %i', (by) => {
    const order = { type: 'replace', id: 4, by, address: addressOf(by) } as const;
    const joining = `${by} joining for 2`;
    expect(planned(TAKING_OVER, order)).toEqual([...voters(1, 2, 3), joining, '2 and 2']);
  });
});

describe('the next membership', () => {
  test('after an addition has a joining member and the same voters', () => {
    const add = { type: 'add', id: 4, address: addressOf(4), role: 'joining' } as const;
    expect(planned(THREE, add)).toEqual([...voters(1, 2, 3), '4 joining', '2 and 2']);
    const next = planChange(THREE, add, LIFE);
    expect(isNotice(next) ? next : next.members[3]?.incarnation).toBe(LIFE);
  });

  test('after a promotion has majority quorums of more voters', () => {
    const promote = { type: 'promote', id: 4 } as const;
    expect(planned(JOINING, promote)).toEqual([...voters(1, 2, 3, 4), '3 and 3']);
    expect(planned(TAKING_OVER, promote)).toEqual([...voters(1, 3, 4), '2 and 2']);
  });

  test('after a removal has a joining member in place of a replacement', () => {
    expect(planned(THREE, { type: 'remove', id: 3 })).toEqual([...voters(1, 2), '2 and 2']);
    const removed = planned(TAKING_OVER, { type: 'remove', id: 2 });
    expect(removed).toEqual([...voters(1, 3), '4 joining', '2 and 2']);
  });

  test('after a replacement has the new replica as a joining member', () => {
    const other = { type: 'replace', id: 2, by: 4, address: addressOf(4) } as const;
    expect(planned(THREE, other)).toEqual([...voters(1, 2, 3), '4 joining for 2', '2 and 2']);
    const same = { type: 'replace', id: 2, by: 2, address: addressOf(2) } as const;
    expect(planned(THREE, same)).toEqual(['1 voter', '2 joining', '3 voter', '2 and 2']);
  });

  test('after a readmission has the suspect as a joining member in a new incarnation', () => {
    const from = memberOf(2).incarnation;
    const readmit = { type: 'readmit', id: 2, from, to: LIFE } as const;
    expect(planned(THREE, readmit)).toEqual(['1 voter', '2 joining', '3 voter', '2 and 2']);
    const next = planChange(THREE, readmit, undefined);
    const member = isNotice(next) ? next : next.members[1];
    expect(member).toEqual({ ...memberOf(2), role: 'joining', incarnation: LIFE });
    const again = { ...readmit, from: LIFE } as const;
    expect(planned(THREE, again)).toBe(
      `replica 2 is a member with another data directory (incarnation ${from})`,
    );
    expect(planned(THREE, { ...readmit, id: 9 })).toMatch(/replica 9/);
  });

  test('of a non-voting one that is replaced: at once', () => {
    const from = { ...THREE, members: [...THREE.members, memberOf(4, { role: 'nonVoting' })] };
    const order = { type: 'replace', id: 4, by: 5, address: addressOf(5) } as const;
    expect(planned(from, order)).toEqual([...voters(1, 2, 3), '5 nonVoting', '2 and 2']);
  });

  test('keeps the size of phase 2 if quorums are not majorities', () => {
    const members = [1, 2, 3, 4].map((id) => memberOf(id));
    const flexible = { ...THREE, members, quorums: { phase1: 3, phase2: 2 } };
    expect(planned(flexible, { type: 'remove', id: 4 })).toEqual([...voters(1, 2, 3), '2 and 2']);
    const joined = { ...flexible, members: [...members, memberOf(5, { role: 'joining' })] };
    const promoted = planned(joined, { type: 'promote', id: 5 });
    expect(promoted).toEqual([...voters(1, 2, 3, 4, 5), '4 and 2']);
  });
});

describe('a request is refused if', () => {
  test.each<[string, Membership, RequestedChange, RegExp]>([
    [
      'the id is taken',
      THREE,
      { type: 'add', id: 3, address: addressOf(4), role: 'joining' },
      /already a member/,
    ],
    [
      'the address is taken',
      THREE,
      { type: 'add', id: 4, address: addressOf(3), role: 'joining' },
      /two members have the same peerUrl/,
    ],
    ['no member has the id', THREE, { type: 'remove', id: 4 }, /not a member/],
    ['the replica already votes', THREE, { type: 'promote', id: 3 }, /already a voter/],
    [
      'the last voter leaves',
      { ...THREE, members: [memberOf(1)], quorums: majorities(1) },
      { type: 'remove', id: 1 },
      /no voter/,
    ],
    [
      'the replica is already being replaced',
      TAKING_OVER,
      { type: 'replace', id: 2, by: 5, address: addressOf(5) },
      /replica 4 is already replacing replica 2/,
    ],
    [
      'quorums need not meet',
      THREE,
      { type: 'quorums', quorums: { phase1: 1, phase2: 2 } },
      /phase1 \+ phase2 must exceed/,
    ],
    [
      'another replica has the clientUrl',
      THREE,
      { type: 'move', id: 3, address: { ...addressOf(9), clientUrl: addressOf(2).clientUrl } },
      /replicas 2 and 3 would have the same clientUrl/,
    ],
    [
      'the replica is already at the address',
      THREE,
      { type: 'move', id: 3, address: addressOf(3) },
      /already has this address/,
    ],
  ])('%s', (_, from, order, reason) => {
    expect(planned(from, order)).toMatch(reason);
  });

  test('the replacement still has the old data directory', () => {
    const order = { type: 'replace', id: 2, by: 2, address: addressOf(2) } as const;
    expect(planned(THREE, order, memberOf(2).incarnation)).toMatch(/still has its data directory/);
    expect(planChange(THREE, order, undefined)).toMatchObject({ code: 'directory_unknown' });
  });
});

test.each<[RequestedChange, RegExp]>([
  [{ type: 'add', id: 4, address: addressOf(4), role: 'joining' }, /replica 4 did not/],
  [{ type: 'promote', id: 9 }, /9 is not a member/],
  [{ type: 'move', id: 9, address: addressOf(9) }, /9 is not a member/],
  [{ type: 'replace', id: 9, by: 4, address: addressOf(4) }, /9 is not a member/],
  [{ type: 'level', level: 2 }, /already at level 3/],
])('refuses the impossible change %j', (order, reason) => {
  expect(planChange({ ...THREE, level: 3 }, order, undefined)).toMatchObject({
    text: expect.stringMatching(reason),
  });
});

describe('a read lease', () => {
  const holder = memberOf(4, { role: 'nonVoting', readLeaseMs: 700 });
  const leased = { ...THREE, level: 6, members: [...THREE.members, holder] };

  test.each<[RequestedChange, number]>([
    [{ type: 'promote', id: 4 }, 4],
    [{ type: 'move', id: 4, address: addressOf(9) }, 4],
    [{ type: 'readmit', id: 4, from: holder.incarnation, to: LIFE }, 4],
    [{ type: 'replace', id: 4, by: 4, address: addressOf(4) }, 4],
    [{ type: 'replace', id: 4, by: 5, address: addressOf(5) }, 5],
  ])('outlasts %j', (order, id) => {
    const members = [...THREE.members, { id, readLeaseMs: 700 }];
    expect(planChange(leased, order, LIFE)).toMatchObject({ members });
  });

  test('needs a member', () => {
    const order = { type: 'readLease', id: 4, readLeaseMs: 1 } as const;
    expect(planned(leased, { ...order, id: 9 })).toMatch(/9 is not a member/);
  });
});
