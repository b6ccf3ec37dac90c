/** A card that shows one replica's role, progress and statistics. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { durationText, momentText, nowMs } from '../kit/clock.ts';
import type { CatchUp } from '../../client/catch-up.ts';
import type { Member, MemberReport, ReplicaReport } from '../../client/routes/cluster.ts';
import { countText, type Figure, Figures, known } from '../kit/figures.tsx';
import { webUiAt } from '../kit/replica-url.ts';
import { sizeText } from '../../runtime/size-text.ts';
import { valueText } from './time-chart.tsx';
import { PriorityBadge, ReadLeaseBadge, RoleBadge, type RoleProps } from '../kit/member-badges.tsx';

const TEXT = texts(
  {
    name: (id: number) => `Replica ${id}`,
    since: (time: string, duration: string) => `Silent since ${time}, for ${duration}.`,
    noAnswer: 'It did not report its figures in time.',
    own: 'serves this web UI',
    open: 'Open its web UI',
    keys: 'Keys',
    data: 'Data',
    log: 'Log',
    disk: 'Free disk',
    low: 'nearly full',
    full: 'full',
    sync: (quantile: string) => `Sync ${quantile}`,
    writes: 'Writes, 15 min',
    applied: 'Applied slot',
    lag: 'Slots behind',
    slots: (slot: string, goal: string) => `Catching up: at slot ${slot} of ${goal}.`,
    snapshot: (from: number, size: string, total: string | undefined) =>
      `Fetching a snapshot from replica ${from}: ${size} ${total === undefined ? 'so far' : `of about ${total}`}.`,
    ballot: (ballot: string) => `Ballot ${ballot}`,
    version: (version: string) => `version ${version}`,
    uptime: (duration: string) => `up ${duration}`,
  },
  {
    name: (id: number) => `副本 ${id}`,
    since: (time: string, duration: string) => `${time} 起无响应，已持续 ${duration}。`,
    noAnswer: '获取该副本的指标超时。',
    own: '当前连接的副本',
    open: '打开其 Web UI',
    keys: '键数量',
    data: '数据量',
    log: '日志大小',
    disk: '磁盘可用空间',
    low: '即将写满',
    full: '已写满',
    sync: (quantile: string) => `刷盘 ${quantile}`,
    writes: '15 分钟写入',
    applied: '已执行槽位',
    lag: '落后槽位数',
    slots: (slot: string, goal: string) => `正在追赶日志：已执行到槽位 ${slot}，目标槽位 ${goal}。`,
    snapshot: (from: number, size: string, total: string | undefined) =>
      `正在从副本 ${from} 拉取快照：已传输 ${size}${total === undefined ? '' : `，共约 ${total}`}。`,
    ballot: (ballot: string) => `提案编号 ${ballot}`,
    version: (version: string) => `版本 ${version}`,
    uptime: (duration: string) => `已运行 ${duration}`,
  },
);

const MINUTE_MS = 60_000;

interface CardProps extends RoleProps {
  /** The statistics that the replica reported, or `undefined` until they have loaded. */
  readonly told: MemberReport | undefined;
  readonly catchUp: CatchUp | undefined;
  /** Whether this replica serves the web UI. */
  readonly isOwn: boolean;
  readonly silentSinceMs: number | undefined;
}

export function ReplicaCard(props: CardProps): JSX.Element {
  const { catchUp, isLeader, isLost, isOwn, member, silentSinceMs, told } = props;
  const { ballot, clientUrl, id, reachable, version } = member;
  const text = TEXT.value;
  const report = reachable ? told?.report : undefined;
  const look = !reachable || isLost ? 'cluster-silent' : isLeader ? 'cluster-leader' : '';
  const details = [
    version === '' ? undefined : text.ballot(`${ballot.round}.${ballot.leader}`),
    version === '' ? undefined : text.version(version),
    report ? text.uptime(uptimeText(report.uptimeMs)) : undefined,
  ];
  return (
    <li class={`card cluster-card ${look}`}>
      <div class="row">
        <h3>{text.name(id)}</h3>
        <RoleBadge {...props} />
        {reachable && (
          <p class="fine dim">{isOwn ? text.own : <a href={webUiAt(clientUrl)}>{text.open}</a>}</p>
        )}
      </div>
      <Figures figures={figuresOf(member, report ?? undefined)} />
      <ReadLeaseBadge {...props} />
      <PriorityBadge member={member} />
      {catchUp !== undefined && <CatchUpProgress catchUp={catchUp} />}
      {!reachable && silentSinceMs !== undefined && <Silence sinceMs={silentSinceMs} />}
      {reachable && told?.missing !== undefined && <p class="fine">{text.noAnswer}</p>}
      <p class="fine dim">{details.filter((one) => one !== undefined).join(' · ')}</p>
    </li>
  );
}

/** Formats an uptime, omitting seconds after the first minute. */
function uptimeText(ms: number): string {
  return durationText(ms < MINUTE_MS ? ms : ms - (ms % MINUTE_MS));
}

function CatchUpProgress({ catchUp }: { readonly catchUp: CatchUp }): JSX.Element {
  const text = TEXT.value;
  if (catchUp.type === 'slots') {
    return <p class="fine">{text.slots(countText(catchUp.slot), countText(catchUp.goal))}</p>;
  }
  const { bytes, expectedBytes, from } = catchUp;
  const total = expectedBytes === undefined ? undefined : sizeText(expectedBytes);
  const sentence = text.snapshot(from, sizeText(bytes), total);
  return (
    <p class="fine">
      {sentence}{' '}
      {total !== undefined && <progress aria-label={sentence} max={expectedBytes} value={bytes} />}
    </p>
  );
}

function Silence({ sinceMs }: { readonly sinceMs: number }): JSX.Element {
  const duration = durationText(nowMs.value - sinceMs);
  return <p class="fine">{TEXT.value.since(momentText(sinceMs), duration)}</p>;
}

function figuresOf(member: Member, report: ReplicaReport | undefined): readonly Figure[] {
  const { appliedUpTo, disk, lag, version } = member;
  const text = TEXT.value;
  // The status holds placeholder zeros for a member that this replica has never heard from.
  const isHeard = version !== '';
  const sync = (quantile: 'p50' | 'p99'): Figure => ({
    name: text.sync(quantile),
    value: report && valueText(report.syncs[`${quantile}Ms`] ?? undefined, 'ms'),
  });
  return [
    { name: text.keys, value: known(report?.keys, countText) },
    { name: text.data, value: known(report?.dataBytes, sizeText) },
    { name: text.log, value: known(report?.logBytes, sizeText) },
    {
      name: text.disk,
      value: known(report?.diskFreeBytes, sizeText),
      warning: disk === 'ok' ? undefined : text[disk],
    },
    sync('p50'),
    sync('p99'),
    { name: text.writes, value: known(report?.traffic.writes.count, countText) },
    { name: text.applied, value: isHeard ? countText(appliedUpTo) : undefined },
    { name: text.lag, value: isHeard ? countText(lag) : undefined },
  ];
}
