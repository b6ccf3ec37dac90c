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
    version: '0.8.0',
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
        done(peer === 2 ? undefined : reports.own());
      },
    },
  });
  return { asked, reports, time };
}

test('the load names the replicas that are silent', async () => {
  const { reports } = await reportsWith({});
  expect(loadIn(await reports.all()).missing).toEqual([{ id: 2, reason: 'noAnswer' }]);
});

test('does not ask a member that is unreachable', async () => {
  const { asked, reports } = await reportsWith({ reachable: false });
  expect(await reports.all()).toMatchObject([
    { id: 1, report: { uptimeMs: 0 } },
    { id: 2, report: null, missing: 'noAnswer' },
    { id: 3, report: null, missing: 'noAnswer' },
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

test('the reasons of a peer have their codes', async () => {
  const reasons = reasonFields([notice('no_leader'), notice('stopped')]);
  const { reports } = await reportsWith({}, reasons);
  const [own, , peer] = await reports.all();
  expect(own?.report).toMatchObject(reasons);
  expect(peer?.report).toMatchObject(reasons);
});
