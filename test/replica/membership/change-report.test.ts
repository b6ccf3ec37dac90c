/**
 * A replica that moves must be reachable at its new address if its vote is needed. So a mistyped
 * address cannot stop the cluster.
 */
import { expect, test } from 'vitest';
import { isNotice } from '../../../src/notices/notice.ts';
import { ZERO_BALLOT } from '../../../src/paxos/ballot.ts';
import type { Probed } from '../../../src/transport/membership-request.ts';
import { checkChange } from '../../../src/replica/membership/change-report.ts';
import { Cores } from '../../paxos/cores.ts';
import { membershipOf, statusOf } from './statuses.ts';

const ADDRESS = { peerUrl: 'http://elsewhere:1', clientUrl: 'http://elsewhere:2' };
const cores = new Cores({ replicas: 3 });
const { membership } = cores;

/** Checks a request that moves replica 3. */
function checked(
  heard: readonly number[],
  probed: Probed | undefined,
  quorums = membership.quorums,
  full?: number,
) {
  const members = membership.members.map((member) => ({
    ...member,
    reachable: heard.includes(member.id),
    ballot: ZERO_BALLOT,
    chosenUpTo: 0,
    appliedUpTo: 0,
    floor: 0,
    lag: 0,
    stateHash: null,
    readLeaseMs: 0,
    holdsReadLease: false,
    priority: 0,
    version: '',
    disk: member.id === full ? ('full' as const) : ('ok' as const),
    memory: 'ok' as const,
  }));
  const next = {
    ...membership,
    epoch: 2,
    quorums,
    members: membership.members.map((one) => (one.id === 3 ? { ...one, ...ADDRESS } : one)),
  };
  const order = { type: 'move', id: 3, address: ADDRESS } as const;
  const leader = { core: cores.core(1), version: '', wallMs: 0 };
  const result = checkChange({ ...leader, order, next, members, stalled: [], probed });
  return isNotice(result) ? result.text : result;
}

function answerOf(incarnation: string): Probed {
  return { incarnation, version: '', clusterId: membership.clusterId, disk: 'ok', wallMs: 0 };
}

const OWN = answerOf(membership.members[2]?.incarnation ?? '');

test.each([
  [
    'all replicas are reachable, and none answers at the new address yet',
    [1, 2, 3],
    undefined,
    true,
  ],
  ['its vote is needed, and no replica answers at the new address', [1, 3], undefined, false],
  ['its vote is needed, and it answers at the new address', [1], OWN, true],
  ['another replica answers at the new address', [1, 2, 3], answerOf('f'.repeat(32)), false],
] as const)('%s', (_, heard, probed, may) => {
  expect(typeof checked(heard, probed) === 'object').toBe(may);
});

test.each([
  [{ phase1: 3, phase2: 1 }, 'no new leader can be elected if any voter fails'],
  [{ phase1: 1, phase2: 3 }, 'the cluster will stop if any voter fails'],
])('warns about the quorums %j', (quorums, warning) => {
  expect(checked([1, 2, 3], OWN, quorums)).toMatchObject({ warnings: [warning] });
});

test.each([
  [{ clusterId: 'd'.repeat(32) }, /belongs to cluster d+.*empty data directory/],
  [{ disk: 'full' }, /disk of replica 3 is full/],
] as const)('refuses a replica that reports %j', (reported, reason) => {
  expect(checked([1, 2, 3], { ...OWN, ...reported })).toMatch(reason);
});

test.each([
  [{ disk: 'low' }, /nearly full/],
  [{ version: '9.0.0' }, /runs version 9.0.0/],
  [{ wallMs: -3_000 }, /clock .* by 3 s/],
] as const)('warns about a replica that reports %j', (reported, warning) => {
  expect(checked([1, 2, 3], { ...OWN, ...reported })).toMatchObject({
    warnings: [expect.stringMatching(warning)],
  });
});

test('warns if the next quorum needs a voter whose disk is full', () => {
  expect(checked([1, 2, 3], OWN, undefined, 3)).toMatchObject({ warnings: [] });
  expect(checked([1, 3], OWN, undefined, 3)).toMatchObject({
    warnings: [expect.stringContaining('the disk of replica 3 is full')],
  });
});

test.each([
  [false, [{ code: 'change_stalls_writes', values: { stallMs: 700, replicas: [3] } }]],
  [true, []],
])('warns that writes wait for a read lease unless its holder is heard: %s', (reachable, codes) => {
  const present = membershipOf('vvv');
  const next = {
    ...present,
    members: present.members.map((one) => ({ ...one, readLeaseMs: 700 })),
  };
  const report = checkChange({
    core: { ...cores.core(1), membership: present },
    order: { type: 'readLease', id: 1, readLeaseMs: 700 },
    next,
    members: [statusOf(1), statusOf(2), statusOf(3, { reachable })],
    stalled: [],
    probed: undefined,
    version: '',
    wallMs: 0,
  });
  expect(report).toMatchObject({ warningCodes: codes });
});
