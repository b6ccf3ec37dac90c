/** The latest events of all replicas, the newest first. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import type { MemberReport } from '../../client/routes/cluster.ts';
import type { Notice } from '../../notices/notice.ts';
import { texts } from '../app/language.ts';
import { momentText } from '../kit/clock.ts';
import { type Happening, happeningsOf } from './happenings.ts';
import { inChinese } from '../kit/notice-text.ts';

const SHOWN_AT_FIRST = 12;

interface Facts {
  /** The replica that reported the event. */
  readonly own: string;
  readonly member: string;
  readonly ballot: string;
  readonly epoch: string;
  readonly state: string;
}

type ByName<Value> = Readonly<Record<string, Value>>;

interface EventTexts {
  readonly title: string;
  readonly all: (count: number) => string;
  readonly fewer: string;
  readonly seenBy: (ids: readonly number[]) => string;
  readonly states: ByName<string>;
  readonly reason: (reason: Notice) => string;
  readonly events: ByName<(facts: Facts) => string>;
}

const TEXT = texts<EventTexts>(
  {
    title: 'Latest events',
    all: (count) => `Show all ${count} events`,
    fewer: 'Show fewer',
    seenBy: (ids) => `seen by ${ids.length === 1 ? 'replica' : 'replicas'} ${ids.join(', ')}`,
    reason: ({ text }) => text,
    states: {
      ok: 'has enough room again',
      low: 'is nearly full',
      full: 'is full',
      begunAnew: 'begun anew',
      refusedChunk: 'a chunk was damaged',
      damagedStaging: 'the stored part was damaged',
      noSpace: 'not enough disk space',
      complete: 'received',
    },
    events: {
      started: ({ own }) => `Replica ${own} started`,
      unreachable: ({ member }) => `Replica ${member} stopped answering`,
      reachable: ({ member }) => `Replica ${member} answers again`,
      joined: ({ member }) => `Replica ${member} is a member`,
      left: ({ member }) => `Replica ${member} is no longer a member`,
      leader: ({ ballot, member }) => `Replica ${member} leads, in ballot ${ballot}`,
      leaderLost: () => 'The leader is lost',
      steppedDown: ({ own }) => `Replica ${own} stopped leading`,
      campaignFailed: ({ own }) => `Replica ${own} was not elected`,
      epoch: ({ epoch }) => `New members or quorums: epoch ${epoch}`,
      disk: ({ own, state }) => `The disk of replica ${own} ${state}`,
      responseMemory: ({ own, state }) =>
        `The memory of replica ${own} for stored responses ${state}`,
      memory: ({ own, state }) => `The memory of replica ${own} ${state}`,
      snapshot: ({ member, own, state }) =>
        `Replica ${own} fetches a snapshot from replica ${member}: ${state}`,
      suspect: ({ own }) => `Replica ${own} may have lost votes, and does not vote`,
      letIn: ({ own }) => `Replica ${own} may vote again`,
      notLetIn: ({ own }) => `Replica ${own} could not rejoin`,
      diverged: ({ own }) => `The state of replica ${own} differs from that of the others`,
      damagedState: ({ own }) => `The state of replica ${own} is damaged, and is repaired`,
      rebuilds: ({ own }) => `Replica ${own} needs the state of a peer to start`,
      cutDamaged: ({ own }) => `Replica ${own} cut its log at a damaged record`,
      alarm: ({ member, own }) => `Replica ${own} raised an alarm about replica ${member}`,
      refused: ({ own }) => `Replica ${own} refused to form a cluster`,
    },
  },
  {
    title: '最近事件',
    all: (count) => `显示全部 ${count} 条`,
    fewer: '收起',
    seenBy: (ids) => `来源：副本 ${ids.join('、')}`,
    reason: inChinese,
    states: {
      ok: '已恢复正常',
      low: '即将耗尽',
      full: '已耗尽',
      begun: '开始传输',
      resumed: '继续传输',
      begunAnew: '重新传输',
      refusedChunk: '数据块损坏',
      damagedStaging: '已接收的部分损坏',
      noSpace: '磁盘空间不足',
      complete: '接收完毕',
      installed: '已安装',
      failed: '失败',
    },
    events: {
      started: ({ own }) => `副本 ${own} 启动`,
      unreachable: ({ member }) => `副本 ${member} 失联`,
      reachable: ({ member }) => `副本 ${member} 恢复在线`,
      joined: ({ member }) => `副本 ${member} 加入集群`,
      left: ({ member }) => `副本 ${member} 已移出集群`,
      leader: ({ ballot, member }) => `副本 ${member} 当选领导者，提案编号 ${ballot}`,
      leaderLost: () => '与领导者失去联系',
      steppedDown: ({ own }) => `副本 ${own} 卸任领导者`,
      campaignFailed: ({ own }) => `副本 ${own} 竞选失败`,
      epoch: ({ epoch }) => `集群配置变更，进入纪元 ${epoch}`,
      disk: ({ own, state }) => `副本 ${own} 的磁盘空间${state}`,
      responseMemory: ({ own, state }) => `副本 ${own} 用于保存幂等响应的内存${state}`,
      memory: ({ own, state }) => `副本 ${own} 的可用内存${state}`,
      snapshot: ({ member, own, state }) => `副本 ${own} 从副本 ${member} 拉取快照：${state}`,
      suspect: ({ own }) => `副本 ${own} 的投票记录可能丢失，已暂停投票`,
      letIn: ({ own }) => `副本 ${own} 获准重新加入集群`,
      notLetIn: ({ own }) => `副本 ${own} 重新加入集群失败`,
      diverged: ({ own }) => `副本 ${own} 的数据与其他副本不一致`,
      damagedState: ({ own }) => `副本 ${own} 的数据损坏，正在修复`,
      rebuilds: ({ own }) => `副本 ${own} 需先从其他副本同步数据才能启动`,
      cutDamaged: ({ own }) => `副本 ${own} 的日志有记录损坏，已从该处截断`,
      alarm: ({ member, own }) => `副本 ${own} 发现副本 ${member} 异常`,
      refused: ({ own }) => `副本 ${own} 拒绝组建集群`,
    },
  },
);

