/** Shows what an undo would do, and what it has done. */
import type { JSX } from 'preact';
import { isSkip } from '../../client/undo.ts';
import { texts } from '../app/language.ts';
import { SynodError } from '../../client/errors.ts';
import { Notice } from '../app/notice.tsx';
import { Outcome } from '../app/outcome.tsx';
import { cliCommand } from '../kit/cli-commands.ts';
import { Command } from '../kit/command.tsx';
import { Failure } from '../kit/failure.tsx';
import { keysText } from './folder-counts.ts';
import { Origin } from './revision-facts.tsx';
import type { Line, Tally, Undo } from './undo-run.ts';

const TEXT = texts(
  {
    effect: 'This sets the keys back with a new write, which you can undo in turn.',
    nothing: 'Nothing can be set back.',
    outside: (keys: string) =>
      `This includes ${keys} outside this folder, which the same revision changed.`,
    narrowed: 'What the revision changed outside this folder stays as it is.',
    partial: (keys: string) =>
      `Only a part of the revision can be undone: ${keys} will be left alone.`,
    inSteps: (count: number) =>
      `Too large to be atomic: clients see ${count} separate transactions.`,
    same: (keys: string) => `Already as before: ${keys}. `,
    didRestore: (keys: string) => `Restored ${keys}. `,
    didDelete: (keys: string) => `Deleted ${keys}. `,
    done: (revision: number) => `Revision ${revision} is undone. `,
    doneHere: (revision: number) => `Revision ${revision} is undone in this folder. `,
    incomplete: (revision: number) => `The undo of revision ${revision} is incomplete. `,
    unknown: (revision: number) => `It is not known whether revision ${revision} was undone. `,
    skipped: (keys: string) => `Left ${keys} alone. `,
    resume: 'To continue, undo the same revision again. Finished keys are skipped.',
    more: (keys: string) => `Not shown: ${keys}.`,
    all: 'This command lists every key',
    restored: 'restore',
    deleted: 'delete',
    skip: 'skip',
    conflict: 'has changed again',
    ended: 'its lease or TTL has ended',
    leased: 'a live lease holds it, so it may be a held lock',
    released: 'belongs to an etcd lock or election, which its owner must take again',
    forbidden: 'this token may not attach its lease',
    tooLarge: 'exceeds the size limits',
  },
  {
    effect: '将通过一次新的写入还原这些键，这次写入同样可以撤销。',
    nothing: '没有可以还原的键。',
    outside: (keys: string) => `其中 ${keys}不在当前目录下，但属于同一次修订。`,
    narrowed: '该修订在当前目录之外的变更将保持不变。',
    partial: (keys: string) => `该修订只能部分撤销：将跳过 ${keys}。`,
    inSteps: (count: number) => `数据量过大，无法原子完成：客户端会看到 ${count} 个独立的事务。`,
    same: (keys: string) => `${keys}已是原来的状态。`,
    didRestore: (keys: string) => `已恢复 ${keys}。`,
    didDelete: (keys: string) => `已删除 ${keys}。`,
    done: (revision: number) => `修订 ${revision} 已撤销。`,
    doneHere: (revision: number) => `修订 ${revision} 在当前目录下的变更已撤销。`,
    incomplete: (revision: number) => `修订 ${revision} 未完全撤销。`,
    unknown: (revision: number) => `尚不确定修订 ${revision} 是否已撤销。`,
    skipped: (keys: string) => `已跳过 ${keys}。`,
    resume: '再次撤销该修订即可继续，已还原的键会被跳过。',
    more: (keys: string) => `另有 ${keys}未显示。`,
    all: '可用以下命令查看完整列表',
    restored: '恢复',
    deleted: '删除',
    skip: '跳过',
    conflict: '之后又被修改',
    ended: '租约或 TTL 已到期',
    leased: '正被有效租约持有，可能是使用中的锁',
    released: '属于 etcd 锁或选举，须由持有者重新获取',
    forbidden: '当前令牌无权绑定其租约',
    tooLarge: '超出大小限制',
  },
);

export function UndoPlan({ plan }: { readonly plan: Tally }): JSX.Element {
  const text = TEXT.value;
  const { outside, same, skipped, transactions, undo, written } = plan;
  const warnings = [
    skipped > 0 && text.partial(keysText(skipped)),
    outside > 0 && text.outside(keysText(outside)),
    undo.isNarrowed && text.narrowed,
    transactions > 1 && text.inSteps(transactions),
  ].filter((one) => one !== false);
  return (
    <>
      <Origin author={plan.origin.author} note={plan.origin.note} />
      <p>
        {written > 0 ? text.effect : text.nothing} {same > 0 && text.same(keysText(same))}
      </p>
      {written > 0 &&
        warnings.map((one) => (
          <Notice key={one} tone="warn">
            {one}
          </Notice>
        ))}
      <Lines lines={[...plan.skips, ...plan.writes]} total={skipped + written} undo={undo} />
    </>
  );
}

export function Undone({ tally }: { readonly tally: Tally }): JSX.Element {
  const text = TEXT.value;
  const { deleted, failure, restored, same, skipped, transactions, undo } = tally;
  const isComplete = skipped === 0 && failure === undefined;
  const done = undo.isNarrowed ? text.doneHere : text.done;
  const isUnknown = failure instanceof SynodError && failure.outcome === 'unknown';
  const stopped = isUnknown ? text.unknown : text.incomplete;
  return (
    <>
      <Outcome tone={isComplete ? 'good' : 'warn'}>
        <p>
          {(isComplete ? done : stopped)(undo.revision)}
          {restored > 0 && text.didRestore(keysText(restored))}
          {deleted > 0 && text.didDelete(keysText(deleted))}
          {same > 0 && text.same(keysText(same))}
          {skipped > 0 && text.skipped(keysText(skipped))}
          {transactions > 1 && text.inSteps(transactions)} {failure !== undefined && text.resume}
        </p>
        <Lines lines={tally.skips} total={skipped} undo={undo} />
      </Outcome>
      {failure !== undefined && <Failure error={failure} />}
    </>
  );
}

interface LinesProps {
  readonly lines: readonly Line[];
  readonly total: number;
  readonly undo: Undo;
}

function Lines({
  lines,
  total,
  undo: { folder, isNarrowed, revision },
}: LinesProps): JSX.Element | null {
  const text = TEXT.value;
  if (total === 0) return null;
  const prefix = isNarrowed && typeof folder === 'string' ? ['--prefix', folder] : [];
  return (
    <>
      <ul class="keys-plan">
        {lines.map(({ name, preview, result }) => (
          <li key={name}>
            <span class={`badge keys-${result}`}>{text[isSkip(result) ? 'skip' : result]}</span>{' '}
            <span>
              <span class="mono">{name}</span>{' '}
              {isSkip(result) ? (
                <span class="fine dim">{text[result]}</span>
              ) : (
                <samp class="dim">{preview}</samp>
              )}
            </span>
          </li>
        ))}
      </ul>
      {total > lines.length && (
        <figure class="request">
          <figcaption class="fine dim">
            {text.more(keysText(total - lines.length))} {text.all}
          </figcaption>
          <Command text={cliCommand('undo', `${revision}`, ...prefix, '--dry-run')} />
        </figure>
      )}
    </>
  );
}
