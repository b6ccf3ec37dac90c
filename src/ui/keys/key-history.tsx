/** Lists a key's retained revisions, newest first, with the change made in each. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { HistoryGone } from '../../client/errors.ts';
import { historyEntryOf, Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { historyItemsIn } from '../../client/routes/kv.ts';
import { isQueueKey } from '../../client/undo.ts';
import { texts } from '../app/language.ts';
import { client, ifPresent } from '../kit/connection.ts';
import { CursorPages, FIRST_PAGE } from '../kit/cursor-pages.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { type Excerpt, excerptOf, type ValueStart } from './excerpt.ts';
import { Retention, Time } from './history-times.tsx';
import { byteString } from './key-name.ts';
import { isCutOff, readOptions } from './quorum.tsx';
import { ExcerptText, Origin } from './revision-facts.tsx';
import { ValueDiff } from './value-diff.tsx';
import { ValueView } from './value-view.tsx';

const TEXT = texts(
  {
    title: 'History',
    revision: (revision: number) => `Revision ${revision}`,
    deleted: 'deleted',
    created: 'This revision created the key.',
    oldest: 'The revision before this one is no longer kept.',
    whole: 'Whole value',
    restore: 'Restore this version',
    ended: 'This version cannot be restored: its lease or its TTL has ended.',
    released: 'This key belongs to an etcd lock or election, which its owner must take again.',
  },
  {
    title: '历史版本',
    revision: (revision: number) => `修订号 ${revision}`,
    deleted: '已删除',
    created: '这是该键创建时的值。',
    oldest: '更早的版本已被清理，无法比较。',
    whole: '完整内容',
    restore: '恢复此版本',
    ended: '无法恢复此版本：其租约或 TTL 已到期。',
    released: '该键属于 etcd 锁或选举，须由持有者重新获取。',
  },
);

const PAGE_REVISIONS = 10;
const RETENTION_MS = 30_000;

interface KeyHistoryProps {
  readonly name: Key;
  /** The store's revision. The history is refetched when it changes. */
  readonly revision: number | undefined;
  readonly present: Item | undefined;
  /** Callback to restore an old version, or `undefined` without write permission. */
  readonly onRestore: ((earlier: Item, readAtMs: number) => void) | undefined;
}

export function KeyHistory({ name, onRestore, present, revision }: KeyHistoryProps): JSX.Element {
  const text = TEXT.value;
  const cursors = useSignal(FIRST_PAGE);
  const cursor = cursors.value.at(-1);
  const page = useReading(`${byteString(name)} ${cursor} ${isCutOff.value}`, async (signal) => {
    const found = await ifPresent(
      client.kv.history(name, { limit: PAGE_REVISIONS, cursor, ...readOptions(signal) }),
    );
    return {
      entries: found === undefined ? [] : historyItemsIn(found).map(historyEntryOf),
      times: found?.times,
      next: found?.next,
      readAtMs: Date.now(),
    };
  });
  const kept = useReading(
    `${isCutOff.value}`,
    async (signal) => {
      if (isCutOff.peek()) return undefined;
      const since = (await client.kv.moment({ signal })).revision;
      return client.kv.changes({ prefix: name }, { since, limit: 1, signal });
    },
    RETENTION_MS,
  );
  const timeAt = (at: number): JSX.Element | undefined => {
    const iso = page.value?.times?.[at];
    return typeof iso === 'string' ? <Time iso={iso} /> : undefined;
  };
  const { readAtMs = 0 } = page.value ?? {};
  const first = useRef(revision);
  useEffect(() => {
    if (revision !== first.current) page.again();
  }, [revision]);
  return (
    <section aria-labelledby="keys-history">
      <h2 id="keys-history">{text.title}</h2>
      <Retention kept={kept.value} />
      <ReadingState of={page} />
      <ol class="keys-history">
        {page.value?.entries.map(({ author, item, note, revision: own }, at, all) => (
          <li key={own}>
            {timeAt(at)}
            {item === undefined ? (
              <p>
                {text.revision(own)} <span class="badge">{text.deleted}</span>
              </p>
            ) : (
              <Revision
                name={name}
                item={item}
                present={present}
                readAtMs={readAtMs}
                older={all[at + 1]?.item}
                newer={all[at - 1]?.item}
                onRestore={own === present?.revision ? undefined : onRestore}
              />
            )}
            <Origin author={author} note={note} />
          </li>
        ))}
      </ol>
      <CursorPages cursors={cursors} next={page.value?.next} />
    </section>
  );
}