const GOOD = new Set(['started', 'reachable', 'letIn', 'ok', 'installed']);
const PLAIN = new Set(['leader', 'steppedDown', 'epoch', 'joined', 'left', 'snapshot']);
/** Event types shown with the replicas that reported them, to help diagnose network partitions. */
const WITH_WITNESS = new Set(['unreachable', 'reachable', 'leaderLost']);

export function EventList({
  replicas,
}: {
  readonly replicas: readonly MemberReport[];
}): JSX.Element {
  const text = TEXT.value;
  const isWhole = useSignal(false);
  const happenings = happeningsOf(replicas);
  return (
    <section aria-labelledby="cluster-events">
      <h2 id="cluster-events">{text.title}</h2>
      <ol class="cluster-events">
        {happenings.slice(0, isWhole.value ? undefined : SHOWN_AT_FIRST).map((happening) => (
          <Row key={JSON.stringify(happening)} happening={happening} />
        ))}
      </ol>
      {happenings.length > SHOWN_AT_FIRST && (
        <button type="button" class="small" onClick={() => (isWhole.value = !isWhole.value)}>
          {isWhole.value ? text.fewer : text.all(happenings.length)}
        </button>
      )}
    </section>
  );
}

function Row({ happening }: { readonly happening: Happening }): JSX.Element {
  const { at, atMs, ballot, by, epoch, event, member, reasonCode, state = '' } = happening;
  const text = TEXT.value;
  const facts = {
    own: `${by[0]}`,
    member: `${member}`,
    ballot: `${ballot?.round}.${ballot?.leader}`,
    epoch: `${epoch}`,
    state: text.states[state] ?? state,
  };
  const isGood = GOOD.has(event) || GOOD.has(state);
  return (
    <li class={isGood ? 'good' : PLAIN.has(event) ? 'info' : 'warn'}>
      <time dateTime={at}>{momentText(atMs)}</time>
      <span>
        {/* Fall back to the raw name for unknown event types from newer replicas. */}
        {text.events[event]?.(facts) ?? `${event} (${facts.own})`}{' '}
        {reasonCode !== undefined && <small>{text.reason(reasonCode)}</small>}{' '}
        {WITH_WITNESS.has(event) && <small>{text.seenBy(by)}</small>}
      </span>
    </li>
  );
}
