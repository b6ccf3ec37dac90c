/** The response to a dry run: the voters and quorums before and after a change. */
import type { JSX } from 'preact';
import { type Stage, stagesOf } from '../../client/member-readiness.ts';
import type { ChangeReport } from '../../client/routes/cluster.ts';
import { texts } from '../app/language.ts';
import { noticeSentence } from '../kit/explain.ts';
import { unready } from '../kit/live.ts';

const TEXT = texts(
  {
    caption: 'The cluster has checked the change. Nothing was changed yet.',
    what: 'What',
    before: 'Now',
    after: 'After',
    voters: 'Voters',
    reachable: 'Voters that answer',
    unready: 'Of these, not ready',
    nonVoting: 'Without a vote',
    phase1: 'Votes for an election',
    phase2: 'Votes for a write',
    spare: 'May still fail',
    meanwhile: ({ phase1, phase2, spare, voters }: Column) =>
      `A new replica votes only once it has caught up. Until then, the voters are ${voters}: an election needs ${phase1}, a write needs ${phase2}, and ${spare || 'none'} may fail.`,
  },
  {
    caption: '以下为预检结果，变更尚未执行。',
    what: '项目',
    before: '当前',
    after: '变更后',
    voters: '投票成员',
    reachable: '在线的投票成员',
    unready: '其中未就绪的成员',
    nonVoting: '无投票权成员',
    phase1: '选举所需票数',
    phase2: '写入所需票数',
    spare: '可容忍的故障副本数',
    meanwhile: ({ phase1, phase2, spare, voters }: Column) =>
      `新副本完成数据同步后才参与投票。在此之前，投票成员为 ${voters}：选举需要 ${phase1} 票，写入需要 ${phase2} 票，${spare === 0 ? '无法容忍任何副本故障' : `可容忍 ${spare} 个副本故障`}。`,
  },
);

const ROWS = ['voters', 'reachable', 'unready', 'nonVoting', 'phase1', 'phase2', 'spare'] as const;
const NONE = '–';

type Column = Readonly<Record<(typeof ROWS)[number], string | number>>;

export function DryRunReport({ report }: { readonly report: ChangeReport }): JSX.Element {
  const text = TEXT.value;
  const stages = stagesOf(report, unready.value);
  const before = columnOf(stages.before);
  const after = columnOf(stages.eventually ?? stages.after);
  const areAllReady = before.unready === NONE && after.unready === NONE;
  const rows = ROWS.filter((row) => row !== 'unready' || !areAllReady);
  return (
    <>
      <table class="members-report">
        <caption>{text.caption}</caption>
        <thead>
          <tr>
            <th scope="col">
              <span class="hidden-text">{text.what}</span>
            </th>
            <th scope="col">{text.before}</th>
            <th scope="col">{text.after}</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row}>
              <th scope="row">{text[row]}</th>
              <td>{before[row]}</td>
              <td>{before[row] === after[row] ? after[row] : <mark>{after[row]}</mark>}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {report.eventually && <p>{text.meanwhile(columnOf(stages.after))}</p>}
      {report.warningCodes?.map((warning) => (
        <p key={warning.text} class="notice warn">
          {noticeSentence(warning)}
        </p>
      ))}
    </>
  );
}

function columnOf(stage: Stage): Column {
  return {
    voters: idsText(stage.voters),
    reachable: idsText(stage.reachable),
    unready: idsText(stage.unready),
    nonVoting: idsText(stage.nonVoting),
    ...stage.quorums,
    spare: stage.spare,
  };
}

function idsText(ids: readonly number[]): string {
  return ids.join(', ') || NONE;
}
