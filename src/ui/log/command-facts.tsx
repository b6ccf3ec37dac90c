/** What stands beside a command of the log: what became of it, who sent it, and why. */
import type { JSX } from 'preact';
import type { LogCommand } from '../../client/routes/maintenance.ts';
import { texts } from '../app/language.ts';
import { Origin } from '../keys/revision-facts.tsx';

const TEXT = texts(
  {
    elseDone: 'guards did not hold: “else” ran',
    elseUnchanged: 'guards did not hold: nothing changed',
    unchanged: 'nothing changed',
    replayed: 'a retry: not executed again',
    void: 'skipped: from a former leader',
    refused: (why: string) => `refused: ${why}`,
    unknown: 'result not known',
    why: 'A replica remembers only the results of recent commands that it has executed since its start.',
    codes: new Map([
      ['quota_exceeded', 'over a quota'],
      ['condition_failed', 'its condition did not hold'],
      ['guards_failed', 'its guards did not hold'],
      ['stale_fence', 'its fence was stale'],
      ['key_not_found', 'no such key'],
      ['lease_expired', 'no such lease'],
      ['lock_held', 'the lock was held'],
      ['not_a_number', 'not a number'],
      ['wrong_type', 'wrong type'],
      ['forbidden', 'its token had lost the right'],
    ]),
  },
  {
    elseDone: '条件不满足，已执行 else 分支',
    elseUnchanged: '条件不满足，未做任何更改',
    unchanged: '未做任何更改',
    replayed: '重试请求，未重复执行',
    void: '来自前任领导者，已跳过',
    refused: (why: string) => `已拒绝：${why}`,
    unknown: '结果未知',
    why: '副本只记得本次启动以来最近执行的命令的结果。',
    codes: new Map([
      ['quota_exceeded', '超出配额'],
      ['condition_failed', '前置条件不满足'],
      ['guards_failed', '事务条件不满足'],
      ['stale_fence', 'Fence 编号已失效'],
      ['key_not_found', '键不存在'],
      ['lease_expired', '租约不存在'],
      ['lock_held', '锁已被持有'],
      ['not_a_number', '值不是数字'],
      ['wrong_type', '值与类型不符'],
      ['forbidden', '令牌已失去权限'],
    ]),
  },
);

interface CommandProps {
  readonly command: LogCommand;
  /** Whether its slot is applied, so that there has been a result. */
  readonly isApplied: boolean;
}

export function ResultBadge({ command, isApplied }: CommandProps): JSX.Element | null {
  const text = TEXT.value;
  const { code = '', result } = command;
  if (isForgotten({ command, isApplied })) return <span class="badge">{text.unknown}</span>;
  if (result === undefined || result === 'done') return null;
  if (result !== 'refused') return <span class="badge info">{text[result]}</span>;
  return <span class="badge warn">{text.refused(text.codes.get(code) ?? code)}</span>;
}

export function CommandOrigin({ command }: Pick<CommandProps, 'command'>): JSX.Element {
  return <Origin author={command.author} note={command.note} />;
}

/** Explains the badge "result not known", if one of the commands has it. */
export function ForgottenNote({
  of,
}: {
  readonly of: readonly CommandProps[];
}): JSX.Element | null {
  return of.some(isForgotten) ? <p class="fine dim">{TEXT.value.why}</p> : null;
}

function isForgotten({ command, isApplied }: CommandProps): boolean {
  return isApplied && command.result === undefined && command['op'] !== 'hidden';
}
