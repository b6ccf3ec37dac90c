/** Summarizes cluster health in one sentence, the first thing that an operator reads. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Health } from './health.ts';

const TONES = { good: 'good', worse: 'warn', bad: 'bad' } as const;
const COUNTS = ['none', 'one', 'two', 'three', 'four'];

const TEXT = texts(
  {
    silent: (ids: readonly number[]) =>
      `${replicas(ids)} ${ids.length === 1 ? 'does' : 'do'} not answer.`,
    mute: (ids: readonly number[]) => `${replicas(ids)} may have lost votes and cannot vote.`,
    unready: (ids: readonly number[]) => `${replicas(ids)} cannot serve requests.`,
    answering: ({ answering, members }: Health) =>
      `${answering} of ${members} ${members === 1 ? 'replica answers' : 'replicas answer'}`,
    leads: (id: number) => `replica ${id} leads`,
    leaderless: 'no replica leads',
    end: '.',
    comma: ', ',
    spare: (count: number, isWhole: boolean) => {
      if (isWhole) return count === 0 ? 'none may fail' : `${countText(count)} may fail`;
      return count === 0 ? 'no other may fail' : `${countText(count)} more may fail`;
    },
    election: 'nothing can be written until one is elected',
    unwritable: (count: number) =>
      `nothing can be written until ${countText(count)} more ${count === 1 ? 'is' : 'are'} back`,
    unelectable: 'if the leader fails, no other can be elected',
    mixed: (ids: readonly string[]) =>
      `This address leads to different clusters (${ids.join(', ')}), which share neither keys nor locks. Let it lead to the replicas of only one.`,
  },
  {
    silent: (ids: readonly number[]) => `副本 ${ids.join('、')} 无响应。`,
    mute: (ids: readonly number[]) => `副本 ${ids.join('、')} 的投票记录可能丢失，已暂停投票。`,
    unready: (ids: readonly number[]) => `副本 ${ids.join('、')} 暂时无法处理请求。`,
    answering: ({ answering, members }: Health) => `${answering}/${members} 个副本在线`,
    leads: (id: number) => `领导者为副本 ${id}`,
    leaderless: '当前无领导者',
    end: '。',
    comma: '，',
    spare: (count: number, isWhole: boolean) => {
      if (count === 0) return isWhole ? '无法容忍任何副本故障' : '已无法容忍更多副本故障';
      return isWhole ? `可容忍 ${count} 个副本故障` : `还可容忍 ${count} 个副本故障`;
    },
    election: '选举完成后才能写入',
    unwritable: (count: number) => `至少还需恢复 ${count} 个副本才能写入`,
    unelectable: '一旦领导者故障，将无法重新选举',
    mixed: (ids: readonly string[]) =>
      `此地址指向多个不同的集群（${ids.join('、')}），它们的键和锁互不相通。请让它只指向同一个集群的副本。`,
  },
);

function countText(count: number): string {
  return COUNTS[count] ?? String(count);
}

/** Formats ids as `Replica 3`, `Replicas 2 and 3`, or `Replicas 2, 3 and 5`. */
function replicas(ids: readonly number[]): string {
  const last = ids.at(-1);
  if (ids.length === 1) return `Replica ${last}`;
  return `Replicas ${ids.slice(0, -1).join(', ')} and ${last}`;
}

export function HealthSentence({ health }: { readonly health: Health }): JSX.Element {
  const text = TEXT.value;
  const { leader, mute, silent, state, unready } = health;
  const clauses = [
    text.answering(health),
    leader === null ? text.leaderless : text.leads(leader),
    consequence(health),
  ];
  return (
    <p class={`notice ${TONES[state]} cluster-health`} role="status">
      {silent.length > 0 && <strong>{text.silent(silent)} </strong>}
      {mute.length > 0 && <strong>{text.mute(mute)} </strong>}
      {unready.length > 0 && <strong>{text.unready(unready)} </strong>}
      {clauses.join(text.comma)}
      {text.end}
    </p>
  );
}

export function MixedClusters({ ids }: { readonly ids: readonly string[] }): JSX.Element {
  return (
    <p class="notice bad cluster-health" role="status">
      {TEXT.value.mixed(ids.toSorted())}
    </p>
  );
}

function consequence({ leader, spare, state }: Health): string {
  const text = TEXT.value;
  if (spare >= 0 && leader === null) return text.election;
  if (spare >= 0) return text.spare(spare, state === 'good');
  return state === 'bad' ? text.unwritable(-spare) : text.unelectable;
}
