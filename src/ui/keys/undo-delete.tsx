/** The button that undoes a delete, and the result of pressing it. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { fromBase64 } from '../../client/bytes.ts';
import {
  batchesOf,
  isSkip,
  type Result,
  type Skip,
  type Step,
  undoSteps,
  writeBatch,
} from '../../client/reversal.ts';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import { useAction } from '../cluster/action.ts';
import { Command } from '../cluster/command.tsx';
import { send } from '../cluster/connection.ts';
import { Failure } from '../cluster/failure.tsx';
import { keysText } from './folder-counts.ts';
import { keyText } from './key-name.ts';

const TEXT = texts(
  {
    undo: 'Undo',
    restored: (keys: string) => `Restored ${keys}.`,
    inSteps: 'That is too much for one transaction, so clients see them come back in steps.',
    skipped: (keys: string) => `Left ${keys} alone:`,
    conflict: 'has changed again',
    ended: 'its lease or TTL has ended',
    leased: 'a live lease holds it',
    forbidden: 'this token may not attach its lease',
    tooLarge: 'exceeds the size limits',
    all: 'This command lists them all:',
  },
  {
    undo: '撤销',
    restored: (keys: string) => `已恢复 ${keys}。`,
    inSteps: '数据量超出单个事务的上限，客户端会看到这些键分批恢复。',
    skipped: (keys: string) => `已跳过 ${keys}：`,
    conflict: '删除后又被修改',
    ended: '租约或 TTL 已到期',
    leased: '正被有效租约持有',
    forbidden: '当前令牌无权绑定其租约',
    tooLarge: '超出大小限制',
    all: '可用以下命令查看完整列表：',
  },
);

const SHOWN_KEYS = 20;

interface Tally {
  restored: number;
  transactions: number;
  readonly skipped: { readonly name: string; readonly why: Skip }[];
}

interface UndoDeleteProps {
  readonly revision: number;
  readonly onUndone: () => void;
}

export function UndoDelete({ onUndone, revision }: UndoDeleteProps): JSX.Element {
  const text = TEXT.value;
  const action = useAction();
  const restored = useSignal(0);
  const result = useSignal<Tally | undefined>(undefined);

  async function undo(): Promise<void> {
    const tally: Tally = { restored: 0, transactions: 0, skipped: [] };
    const count = ({ key, key64 = '' }: Step, why: Result): void => {
      if (isSkip(why)) tally.skipped.push({ name: keyText(key ?? fromBase64(key64)), why });
      else tally.restored += 1;
    };
    for await (const batch of batchesOf(undoSteps(send, revision, {}), count)) {
      tally.transactions += (await writeBatch(send, batch, count)).length;
      restored.value = tally.restored;
    }
    result.value = tally;
  }

  if (result.value !== undefined) return <Undone {...result.value} revision={revision} />;
  return (
    <>
      <div class="row buttons">
        <button
          type="button"
          aria-busy={action.isBusy}
          onClick={() => action.run(() => undo().finally(onUndone))}
        >
          {text.undo}
        </button>
        {restored.value > 0 && <span class="dim">{text.restored(keysText(restored.value))}</span>}
      </div>
      {action.failure !== undefined && <Failure error={action.failure} />}
    </>
  );
}

function Undone({
  restored,
  revision,
  skipped,
  transactions,
}: Tally & { readonly revision: number }): JSX.Element {
  const text = TEXT.value;
  return (
    <Outcome tone={skipped.length > 0 ? 'warn' : 'good'}>
      {text.restored(keysText(restored))} {transactions > 1 && text.inSteps}{' '}
      {skipped.length > 0 && (
        <>
          {text.skipped(keysText(skipped.length))}
          <ul>
            {skipped.slice(0, SHOWN_KEYS).map(({ name, why }) => (
              <li key={name}>
                <span class="mono">{name}</span> ({text[why]})
              </li>
            ))}
          </ul>
        </>
      )}
      {skipped.length > SHOWN_KEYS && (
        <>
          {text.all}
          <Command text={`synod undo ${revision} --dry-run`} />
        </>
      )}
    </Outcome>
  );
}
