/** The alerts for when the replica that serves the web UI is lost or removed, with links to the others. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { durationText, nowMs } from './clock.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { healthOf } from './health.ts';
import { isRemoved, live } from './live.ts';
import { webUiAt } from './replica-url.ts';

const TEXT = texts(
  {
    lost: (id: number | undefined) =>
      id === undefined
        ? 'The replica that serves this web UI does not answer.'
        : `Replica ${id}, which serves this web UI, does not answer.`,
    spare: (count: number) =>
      `If it is down, ${count === 0 ? 'no other' : `${count} more`} may fail.`,
    tooFew: 'If it is down, too few replicas are left for a quorum.',
    age: (age: string) => `What you see is ${age} old.`,
    removed: (id: number | undefined) =>
      `Replica ${id}, which serves this web UI, was removed from the cluster.`,
    retired:
      'It no longer hears from the members, so it cannot tell how they are. Stop its process once one of them leads.',
    others: 'See the present state at another replica:',
    unheard: ' (not heard from here: it may be down)',
  },
  {
    lost: (id: number | undefined) =>
      id === undefined ? '当前连接的副本无响应。' : `当前连接的副本 ${id} 无响应。`,
    spare: (count: number) =>
      `若该副本已宕机，集群${count === 0 ? '将无法容忍更多副本故障' : `还可容忍 ${count} 个副本故障`}。`,
    tooFew: '若该副本已宕机，剩余副本将无法构成多数派。',
    age: (age: string) => `页面数据更新于 ${age}前。`,
    removed: (id: number | undefined) => `当前连接的副本 ${id} 已被移出集群。`,
    retired:
      '它不再与集群成员通信，因此无法得知集群的状态。确认其余副本已选出领导者后，即可停止其进程。',
    others: '可通过其他副本查看最新状态：',
    unheard: '（当前副本联系不上它，可能已宕机）',
  },
);

export function LostReplica({
  status,
}: {
  readonly status: ClusterStatus | undefined;
}): JSX.Element {
  const text = TEXT.value;
  return (
    <div class="notice bad cluster-lost" role="alert">
      <p>
        <strong>{text.lost(status?.replica)}</strong>{' '}
        {status !== undefined && (
          <>
            {consequence(status)} <Age />
          </>
        )}
      </p>
      <OtherReplicas />
    </div>
  );
}

export function RemovedReplica(): JSX.Element {
  const text = TEXT.value;
  return (
    <div class="notice warn cluster-lost" role="alert">
      <p>
        <strong>{text.removed(live.value.status?.replica)}</strong> {text.retired}
      </p>
      <OtherReplicas />
    </div>
  );
}

/** Links to the current page at each other replica. */
export function OtherReplicas(): JSX.Element | null {
  const { status } = live.value;
  const others = status?.members.filter(({ id }) => id !== status.replica) ?? [];
  if (others.length === 0) return null;
  return (
    <>
      <p>{TEXT.value.others}</p>
      <ul>
        {others.map(({ clientUrl, id, reachable }) => (
          <li key={id}>
            <a href={`${webUiAt(clientUrl)}${location.hash}`}>{clientUrl}</a>
            {!reachable && !isRemoved.value && TEXT.value.unheard}
          </li>
        ))}
      </ul>
    </>
  );
}

function consequence({ leader, members, quorums, replica }: ClusterStatus): string {
  const now = members.map((one) => (one.id === replica ? { ...one, reachable: false } : one));
  const { spare } = healthOf({ leader, members: now }, quorums);
  return spare < 0 ? TEXT.value.tooFew : TEXT.value.spare(spare);
}

/** Shows the data's age separately, so screen readers do not repeat the alert every second. */
function Age(): JSX.Element {
  const age = durationText(nowMs.value - live.value.toldAtMs);
  return <span aria-live="off">{TEXT.value.age(age)}</span>;
}
