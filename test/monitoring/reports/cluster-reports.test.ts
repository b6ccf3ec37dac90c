import { expect, test } from 'vitest';
import { CallerLoads } from '../../../src/monitoring/metrics/caller-load.ts';
import { Traffic } from '../../../src/monitoring/metrics/traffic.ts';
import {
  ClusterReports,
  loadIn,
  NO_SOURCES,
  REUSE_MS,
} from '../../../src/monitoring/reports/cluster-reports.ts';
import type { ReplicaStatus } from '../../../src/host/api.ts';
import { notice, reasonFields } from '../../../src/notices/notice.ts';
import type { MemberStatus } from '../../../src/replica/peers/peers.ts';
import { MemoryReplica } from '../../http/memory-replica.ts';

/** Replica 1, whose peer 2 never answers. */
async function reportsWith(third: Partial<MemberStatus>, own: Partial<ReplicaStatus> = {}) {
  const status = (await MemoryReplica.open()).status();
  const members = status.members.map((one) => ({
    ...one,
    reachable: true,
    version: '0.4.0',
    ...(one.id === 3 && third),
  }));
  const asked: number[] = [];
  const time = { ms: 0 };
  const reports: ClusterReports = new ClusterReports({
    replica: { status: () => ({ ...status, ...own, members }) },
    clock: { nowMs: () => time.ms },
    callerLoads: new CallerLoads(0),
    traffic: new Traffic(0),
    sources: {
      ...NO_SOURCES,
      askPeer(peer, done) {
        asked.push(peer);
        done(peer === 2 ? undefined : reports.forPeer());
      },
    },
  });
  return { asked, reports, time };
}

test('the load names the replicas that are silent or too old to count it', async () => {
  const { reports } = await reportsWith({});
  const { load: _, ...report } = reports.own();
  expect(loadIn([...(await reports.all()), { id: 4, report }]).missing).toEqual([
    { id: 2, reason: 'noAnswer' },
    { id: 4, reason: 'oldVersion' },
  ]);
});

test.each([
  [{ reachable: false }, 'noAnswer'],
  [{ version: '0.3.0' }, 'oldVersion'],
])('does not ask a member with %o', async (third, missing) => {
  const { asked, reports } = await reportsWith(third);
  expect(await reports.all()).toMatchObject([
    { id: 1, report: { uptimeMs: 0 } },
    { id: 2, report: null, missing: 'noAnswer' },
    { id: 3, report: null, missing },
  ]);
  expect(asked).toEqual([2]);
});

test('many clients cost the peers one question a second', async () => {
  const { asked, reports, time } = await reportsWith({ version: '0.10.0' });
  await Promise.all([reports.all(), reports.all()]);
  time.ms = REUSE_MS - 1;
  await reports.all();
  expect(asked).toEqual([2, 3]);
  time.ms = REUSE_MS;
  expect((await reports.all())[2]?.report?.uptimeMs).toBe(REUSE_MS);
  expect(asked).toEqual([2, 3, 2, 3]);
});

test.each([
  [6, ['no_leader', 'other']],
  [7, ['no_leader', 'stopped']],
])('at level %i, the reasons of a peer have the codes %j', async (level, codes) => {
  const reasons = reasonFields([notice('no_leader'), notice('stopped')]);
  const { reports } = await reportsWith({}, { level, ...reasons });
  const [own, , peer] = await reports.all();
  expect(own?.report).toMatchObject(reasons);
  expect(peer?.report?.reasonCodes?.map(({ code }) => code)).toEqual(codes);
});
