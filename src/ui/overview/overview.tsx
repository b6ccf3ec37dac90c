/** The web UI's landing view: cluster health, stored data and traffic. */
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { texts } from '../app/language.ts';
import { catchUpOf } from '../../client/catch-up.ts';
import type { ClusterStatus, MemberReport } from '../../client/routes/cluster.ts';
import { lostAtMs } from '../kit/connection.ts';
import { EventList } from './event-list.tsx';
import { countText, Figures, known } from '../kit/figures.tsx';
import { silentSinceMs } from './happenings.ts';
import { useLanding } from './landing.ts';
import { live } from '../kit/live.ts';
import { changesPerSecond } from '../kit/observations.ts';
import { ProblemList } from './problem-list.tsx';
import { RateCharts } from './rate-charts.tsx';
import { refreshReports, type Reports, reports as polled } from '../kit/reports.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { ReplicaCard } from './replica-card.tsx';
import { READ_CLUSTER, Screen } from '../kit/screen.tsx';
import { sizeText } from '../../runtime/size-text.ts';
import { valueText } from './time-chart.tsx';
import { WithStatus } from '../kit/with-status.tsx';

const TEXT = texts(
  {
    title: 'Cluster',
    replicas: 'Replicas',
    keys: 'Keys',
    data: 'Data',
    history: 'History',
    revision: 'Revision',
    changes: 'Changes now',
    backup: 'Last backup',
    locale: 'en',
  },
  {
    title: '集群',
    replicas: '副本',
    keys: '键数量',
    data: '数据量',
    history: '历史版本',
    revision: '修订号',
    changes: '当前变更速率',
    backup: '最近备份',
    locale: 'zh-CN',
  },
);

export function Overview(): JSX.Element {
  useLanding();
  return (
    <Screen title={TEXT.value.title} needs={[READ_CLUSTER]} isOverview>
      <WithStatus>{(status) => <State status={status} />}</WithStatus>
    </Screen>
  );
}

function State({ status }: { readonly status: ClusterStatus }): JSX.Element {
  const { leader, members, replica } = status;
  const isOld = lostAtMs.value !== undefined;
  const reading = { ...polled.value, again: refreshReports };
  // Keep showing the last fetched reports while the replica is unreachable.
  const last = useRef<Reports>(undefined);
  const reports = reading.value ?? (isOld ? last.current : undefined);
  last.current = reports;
  const toldBy = (id: number) => reports?.replicas.find((one) => one.id === id);
  const ownEvents = toldBy(replica)?.report?.events ?? [];
  return (
    <>
      <Totals status={status} replicas={reports?.replicas ?? []} />
      <h2 class="hidden-text">{TEXT.value.replicas}</h2>
      <ul class={isOld ? 'cards cluster-old' : 'cards'}>
        {members.map((member) => (
          <ReplicaCard
            key={member.id}
            member={member}
            told={toldBy(member.id)}
            catchUp={catchUpOf(member, members, reports?.replicas ?? [])}
            isLeader={member.id === leader}
            isOwn={member.id === replica}
            isLost={isOld && member.id === replica}
            silentSinceMs={silentSinceMs(ownEvents, member.id)}
          />
        ))}
      </ul>
      {!isOld && <ProblemList status={status} />}
      {!isOld && <ReadingState of={reading} />}
      {reports !== undefined && <RateCharts {...reports} />}
      {reports !== undefined && <EventList replicas={reports.replicas} />}
    </>
  );
}

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const;

function agoText(ageMs: number): string {
  const [unit, unitMs] = UNITS.find(([, ms]) => ageMs >= 2 * ms) ?? (['second', 1_000] as const);
  return new Intl.RelativeTimeFormat(TEXT.value.locale, { style: 'short' }).format(
    -Math.floor(ageMs / unitMs),
    unit,
  );
}

interface TotalsProps {
  readonly status: ClusterStatus;
  readonly replicas: readonly MemberReport[];
}

/** Store totals, taken from the most up-to-date replica, since each holds a full copy. */
function Totals({ replicas, status }: TotalsProps): JSX.Element {
  const text = TEXT.value;
  const [furthest] = status.members
    .toSorted((a, b) => a.lag - b.lag)
    .flatMap(({ id }) => replicas.find((one) => one.id === id)?.report ?? [])
    .filter(({ keys }) => keys !== null);
  const isStarting = status.role === 'starting';
  const rate = isStarting ? undefined : changesPerSecond(live.value);
  const figures = [
    { name: text.keys, value: known(furthest?.keys, countText) },
    { name: text.data, value: known(furthest?.dataBytes, sizeText) },
    { name: text.history, value: known(furthest?.historyBytes, sizeText) },
    { name: text.revision, value: isStarting ? undefined : countText(status.revision) },
    { name: text.changes, value: known(rate, (value) => valueText(value, '/s')) },
    ...(status.backup ? [{ name: text.backup, value: backupText(status.backup) }] : []),
  ];
  return (
    <div class="cluster-totals">
      <Figures figures={figures} />
    </div>
  );
}

/** A backup that is dated in the future has no age, so its date is shown. */
function backupText({ ageMs, overdue, time }: NonNullable<ClusterStatus['backup']>): string {
  return overdue && ageMs === 0 ? time : agoText(ageMs);
}
