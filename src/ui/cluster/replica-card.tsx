/** One replica of the cluster: what it does, and how far it is. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { durationText, nowMs, timeText } from './clock.ts';
import type { Member } from '../../client/routes/cluster.ts';
import { webUiAt } from './replica-url.ts';

const TEXT = texts(
  {
    name: (id: number) => `Replica ${id}`,
    leader: 'leads',
    voter: 'follows',
    nonVoting: 'follows without a vote',
    joining: 'is joining',
    suspect: 'may have lost votes',
    silent: 'does not answer',
    lost: 'does not answer the web UI',
    since: (time: string, duration: string) => `since ${time}, for ${duration}`,
    sinceBefore: 'since before the web UI was opened',
    own: 'serves this web UI',
    open: 'Open its web UI',
    ballot: 'Ballot',
    applied: 'Applied',
    slot: (slot: string) => `slot ${slot}`,
    lag: 'Lag',
    slots: (count: number) => (count === 0 ? 'none' : `${count} ${count === 1 ? 'slot' : 'slots'}`),
    disk: 'Disk',
    ok: 'enough room',
    low: 'nearly full',
    full: 'full',
    version: 'Version',
    unknown: 'unknown',
    last: 'last known',
  },
  {
    name: (id: number) => `副本 ${id}`,
    leader: '领导者',
    voter: '跟随者',
    nonVoting: '跟随者，无投票权',
    joining: '正在加入',
    suspect: '可能丢失了投票',
    silent: '没有响应',
    lost: '没有响应 Web UI',
    since: (time: string, duration: string) => `自 ${time} 起，已 ${duration}`,
    sinceBefore: '打开 Web UI 之前就没有响应',
    own: '此 Web UI 由它提供',
    open: '打开它的 Web UI',
    ballot: '提案编号',
    applied: '已执行',
    slot: (slot: string) => `槽位 ${slot}`,
    lag: '落后',
    slots: (count: number) => (count === 0 ? '无' : `${count} 个槽位`),
    disk: '磁盘',
    ok: '空间充足',
    low: '即将写满',
    full: '已满',
    version: '版本',
    unknown: '未知',
    last: '最后所知',
  },
);

interface CardProps {
  readonly member: Member;
  readonly isLeader: boolean;
  /** Whether this web UI comes from it. */
  readonly isOwn: boolean;
  /** It serves this web UI, and has stopped responding. */
  readonly isLost: boolean;
  /** `undefined` if it has not answered as long as the web UI has looked. */
  readonly silentSinceMs: number | undefined;
}

export function ReplicaCard(props: CardProps): JSX.Element {
  const { isLost, isOwn, member } = props;
  const { clientUrl, id, reachable } = member;
  const text = TEXT.value;
  return (
    <li class={`card cluster-card ${reachable && !isLost ? '' : 'cluster-silent'}`}>
      <h3>{text.name(id)}</h3>
      <p>
        <RoleBadge {...props} />
      </p>
      {!reachable && <Silence {...props} />}
      <Facts member={member} />
      <p class="fine">{isOwn ? text.own : <a href={webUiAt(clientUrl)}>{text.open}</a>}</p>
    </li>
  );
}

type RoleProps = Pick<CardProps, 'isLeader' | 'isLost' | 'member'>;

export function RoleBadge(props: RoleProps): JSX.Element {
  return <span class={`badge ${toneOf(props)}`}>{roleText(props)}</span>;
}

function roleText({ isLeader, isLost, member }: RoleProps): string {
  const text = TEXT.value;
  if (isLost) return text.lost;
  if (!member.reachable) return text.silent;
  if (isLeader) return text.leader;
  const { role } = member;
  if (role === 'nonVoting' || role === 'joining' || role === 'suspect') return text[role];
  return text.voter;
}

function toneOf({ isLeader, isLost, member: { reachable, role } }: RoleProps): string {
  if (!reachable || isLost) return 'bad';
  if (role === 'suspect') return 'warn';
  return isLeader ? 'info' : 'good';
}

function Silence({ silentSinceMs }: CardProps): JSX.Element {
  const text = TEXT.value;
  if (silentSinceMs === undefined) return <p>{text.sinceBefore}</p>;
  const duration = durationText(nowMs.value - silentSinceMs);
  return <p>{text.since(timeText(silentSinceMs), duration)}</p>;
}

function Facts({ member }: { readonly member: Member }): JSX.Element {
  const { appliedUpTo, ballot, disk, reachable, lag, version } = member;
  const text = TEXT.value;
  const room = disk === 'low' || disk === 'full' ? text[disk] : text.ok;
  const facts = [
    [text.ballot, `${ballot.round}.${ballot.leader}`, false],
    [text.applied, text.slot(appliedUpTo.toLocaleString('en')), false],
    [text.lag, text.slots(lag), false],
    [text.disk, room, disk !== 'ok'],
    [text.version, version === '' ? text.unknown : version, false],
  ] as const;
  return (
    <dl class="facts" aria-label={reachable ? undefined : text.last}>
      {facts.map(([name, value, isBad]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd class={isBad ? 'cluster-worse' : undefined}>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
