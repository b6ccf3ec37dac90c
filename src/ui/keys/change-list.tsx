/** Shows the changes of one revision: each key, with its value before and after. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import type { RevisionSummary } from '../../client/routes/kv.ts';
import { texts } from '../app/language.ts';
import { client, ifPresent } from '../kit/connection.ts';
import { countText } from '../kit/figures.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { sizeText } from '../../runtime/size-text.ts';
import { linkToKey, shortName } from './key-links.tsx';
import { byteString } from './key-name.ts';
import { type KeyChange, readChanges, type Side } from './revision-changes.ts';
import { ExcerptText } from './revision-facts.tsx';
import { ValueDiff } from './value-diff.tsx';

const TEXT = texts(
  {
    kinds: {
      created: 'created',
      changed: 'changed',
      written: 'written',
      deleted: 'deleted',
      expired: 'expired',
      unknown: 'written or deleted',
    },
    counted: (count: string, kind: string) => `${count} ${kind}`,
    shown: (count: string, all: string) => `Showing ${count} of ${all}.`,
    comma: ', ',
    more: 'Show more',
    before: 'Before',
    after: 'After',
    empty: 'empty',
    binary: (size: string) => `binary, ${size}`,
    same: { value: 'same value', start: 'same start' },
    gone: 'no longer in the history',
    unread: 'not read yet',
    compare: 'Compare in full',
  },
  {
    kinds: {
      created: '新建',
      changed: '修改',
      written: '写入',
      deleted: '删除',
      expired: '过期',
      unknown: '写入或删除',
    },
    counted: (count, kind) => `${kind} ${count} 个`,
    shown: (count, all) => `${all}，已显示 ${count} 个。`,
    comma: '，',
    more: '显示更多',
    before: '变更前',
    after: '变更后',
    empty: '空值',
    binary: (size) => `二进制，${size}`,
    same: { value: '值未改变', start: '开头相同' },
    gone: '已从历史记录中清理',
    unread: '尚未读取',
    compare: '完整对比',
  },
);

const COUNTED = ['written', 'deleted', 'expired'] as const;

interface ChangeListProps {
  readonly prefix: Key;
  readonly summary: RevisionSummary;
  /** The changes of the keys that the summary names. */
  readonly named: readonly KeyChange[];
}

export function ChangeList({ named, prefix, summary }: ChangeListProps): JSX.Element {
  const text = TEXT.value;
  const { deleted, expired, revision, truncated, written } = summary;
  const parts = useSignal(0);
  const further = useReading(`${parts.value}`, async (signal) => {
    const wanted = { parts: parts.peek(), signal };
    const changes = wanted.parts === 0 ? undefined : await readChanges(prefix, revision, wanted);
    return { parts: wanted.parts, changes };
  });
  const changes = further.value?.changes ?? named;
  const isBusy = further.failure === undefined && (further.value?.parts ?? 0) < parts.value;
  const counts = COUNTED.filter((kind) => summary[kind] > 0).map((kind) =>
    text.counted(`${countText(summary[kind])}${truncated ? '+' : ''}`, text.kinds[kind]),
  );
  const hasMore = truncated === true || changes.length < written + deleted + expired;
  return (
    <>
      <ul class="keys-change-list">
        {changes.map((change) => (
          <Change key={byteString(change.key)} change={change} prefix={prefix} at={revision} />
        ))}
      </ul>
      {further.failure !== undefined && <ReadingState of={further} />}
      {(hasMore || parts.value > 0) && (
        <div class="row keys-further">
          <span class="fine dim" role="status">
            {text.shown(countText(changes.length), counts.join(text.comma))}
          </span>
          {/* It stays when all is shown, so that the keyboard keeps its place. */}
          <button
            type="button"
            class="small"
            aria-busy={isBusy}
            aria-disabled={!hasMore}
            onClick={() => (parts.value += Number(hasMore && !isBusy))}
          >
            {text.more}
          </button>
        </div>
      )}
    </>
  );
}

interface ChangeProps {
  readonly change: KeyChange;
  readonly prefix: Key;
  /** The revision that made the change. */
  readonly at: number;
}

function Change({ at, change, prefix }: ChangeProps): JSX.Element {
  const text = TEXT.value;
  const { after, before, key, kind } = change;
  const isOpen = useSignal(false);
  return (
    <li>
      <div class="keys-change-key">
        <span class={`badge keys-${kind}`}>{text.kinds[kind]}</span>
        <a class="mono" href={linkToKey(key)}>
          {shortName(key, prefix)}
        </a>
      </div>
      <div>
        <Value side={before} name="before" />
        <Value side={after} name="after" />
      </div>
      {hidesSomething(change) && (
        <details onToggle={(event) => (isOpen.value = event.currentTarget.open)}>
          <summary>{text.compare}</summary>
          {isOpen.value && <WholeValues change={change} at={at} />}
        </details>
      )}
    </li>
  );
}

/** Whether the previews may hide the change, also one of the content type. */
function hidesSomething({ after, before }: KeyChange): boolean {
  const sides = [before, after];
  if (sides.includes('gone')) return false;
  if (sides.includes('unread')) return true;
  return sides.some(
    (side) =>
      typeof side === 'object' && (!side.isWhole || side.isBinary || side.same !== undefined),
  );
}

function Value(props: {
  readonly side: Side;
  readonly name: 'before' | 'after';
}): JSX.Element | null {
  const { name, side } = props;
  const text = TEXT.value;
  if (side === 'absent') return null;
  return (
    <p class={name === 'before' ? 'keys-removed' : 'keys-added'}>
      <span class="hidden-text">{text[name]} </span>
      {typeof side === 'string' || side.size === 0 ? (
        <i class="dim">{text[typeof side === 'string' ? side : 'empty']}</i>
      ) : (
        <ExcerptText parts={side.parts} />
      )}
      {typeof side === 'object' && (side.isBinary || !side.isWhole) && (
        <i class="dim"> {side.isBinary ? text.binary(sizeText(side.size)) : sizeText(side.size)}</i>
      )}
      {typeof side === 'object' && side.same !== undefined && name === 'after' && (
        <i class="dim"> ({text.same[side.same]})</i>
      )}
    </p>
  );
}

function WholeValues({ at, change }: Omit<ChangeProps, 'prefix'>): JSX.Element {
  const text = TEXT.value;
  const reading = useReading('', async (signal) => {
    const read = async (side: Side, revision: number): Promise<Item | undefined> => {
      if (side === 'absent' || revision === 0) return undefined;
      const json = await ifPresent(client.kv.get(change.key, { revision, signal }));
      return json && new Item({ ...json });
    };
    const [before, after] = await Promise.all([
      read(change.before, at - 1),
      read(change.after, at),
    ]);
    const absent = { bytes: new Uint8Array(), contentType: (before ?? after)?.contentType ?? '' };
    return { before: before ?? absent, after: after ?? absent };
  });
  if (reading.value === undefined) return <ReadingState of={reading} />;
  return <ValueDiff {...reading.value} labels={[text.before, text.after]} />;
}
