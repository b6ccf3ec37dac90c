/** Lists the cluster's problems, each with a command or page that helps to fix it. */
import type { JSX } from 'preact';
import { hasCode, type Notice, textsOf } from '../../notices/notice.ts';
import { unreachable } from '../../runtime/assert.ts';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { Command } from '../kit/command.tsx';
import { noticeSentence } from '../kit/explain.ts';
import { unready } from '../kit/live.ts';
import { OtherReplicas } from '../kit/lost-replica.tsx';
import { type Problem, problemsOf } from './problems.ts';
import { inChinese } from '../kit/notice-text.ts';

const TEXT = texts(
  {
    title: 'What needs attention',
    end: '.',
    silent: (id: number, host: string) =>
      `Replica ${id} does not answer. Start it again on ${host}, for example:`,
    alone:
      'This replica hears no other. Either they are down, or it is cut off from them and they work on without it. Find out which before you restart any.',
    gone: 'If its disk or its machine is gone for good, ',
    replace: (id: number) => `replace replica ${id}`,
    suspect: (id: number) =>
      `Replica ${id} may have lost votes, so it does not vote. It rejoins by itself. Check its disk, and stop no other replica before this one votes again.`,
    low: (id: number) =>
      `The disk of replica ${id} is nearly full. Make room on it, or delete keys, before writes are refused.`,
    full: (id: number) =>
      `The disk of replica ${id} is full. Make room on it, or delete keys. Writing starts again by itself.`,
    leaseOff: 'End its read lease',
    finish: 'Finish the upgrade',
    showQuotas: 'Show the quotas',
    showTokens: 'Show the tokens',
    notReady: (reason: Notice) => `This replica cannot serve requests: ${reason.text}`,
    peerNotReady: (id: number, reasons: readonly Notice[]) =>
      `Replica ${id} cannot serve requests: ${textsOf(reasons).join('; ')}`,
  },
  {
    title: '待处理问题',
    end: '。',
    silent: (id: number, host: string) => `副本 ${id} 无响应。请登录 ${host} 重启该副本，例如：`,
    alone:
      '当前副本联系不上任何其他副本：可能是它们已宕机，也可能是当前副本被隔离，而集群仍在正常工作。重启任何副本之前，请先确认是哪种情况。',
    gone: '如果磁盘或主机已无法恢复，请',
    replace: (id: number) => `替换副本 ${id}`,
    suspect: (id: number) =>
      `副本 ${id} 的投票记录可能丢失，已暂停投票，稍后会自动重新加入。请检查其磁盘，在此期间不要停止其他副本。`,
    low: (id: number) =>
      `副本 ${id} 的磁盘即将写满。请尽快清理磁盘或删除部分键，否则写入将被拒绝。`,
    full: (id: number) => `副本 ${id} 的磁盘已写满。清理磁盘或删除部分键后，写入将自动恢复。`,
    leaseOff: '关闭其读租约',
    finish: '完成升级',
    showQuotas: '查看配额',
    showTokens: '查看令牌',
    notReady: (reason) => `当前副本无法处理请求：${inChinese(reason)}`,
    peerNotReady: (id, reasons) => `副本 ${id} 无法处理请求：${reasons.map(inChinese).join('；')}`,
  },
);

export function ProblemList({ status }: { readonly status: ClusterStatus }): JSX.Element | null {
  const text = TEXT.value;
  const problems = problemsOf(status, unready.value);
  if (problems.length === 0) return null;
  return (
    <section aria-labelledby="cluster-problems">
      <h2 id="cluster-problems">{text.title}</h2>
      <ul class="cluster-problems">
        {problems.map((problem) => (
          <li class="notice warn" key={JSON.stringify(problem)}>
            <OneProblem problem={problem} hasLeader={status.leader !== null} />
          </li>
        ))}
      </ul>
    </section>
  );
}

interface ProblemProps {
  readonly problem: Problem;
  /** Only a leader can replace a member. */
  readonly hasLeader: boolean;
}

function OneProblem({ hasLeader, problem }: ProblemProps): JSX.Element {
  const text = TEXT.value;
  switch (problem.type) {
    case 'alone':
      return (
        <>
          <p>{text.alone}</p>
          <OtherReplicas />
        </>
      );
    case 'silent': {
      const { host, replica } = problem;
      return (
        <>
          <p>{text.silent(replica, host)}</p>
          <Command text="sudo systemctl restart synod" />
          {hasLeader && (
            <p>
              {text.gone}
              <a href={linkTo(['members'], { do: 'replace', replica: `${replica}` })}>
                {text.replace(replica)}
              </a>
              {text.end}
            </p>
          )}
        </>
      );
    }
    case 'suspect':
    case 'low':
    case 'full':
      return <p>{text[problem.type](problem.replica)}</p>;
    case 'notReady':
      return <p>{text.notReady(problem.reason)}</p>;
    case 'peerNotReady':
      return <p>{text.peerNotReady(problem.replica, problem.reasons)}</p>;
    case 'warning':
      return (
        <p>
          {noticeSentence(problem.warning)} <Remedy warning={problem.warning} />
        </p>
      );
    default:
      return unreachable(problem);
  }
}

/** A link to the page that helps with a warning, if there is one. */
function Remedy({ warning }: { readonly warning: Notice }): JSX.Element | null {
  const text = TEXT.value;
  if (hasCode(warning, 'read_lease_missing')) {
    const replica = String(warning.values['replica']);
    return <a href={linkTo(['members'], { do: 'leaseOff', replica })}>{text.leaseOff}</a>;
  }
  if (hasCode(warning, 'upgrade_ready'))
    return <a href={linkTo(['members'], { do: 'level' })}>{text.finish}</a>;
  if (hasCode(warning, 'quotas_nearly_full'))
    return <a href={linkTo(['quotas'])}>{text.showQuotas}</a>;
  const isOfToken =
    hasCode(warning, 'token_expiring', 'old_secret_expiring') ||
    hasCode(warning, 'token_expired', 'old_secret_expired');
  return isOfToken ? <a href={linkTo(['tokens'])}>{text.showTokens}</a> : null;
}
