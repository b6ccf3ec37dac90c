import { describe, expect, test } from 'vitest';
import { membersAmong, type Member } from '../../../src/dev/faults/members.ts';
import { obstacleOf } from '../../../src/dev/faults/readiness.ts';
import { notice, type Notice } from '../../../src/notices/notice.ts';
import { memberWith, statusWith } from '../../support/replica-status.ts';
import type { LinkTable } from '../../../src/dev/links/fault-table.ts';
import type { ClusterStatus } from '../../../src/client/routes/cluster.ts';

const IDS = [1, 2, 3];

function statusOf(epoch: number, ids: readonly number[], ...reasonCodes: Notice[]): ClusterStatus {
  const members = ids.map((id) => memberWith(id));
  return statusWith({ epoch, ready: reasonCodes.length === 0, reasonCodes, members });
}

const replica = (id: number, state = 'running') => ({ id, state, clientUrl: '' });

const REFUSAL = notice('refused_until_added', {
  replica: 2,
  clusterId: '0a1b',
  cause: 'its data directory is empty',
});
const SUSPECT = statusOf(1, IDS, notice('suspect', { cause: 'its log ends early' }));

/** What keeps replica 1 from becoming ready. */
function obstacle(
  change: Readonly<Record<number, Partial<Member>>>,
  cuts: readonly (readonly [number, number])[] = [],
): string | undefined {
  const members = IDS.map((id) => ({ ...replica(id), ...change[id] }));
  const table: LinkTable = cuts.map(([from, to]) => ({ from, to, rules: { cut: true } }));
  const [first] = members;
  return first && obstacleOf(first, members, table);
}

describe('the members of a cluster', () => {
  test('are those of the latest epoch that any replica knows', () => {
    const statuses = [statusOf(4, [1, 2]), undefined, statusOf(3, IDS)];
    const { members, removed } = membersAmong(
      IDS.map((id) => replica(id)),
      statuses,
    );
    expect([members.map(({ id }) => id), removed]).toEqual([[1, 2], [3]]);
  });

  test('are all replicas, if none knows the members', () => {
    const statuses = [statusOf(0, []), undefined, undefined];
    const replicas = IDS.map((id) => replica(id));
    expect(membersAmong(replicas, statuses)).toMatchObject({ members: replicas, removed: [] });
  });
});

describe('an obstacle to readiness', () => {
  test('is not reported while the replica may become ready by itself', () => {
    expect(obstacle({})).toBeUndefined();
    expect(obstacle({ 1: { state: 'waiting' } })).toBeUndefined();
    expect(obstacle({ 3: { state: 'killed' } })).toBeUndefined();
    expect(obstacle({ 1: { status: SUSPECT } })).toBeUndefined();
    expect(obstacle({}, [[2, 1]])).toBeUndefined();
  });

  test.each<[RegExp, Parameters<typeof obstacle>]>([
    [/keeps ending.*disk is full/, [{ 1: { state: 'waiting', harm: ['its disk is full'] } }]],
    [/refused this replica/, [{ 1: { status: statusOf(0, [], REFUSAL) } }]],
    [/^it is paused$/, [{ 1: { state: 'paused' } }]],
    [/no majority: only replica 1 of 3/, [{ 2: { state: 'killed' }, 3: { state: 'paused' } }]],
    [
      /^replicas 1, 3 may have forgotten votes.*docs\/guide\/operations.md/,
      [{ 1: { status: SUSPECT }, 3: { status: SUSPECT } }],
    ],
    [
      /cut links separate it/,
      [
        {},
        [
          [2, 1],
          [1, 3],
        ],
      ],
    ],
  ])('is reported: %s', (why, [change, cuts]) => {
    expect(obstacle(change, cuts)).toMatch(why);
  });
});
