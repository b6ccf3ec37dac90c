/** What is wrong, and for each problem the command or the page that helps. */
import type { JSX } from 'preact';
import { unreachable } from '../../paxos/assert.ts';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { Command } from './command.tsx';
import { type Problem, problemsOf } from './problems.ts';

const TEXT = texts(
  {
    title: 'What needs attention',
    end: '.',
    silent: (id: number, host: string) =>
      `Replica ${id} does not answer. Start it again on ${host}, for example:`,
    gone: 'If its disk or its machine is gone for good, ',
    replace: (id: number) => `replace replica ${id}`,
    suspect: (id: number) =>
      `Replica ${id} may have lost votes, so it does not vote. It rejoins by itself. Check its disk, and stop no other replica before this one votes again.`,
    low: (id: number) =>
      `The disk of replica ${id} is nearly full. Make room on it, or delete keys, before writes are refused.`,
    full: (id: number) =>
      `The disk of replica ${id} is full. Make room on it, or delete keys. Writing starts again by itself.`,
    slowDisk: (id: number) =>
      `The disk of replica ${id} is too slow, and writes wait for it. Give the replica a faster disk, or move other programs off this one.`,
    slowProcessor: (id: number) =>
      `Replica ${id} is short of processor time, and stands still again and again. Give it more processor time or fewer requests, and check that its machine does not swap.`,
    level:
      'The upgrade is not finished: every replica runs the new version, but the cluster does not use its new features yet.',
    finish: 'Finish the upgrade',
    notReady: (text: string) => `This replica cannot serve requests: ${text}`,
    warning: (text: string) => text,
  },
  {
    title: '需要处理的问题',
    end: '。',
    silent: (id: number, host: string) => `副本 ${id} 没有响应。请在 ${host} 上重新启动它，例如：`,
    gone: '如果它的磁盘或机器已无法恢复，请',
    replace: (id: number) => `替换副本 ${id}`,
    suspect: (id: number) =>
      `副本 ${id} 可能丢失了投票，因此暂不投票。它会自动重新加入。请检查它的磁盘；在它恢复投票之前，不要停止其他副本。`,
    low: (id: number) =>
      `副本 ${id} 的磁盘即将写满。请尽快腾出空间或删除一些键，否则写入将被拒绝。`,
    full: (id: number) => `副本 ${id} 的磁盘已满。请腾出空间或删除一些键，写入会自动恢复。`,
    slowDisk: (id: number) =>
      `副本 ${id} 的磁盘太慢，写入需要等待。请为它换用更快的磁盘，或将其他程序移出这块磁盘。`,
    slowProcessor: (id: number) =>
      `副本 ${id} 的处理器时间不足，进程反复停顿。请为它分配更多处理器时间或减少请求，并检查机器是否在使用交换空间。`,
    level: '升级尚未完成：所有副本都已运行新版本，但集群还没有启用新功能。',
    finish: '完成升级',
    notReady: (text: string) => `该副本无法处理请求：${text}`,
    warning: (text: string) => text,
  },
);

export function ProblemList({ status }: { readonly status: ClusterStatus }): JSX.Element | null {
  const text = TEXT.value;
  const problems = problemsOf(status);
  if (problems.length === 0) return null;
  return (
    <section aria-labelledby="cluster-problems">
      <h2 id="cluster-problems">{text.title}</h2>
      <ul class="cluster-problems">
        {problems.map((problem) => (
          <li class="notice warn" key={JSON.stringify(problem)}>
            <OneProblem problem={problem} />
          </li>
        ))}
      </ul>
    </section>
  );
}

function OneProblem({ problem }: { readonly problem: Problem }): JSX.Element {
  const text = TEXT.value;
  switch (problem.type) {
    case 'silent': {
      const { host, replica } = problem;
      return (
        <>
          <p>{text.silent(replica, host)}</p>
          <Command text="sudo systemctl restart synod" />
          <p>
            {text.gone}
            <a href={linkTo(['members'], { do: 'replace', replica: `${replica}` })}>
              {text.replace(replica)}
            </a>
            {text.end}
          </p>
        </>
      );
    }
    case 'suspect':
    case 'low':
    case 'full':
    case 'slowDisk':
    case 'slowProcessor':
      return <p>{text[problem.type](problem.replica)}</p>;
    case 'level':
      if (!problem.isReady) return <p lang="en">{problem.text}</p>;
      return (
        <p>
          {text.level} <a href={linkTo(['members'], { do: 'level' })}>{text.finish}</a>
        </p>
      );
    case 'notReady':
    case 'warning':
      return <p>{text[problem.type](problem.text)}</p>;
    default:
      return unreachable(problem);
  }
}
