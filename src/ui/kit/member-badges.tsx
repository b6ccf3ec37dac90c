/** Badges for a member's role, read lease and priority. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Member } from '../../client/routes/cluster.ts';
import { unready } from './live.ts';

const TEXT = texts(
  {
    leader: 'leads',
    voter: 'follows',
    nonVoting: 'follows without a vote',
    joining: 'is joining',
    suspect: 'may have lost votes',
    unready: 'is not ready',
    silent: 'does not answer',
    lost: 'does not answer the web UI',
    held: (seconds: number) => `holds read lease (${seconds} s)`,
    notHeld: (seconds: number) => `lacks read lease (${seconds} s)`,
    priority: (priority: number) => `priority ${priority}`,
  },
  {
    leader: '领导者',
    voter: '跟随者',
    nonVoting: '无投票权成员',
    joining: '加入中',
    suspect: '投票记录可能丢失',
    unready: '未就绪',
    silent: '无响应',
    lost: '无法连接',
    held: (seconds: number) => `持有读租约（${seconds} 秒）`,
    notHeld: (seconds: number) => `未持有读租约（${seconds} 秒）`,
    priority: (priority: number) => `优先级 ${priority}`,
  },
);

export interface RoleProps {
  readonly member: Member;
  readonly isLeader: boolean;
  /** True if this replica serves the web UI and has stopped responding. */
  readonly isLost: boolean;
}

export function RoleBadge(props: RoleProps): JSX.Element {
  return <span class={`badge ${toneOf(props)}`}>{roleText(props)}</span>;
}

export function ReadLeaseBadge({
  isLost,
  member,
}: Omit<RoleProps, 'isLeader'>): JSX.Element | null {
  const { holdsReadLease = false, readLeaseMs = 0 } = member;
  if (readLeaseMs === 0 || isLost) return null;
  const text = TEXT.value[holdsReadLease ? 'held' : 'notHeld'](readLeaseMs / 1000);
  return (
    <div>
      <span class={`badge ${holdsReadLease ? 'good' : 'warn'}`}>{text}</span>
    </div>
  );
}

export function PriorityBadge({ member }: Pick<RoleProps, 'member'>): JSX.Element | null {
  const { priority = 0 } = member;
  if (priority === 0) return null;
  return (
    <div>
      <span class="badge">{TEXT.value.priority(priority)}</span>
    </div>
  );
}

function roleText({ isLeader, isLost, member }: RoleProps): string {
  const text = TEXT.value;
  if (isLost) return text.lost;
  if (!member.reachable) return text.silent;
  const { id, role } = member;
  if (unready.value.has(id) && role !== 'suspect' && role !== 'joining') return text.unready;
  if (isLeader) return text.leader;
  if (role === 'nonVoting' || role === 'joining' || role === 'suspect') return text[role];
  return text.voter;
}

function toneOf({ isLeader, isLost, member: { id, reachable, role } }: RoleProps): string {
  if (!reachable || isLost) return 'bad';
  if (role === 'suspect' || unready.value.has(id)) return 'warn';
  return isLeader ? 'info' : 'good';
}
