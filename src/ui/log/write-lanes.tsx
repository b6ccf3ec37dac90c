/** Shows one write's path through the cluster as a sequence diagram and a table of timings. */
import type { JSX } from 'preact';
import type { Trace } from '../../client/routes/call.ts';
import { texts } from '../app/language.ts';
import { Lanes } from '../diagram/lanes.tsx';
import type { LogSlot } from './log-slot.ts';
import { timeText, tracedDrawing, untracedDrawing } from './write-drawing.ts';

const TEXT = texts(
  {
    title: 'How it was chosen',
    traced: 'The leader measured these times: they count from the moment when it had the command.',
    untraced:
      'These are the votes that this replica knows of. Times come only with the response to a write that asks for “trace”, as the writes of keys in the web UI do.',
    learned: (id: number, learned: string, answered: string) =>
      `Replica ${id} counted the votes itself, and knew ${learned} after forwarding the write that it was chosen. An ordinary write is then executed and answered. This one waited for the leader’s times, which came after ${answered}. The two replicas have different clocks, so the order between their steps is an estimate.`,
    times: 'Times of this write',
    step: 'Step',
    at: 'After',
    took: 'Of which',
    waited: 'Proposed, after the write of the batch before',
    vote: (id: number) => `Vote of replica ${id} counted`,
    disk: (ms: string) => `${ms} at the replica`,
    and: ', ',
    quorum: 'Chosen: a quorum accepted',
    executed: 'Executed',
    draw: {
      client: 'Client',
      replica: (id: number) => `R${id}`,
      request: 'request',
      forward: 'forwarded',
      propose: (slot: number) => `proposes slot ${slot}`,
      accept: (ballot: string, slot: number) => `accept(${ballot}, slot ${slot})`,
      accepted: 'accepted',
      synced: (ms: string) => `${ms} at the replica, mostly its disk`,
      network: (ms: string) => `${ms} on the network`,
      quorum: 'a quorum accepted',
      chosen: 'Chosen',
      applied: 'executes it',
      counted: 'counts a quorum',
      couldRespond: 'could respond now',
      result: 'result and times',
      response: 'response',
      later: 'came after the leader’s response',
    },
  },
  {
    title: '写入过程',
    traced: '耗时由领导者统计，从收到完整命令时开始计时。',
    untraced:
      '图中仅包含当前副本已知的投票。只有带 trace 参数的写入（如通过 Web UI 写入）才会返回各阶段耗时。',
    learned: (id: number, learned: string, answered: string) =>
      `副本 ${id} 自行计票，转发后 ${learned} 即得知写入已被选定。普通写入此时即可执行并响应；本次写入还要等领导者的耗时数据，因此到 ${answered} 才响应。两个副本各用各的时钟，图中双方步骤的先后为估算结果。`,
    times: '各阶段耗时',
    step: '步骤',
    at: '累计耗时',
    took: '耗时明细',
    waited: '发起提议（需等待上一批写入完成）',
    vote: (id: number) => `收到副本 ${id} 的投票`,
    disk: (ms: string) => `副本处理 ${ms}`,
    and: '，',
    quorum: '已选定：多数派已接受',
    executed: '执行完毕',
    draw: {
      client: '客户端',
      replica: (id: number) => `R${id}`,
      request: '请求',
      forward: '转发',
      propose: (slot: number) => `提议槽位 ${slot}`,
      accept: (ballot: string, slot: number) => `accept(${ballot}, 槽位 ${slot})`,
      accepted: 'accepted',
      synced: (ms: string) => `副本处理 ${ms}，主要为刷盘`,
      network: (ms: string) => `网络 ${ms}`,
      quorum: '多数派已接受',
      chosen: '已选定',
      applied: '执行',
      counted: '自行计票，已达多数',
      couldRespond: '此时已可响应',
      result: '结果与耗时',
      response: '响应',
      later: '在领导者响应之后到达',
    },
  },
);

interface WriteLanesProps {
  readonly found: LogSlot | undefined;
  readonly trace: Trace | undefined;
}

export function WriteLanes({ found, trace }: WriteLanesProps): JSX.Element {
  const text = TEXT.value;
  return (
    <section aria-labelledby="log-way">
      <h2 id="log-way">{text.title}</h2>
      {trace === undefined ? (
        <>
          <p>{text.untraced}</p>
          {found !== undefined && (
            <Lanes label={text.title} {...untracedDrawing(found, text.draw)} />
          )}
        </>
      ) : (
        <>
          <p>{text.traced}</p>
          <OwnCount trace={trace} />
          <Lanes
            label={text.title}
            {...tracedDrawing(trace, votesAfter(trace, found), text.draw)}
          />
          <Times trace={trace} />
        </>
      )}
    </section>
  );
}

function OwnCount({ trace: { forwarded } }: { readonly trace: Trace }): JSX.Element | null {
  if (forwarded?.learned === undefined) return null;
  const { by, learned, roundTripMs } = forwarded;
  return <p>{TEXT.value.learned(by, timeText(learned.afterMs), timeText(roundTripMs))}</p>;
}

/** Returns the replicas whose votes are in the log but arrived too late for the write's trace. */
function votesAfter({ accepted }: Trace, found: LogSlot | undefined): readonly number[] {
  const counted = new Set(accepted.map(({ id }) => id));
  return found?.acceptedBy.filter((id) => !counted.has(id)) ?? [];
}

function Times({ trace }: { readonly trace: Trace }): JSX.Element {
  const text = TEXT.value;
  const { accepted, appliedAtMs, chosenAtMs, proposedAtMs } = trace;
  const rows = [
    { step: text.waited, atMs: proposedAtMs, of: '' },
    ...accepted.map(({ atMs, heldMs, id, networkMs }) => ({
      step: text.vote(id),
      atMs,
      of: [
        ...(heldMs === undefined ? [] : [text.disk(timeText(heldMs))]),
        ...(networkMs === undefined ? [] : [text.draw.network(timeText(networkMs))]),
      ].join(text.and),
    })),
    { step: text.quorum, atMs: chosenAtMs, of: '' },
    { step: text.executed, atMs: appliedAtMs, of: '' },
  ];
  return (
    <table class="stacks">
      <caption>{text.times}</caption>
      <thead>
        <tr>
          <th scope="col">{text.step}</th>
          <th scope="col" class="number">
            {text.at}
          </th>
          <th scope="col">{text.took}</th>
        </tr>
      </thead>
      <tbody>
        {rows.map(({ atMs, of, step }) => (
          <tr key={step}>
            <th scope="row">{step}</th>
            <td class="number" data-label={text.at}>
              {atMs === undefined ? '–' : timeText(atMs)}
            </td>
            <td data-label={text.took}>{of}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
