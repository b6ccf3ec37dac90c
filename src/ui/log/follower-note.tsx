/**
 * A notice that followers do not record other replicas' votes. Without it, a follower's log would
 * suggest that each slot was chosen by a single vote.
 */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { live } from '../kit/live.ts';
import { webUiAt } from '../kit/replica-url.ts';

const TEXT = texts(
  {
    note: 'This replica follows, so it does not record the votes of the others.',
    link: 'See them at the leader',
  },
  { note: '当前副本是跟随者，不记录其他副本的投票情况。', link: '前往领导者查看' },
);

export function FollowerNote(): JSX.Element | null {
  const { status } = live.value;
  const leader = status?.members.find(({ id }) => id === status.leader && id !== status.replica);
  if (leader === undefined) return null;
  return (
    <div class="notice info">
      {TEXT.value.note}{' '}
      <a href={`${webUiAt(leader.clientUrl)}${location.hash}`}>{TEXT.value.link}</a>
    </div>
  );
}
