/** The response to a dry run: the voters and quorums before and after a change. */
import type { JSX } from 'preact';
import type { ChangeReport, QuorumReport } from '../../client/routes/cluster.ts';
import { texts } from '../app/language.ts';
import { noticeSentence } from '../kit/explain.ts';

const TEXT = texts(
  {
    caption: 'The cluster has checked the change. Nothing was changed yet.',
    what: 'What',
    before: 'Now',
    after: 'After',
    voters: 'Voters',
    reachable: 'Voters that answer',
    nonVoting: 'Without a vote',
    phase1: 'Votes for an election',
    phase2: 'Votes for a write',
    spare: 'May still fail',
  },
  {
    caption: '以下为预检结果，变更尚未执行。',
    what: '项目',
    before: '当前',
    after: '变更后',
    voters: '投票成员',
    reachable: '在线的投票成员',
    nonVoting: '无投票权成员',
    phase1: '选举所需票数',
    phase2: '写入所需票数',
    spare: '可容忍的故障副本数',
  },
);

const ROWS = ['voters', 'reachable', 'nonVoting', 'phase1', 'phase2', 'spare'] as const;

export function DryRunReport({ report }: { readonly report: ChangeReport }): JSX.Element {
  const text = TEXT.value;
  const before = columnOf(report.before);
  const after = columnOf(report.after);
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
          {ROWS.map((row) => (
            <tr key={row}>
              <th scope="row">{text[row]}</th>
              <td>{before[row]}</td>
              <td>{before[row] === after[row] ? after[row] : <mark>{after[row]}</mark>}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {report.warningCodes?.map((warning) => (
        <p key={warning.text} class="notice warn">
          {noticeSentence(warning)}
        </p>
      ))}
    </>
  );
}

function columnOf(report: QuorumReport): Readonly<Record<(typeof ROWS)[number], string | number>> {
  const { nonVoting, quorums, reachable, tolerates, voters } = report;
  return {
    voters: idsText(voters),
    reachable: idsText(reachable),
    nonVoting: idsText(nonVoting),
    ...quorums,
    spare: Math.max(0, tolerates - (voters.length - reachable.length)),
  };
}

function idsText(ids: readonly number[]): string {
  return ids.join(', ') || '–';
}
