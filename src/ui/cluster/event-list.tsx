/** The latest events of the cluster, the newest first. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { timeText } from './clock.ts';
import { factOf, type Happening, happeningsOf } from './happenings.ts';
import { live } from './live.ts';
import type { TimedChange } from './observations.ts';
import { replicaEvents } from './replica-events.ts';

const SHOWN = 30;

/** `of` gives a field of the event as text. */
type Tell = (of: (name: string) => string) => string;

const TEXT = texts(
  {
    title: 'Latest events',
    nothing: 'Nothing has happened while the web UI was open.',
    silent: (id: number) => `Replica ${id} does not answer`,
    back: (id: number) => `Replica ${id} answers again`,
    joined: (id: number) => `Replica ${id} is a member`,
    left: (id: number) => `Replica ${id} is no longer a member`,
    leads: (id: number) => `Replica ${id} leads`,
    told: new Map<string, Tell>([
      ['leader', (of) => `Replica ${of('leader')} leads, in ballot ${of('ballot')}`],
      ['leaderLost', () => 'The leader is lost'],
      ['steppedDown', () => 'This replica stopped leading'],
      ['campaignFailed', () => 'This replica was not elected'],
      ['epoch', (of) => `New members or quorums: epoch ${of('epoch')}`],
      ['disk', (of) => `The disk of this replica: ${of('level')}`],
      ['memory', (of) => `The memory of this replica: ${of('level')}`],
      ['snapshotSent', (of) => `Replica ${of('to')} fetches the state: ${of('fact')}`],
      [
        'snapshot',
        (of) => `This replica fetches the state from replica ${of('from')}: ${of('fact')}`,
      ],
      ['suspect', () => 'This replica may have lost votes, and does not vote'],
      ['letIn', () => 'This replica votes again'],
      ['diverged', () => 'The state of this replica differs from another one'],
      ['damagedState', () => 'The state of this replica is damaged, and is repaired'],
    ]),
  },
  {
    title: '最近事件',
    nothing: '打开 Web UI 以来没有发生任何事件。',
    silent: (id: number) => `副本 ${id} 没有响应`,
    back: (id: number) => `副本 ${id} 恢复响应`,
    joined: (id: number) => `副本 ${id} 成为成员`,
    left: (id: number) => `副本 ${id} 已不是成员`,
    leads: (id: number) => `副本 ${id} 成为领导者`,
    told: new Map<string, Tell>([
      ['leader', (of) => `副本 ${of('leader')} 成为领导者，提案编号 ${of('ballot')}`],
      ['leaderLost', () => '失去领导者'],
      ['steppedDown', () => '本副本不再是领导者'],
      ['campaignFailed', () => '本副本未能当选'],
      ['epoch', (of) => `成员或多数派已变更：纪元 ${of('epoch')}`],
      ['disk', (of) => `本副本的磁盘状态：${of('level')}`],
      ['memory', (of) => `本副本的内存状态：${of('level')}`],
      ['snapshotSent', (of) => `副本 ${of('to')} 正在获取状态：${of('fact')}`],
      ['snapshot', (of) => `本副本正在从副本 ${of('from')} 获取状态：${of('fact')}`],
      ['suspect', () => '本副本可能丢失了投票，暂不投票'],
      ['letIn', () => '本副本恢复投票'],
      ['diverged', () => '本副本的状态与其他副本不一致'],
      ['damagedState', () => '本副本的状态已损坏，正在修复'],
    ]),
  },
);

export function EventList(): JSX.Element {
  const text = TEXT.value;
  const happenings = happeningsOf(live.value.changes, replicaEvents.value).slice(0, SHOWN);
  return (
    <section aria-labelledby="cluster-events">
      <h2 id="cluster-events">{text.title}</h2>
      {happenings.length === 0 ? (
        <p>{text.nothing}</p>
      ) : (
        <ol class="cluster-events">
          {happenings.map((happening) => (
            <li key={JSON.stringify(happening)}>
              <time dateTime={new Date(happening.atMs).toISOString()}>
                {timeText(happening.atMs)}
              </time>{' '}
              <OneHappening happening={happening} />
            </li>
          ))}
        </ol>
      )}
    </section>
  );
}

function OneHappening({ happening }: { readonly happening: Happening }): JSX.Element {
  if (happening.source === 'ui') return <>{changeText(happening.change)}</>;
  const { facts, type } = happening.event;
  const reason = factOf(facts, 'why') || factOf(facts, 'reason');
  return (
    <>
      {TEXT.value.told.get(type)?.((name) => factOf(facts, name)) ?? type}
      {reason !== '' && (
        <span class="dim" lang="en">
          {': '}
          {reason}
        </span>
      )}
    </>
  );
}

function changeText(change: TimedChange): string {
  return TEXT.value[change.type](change.replica);
}
