/** Renders its children with the cluster status once that has loaded. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { lostAtMs } from './connection.ts';
import { live, refresh } from './live.ts';
import { ReadingState } from './reading-state.tsx';

const TEXT = texts(
  { starting: 'This replica is starting, and knows no members yet.' },
  { starting: '当前副本正在启动，尚未获取成员列表。' },
);

interface WithStatusProps {
  readonly children: (status: ClusterStatus) => JSX.Element;
}

export function WithStatus({ children }: WithStatusProps): JSX.Element {
  const { failure, status } = live.value;
  return (
    <>
      {lostAtMs.value === undefined && (
        <ReadingState of={{ value: status, failure, again: refresh }} />
      )}
      {status?.members.length === 0 && <p role="status">{TEXT.value.starting}</p>}
      {status !== undefined && children(status)}
    </>
  );
}