interface RevisionProps extends Pick<KeyHistoryProps, 'name' | 'onRestore' | 'present'> {
  readonly item: Item;
  readonly readAtMs: number;
  /** The key's previous version, if it is on the same page of the history. */
  readonly older: Item | undefined;
  readonly newer: Item | undefined;
}

function Revision(props: RevisionProps): JSX.Element {
  const isOpen = useSignal(false);
  const { item, newer, older } = props;
  const parts = useMemo(() => previewParts(props), [item, older, newer]);
  return (
    <details onToggle={(event) => (isOpen.value = event.currentTarget.open)}>
      <summary>
        {TEXT.value.revision(item.revision)}{' '}
        <span class="mono dim">
          <ExcerptText parts={parts} />
        </span>
      </summary>
      {isOpen.value && <Change {...props} />}
    </details>
  );
}

/** Marks what the revision changed. Without an older one, it shows what the next one replaced. */
function previewParts({ item, newer, older }: RevisionProps): Excerpt['parts'] {
  const other = older ?? newer;
  const { parts } = excerptOf(valueOf(item), other && valueOf(other));
  return older === undefined ? [parts.join(''), '', ''] : parts;
}

function valueOf({ bytes }: Item): ValueStart {
  return { bytes, size: bytes.length };
}

/** Why a version cannot bring a deleted key back, by the rules of an undo. */
function obstacleOf(item: Item): 'released' | 'ended' | undefined {
  if (isQueueKey(item)) return 'released';
  return item.ttlMs === 0 ? 'ended' : undefined;
}

function Change({ item, name, older, onRestore, present, readAtMs }: RevisionProps): JSX.Element {
  const text = TEXT.value;
  const isWhole = useSignal(false);
  const reading = useReading(
    `${isCutOff.value}`,
    async (signal) => older ?? readOlder(name, item, signal),
  );
  const before = reading.value;
  const obstacle = present === undefined ? obstacleOf(item) : undefined;
  return (
    <>
      <ReadingState of={reading} />
      {typeof before === 'string' && <p class="fine dim keys-tight">{text[before]}</p>}
      {typeof before === 'object' && (
        <ValueDiff
          before={before}
          after={item}
          labels={[text.revision(before.revision), text.revision(item.revision)]}
        />
      )}
      {(isWhole.value || typeof before === 'string' || reading.failure !== undefined) && (
        <ValueView name={name} item={item} />
      )}
      {onRestore && obstacle && <p class="fine dim keys-tight">{text[obstacle]}</p>}
      <div class="row keys-actions">
        {onRestore !== undefined && obstacle === undefined && (
          <button type="button" class="small" onClick={() => onRestore(item, readAtMs)}>
            {text.restore}
          </button>
        )}
        {typeof before === 'object' && (
          <button
            type="button"
            class="small"
            aria-pressed={isWhole.value}
            onClick={() => (isWhole.value = !isWhole.value)}
          >
            {text.whole}
          </button>
        )}
      </div>
    </>
  );
}

async function readOlder(
  name: Key,
  { revision, version }: Item,
  signal: AbortSignal,
): Promise<Item | 'created' | 'oldest'> {
  if (version === 1) return 'created';
  try {
    return new Item({
      ...(await client.kv.get(name, { revision: revision - 1, ...readOptions(signal) })),
    });
  } catch (error) {
    if (error instanceof HistoryGone) return 'oldest';
    throw error;
  }
}
