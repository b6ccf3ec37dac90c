/** The first view of the web UI: which replica is down, and whether another may fail. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { lostAtMs } from './connection.ts';
import { EventList } from './event-list.tsx';
import { live } from './live.ts';
import { ProblemList } from './problem-list.tsx';
import { RateCharts } from './rate-charts.tsx';
import { ReplicaCard } from './replica-card.tsx';
import { READ_CLUSTER, Screen } from './screen.tsx';
import { WithStatus } from './with-status.tsx';

const TEXT = texts({ title: 'Cluster', replicas: 'Replicas' }, { title: '集群', replicas: '副本' });

export function Overview(): JSX.Element {
  return (
    <Screen title={TEXT.value.title} needs={[READ_CLUSTER]} isOverview>
      <WithStatus>{(status) => <State status={status} />}</WithStatus>
    </Screen>
  );
}

function State({ status }: { readonly status: ClusterStatus }): JSX.Element {
  const { leader, members, replica } = status;
  const isOld = lostAtMs.value !== undefined;
  return (
    <>
      <h2 class="hidden-text">{TEXT.value.replicas}</h2>
      <ul class={isOld ? 'cards cluster-old' : 'cards'}>
        {members.map((member) => (
          <ReplicaCard
            key={member.id}
            member={member}
            isLeader={member.id === leader}
            isOwn={member.id === replica}
            isLost={isOld && member.id === replica}
            silentSinceMs={live.value.silentSinceMs.get(member.id)}
          />
        ))}
      </ul>
      {!isOld && <ProblemList status={status} />}
      <RateCharts replica={replica} />
      <EventList />
    </>
  );
}
