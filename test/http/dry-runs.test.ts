/** What the dry run of a change of the members reports. */
import { expect, test, vi } from 'vitest';
import { isNotice } from '../../src/notices/notice.ts';
import { eventualQuorums } from '../../src/http/cluster/eventual-quorums.ts';
import type { Membership, QuorumSizes } from '../../src/paxos/membership.ts';
import { reportOf } from '../../src/replica/membership/change-rules.ts';
import { planChange } from '../../src/replica/membership/membership-plan.ts';
import type { RequestedChange } from '../../src/transport/membership-request.ts';
import { startStore } from '../client/store.ts';

const addressOf = (id: number) => ({ peerUrl: `http://r${id}:1`, clientUrl: `http://r${id}:2` });
const address = addressOf(9);
const ADD = { type: 'add', id: 9, address, role: 'joining' } as const;
const FLEXIBLE = { phase1: 3, phase2: 2 };

/** Replica 1 does not answer. */
function eventually(count: number, quorums: QuorumSizes, order: RequestedChange, lag = 0) {
  const members = Array.from({ length: count }, (_, at) => at + 1).map(
    (id) => ({ id, incarnation: `${id}`, role: 'voter', ...addressOf(id) }) as const,
  );
  const present: Membership = { clusterId: 'c', epoch: 5, members, quorums };
  const next = planChange(present, order, 'new');
  if (isNotice(next)) throw new Error(next.text);
  const heard = members.map((one) => ({ ...one, reachable: one.id !== 1 }));
  const [before, after] = [reportOf(present, heard), reportOf(next, heard)];
  const report = { epoch: next.epoch + lag, before, after, warnings: [], warningCodes: [] };
  return eventualQuorums(present, order, report);
}

test('an added voter counts in the quorums', () => {
  expect(eventually(3, { phase1: 2, phase2: 2 }, ADD)).toEqual({
    voters: [1, 2, 3, 9],
    nonVoting: [],
    reachable: [2, 3, 9],
    quorums: { phase1: 3, phase2: 3 },
    tolerates: 1,
  });
  expect(eventually(4, FLEXIBLE, ADD)?.quorums).toEqual({ phase1: 4, phase2: 2 });
});

test.each([
  [9, [2, 3, 4, 9]],
  [1, [1, 2, 3, 4]],
])('a replacement by replica %i keeps the quorums', (by, voters) => {
  const report = eventually(4, FLEXIBLE, { type: 'replace', id: 1, by, address });
  expect(report).toMatchObject({ voters, reachable: voters, quorums: FLEXIBLE });
});

test('nothing follows a change without a new voter, or is told from an old epoch', () => {
  expect(eventually(4, FLEXIBLE, { ...ADD, role: 'nonVoting' })).toBeUndefined();
  expect(eventually(4, FLEXIBLE, ADD, 1)).toBeUndefined();
});

test('a dry run whose leader is lost has not happened', async () => {
  const { replica, url } = await startStore();
  vi.spyOn(replica, 'changeMembership').mockImplementation((_order, _dryRun, done) =>
    done({ type: 'unknown', reason: 'leaderLost' }),
  );
  const remove = async (query: string): Promise<unknown> =>
    (await fetch(`${url}/v1/cluster/members/2${query}`, { method: 'DELETE' })).json();
  expect(await remove('?dryRun')).toMatchObject({ code: 'deadline', outcome: 'not_applied' });
  expect(await remove('')).toMatchObject({ code: 'leader_lost', outcome: 'unknown' });
});
