/** Lists the revisions that changed a folder, newest first, with their changes and an undo. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import type { Key } from '../../client/names.ts';
import { type ChangesPage, KV, type RevisionSummary } from '../../client/routes/kv.ts';
import { texts } from '../app/language.ts';
import { may } from '../kit/access.ts';
import { client } from '../kit/connection.ts';
import { CursorPages, FIRST_PAGE } from '../kit/cursor-pages.tsx';
import { Failure } from '../kit/failure.tsx';
import { ReadingState } from '../kit/reading-state.tsx';
import { ShownRequest } from '../kit/shown-request.tsx';
import { ChangeList } from './change-list.tsx';
import { FolderTabs, isLive } from './folder-tabs.tsx';
import { Retention, Time } from './history-times.tsx';
import { keyOf } from './key-name.ts';
import { useLiveReading } from './live-reading.ts';
import { isCutOff, NoQuorum } from './quorum.tsx';
import { changeId, type KeyChange, readNamedChanges, unreadChange } from './revision-changes.ts';
import { Origin } from './revision-facts.tsx';
import { useUndo } from './undo.tsx';

const TEXT = texts(
  {
    revision: 'Revision',
    time: 'Time',
    changes: 'Changes, with the value before (−) and after (+)',
    rest: 'Read the remaining values',
    undo: 'Undo',
    undoIt: (revision: number) => `Undo revision ${revision}`,
    none: 'The history has no change of these keys.',
    noOlder: 'The history has no older change of these keys.',
    further: 'No change found so far. The next page searches further back.',
    needsQuorum: 'The history of a folder needs a quorum.',
  },
  {
    revision: '修订号',
    time: '时间',
    changes: '变更内容：− 为变更前的值，+ 为变更后的值',
    rest: '读取其余的值',
    undo: '撤销',
    undoIt: (revision: number) => `撤销修订 ${revision}`,
    none: '历史记录中没有这些键的变更。',
    noOlder: '历史记录中没有这些键更早的变更。',
    further: '暂未找到变更。下一页将继续查找更早的记录。',
    needsQuorum: '查看目录的变更历史需要多数派在线。',
  },
);

const PAGE_REVISIONS = 20;
/** The replica's pages may be short or empty. One page on screen joins up to this many. */
const JOINED_PAGES = 8;
/** Old revisions leave the history without any write. */
const FRESH_MS = 60_000;

export function FolderHistory({ prefix }: { readonly prefix: Key }): JSX.Element {
  const text = TEXT.value;
  const cursors = useSignal(FIRST_PAGE);
  const cursor = cursors.value.at(-1);
  const isFirst = cursor === undefined;
  const isFollowed = isFirst && isLive();
  const known = useRef<ReadonlyMap<string, KeyChange>>(undefined);
  const reading = useLiveReading(
    `${cursor} ${isCutOff.value}`,
    isFollowed ? prefix : undefined,
    async (signal) => {
      const revisions = await readRevisions(prefix, cursor, signal);
      const named = await readNamedChanges(revisions.items, known.current, signal);
      known.current = named.changes;
      return { ...revisions, ...named, freshMs: named.isComplete ? FRESH_MS : 0 };
    },
  );
  const undo = useUndo(prefix, reading.again);
  const page = reading.value;
  const nothing = isFirst ? text.none : text.noOlder;
  return (
    <>
      <NoQuorum />
      {undo.view}
      <FolderTabs prefix={prefix} canFollow={isFirst} />
      {isCutOff.value ? <p class="empty">{text.needsQuorum}</p> : <ReadingState of={reading} />}
      {page?.failure !== undefined && <Failure error={page.failure} />}
      {page?.isComplete === false && !isFollowed && (
        <p>
          <button type="button" class="small" onClick={reading.again}>
            {text.rest}
          </button>
        </p>
      )}
      <Retention kept={page} />
      {page?.items.length === 0 && (
        <p class="empty">{page.next === null ? nothing : text.further}</p>
      )}
      {page !== undefined && page.items.length > 0 && (
        <table class="keys-table keys-changes">
          <thead>
            <tr>
              {[text.revision, text.time, text.changes].map((name) => (
                <th key={name} scope="col">
                  {name}
                </th>
              ))}
              <th scope="col">
                <span class="hidden-text">{text.undo}</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {page.items.map((one) => (
              <Row
                key={one.revision}
                changes={page.changes}
                prefix={prefix}
                summary={one}
                onUndo={undo.open}
              />
            ))}
          </tbody>
        </table>
      )}
      <CursorPages cursors={cursors} next={page?.next} />
      <ShownRequest request={KV.changes({ prefix }, { limit: PAGE_REVISIONS })} />
    </>
  );
}

async function readRevisions(
  prefix: Key,
  first: string | undefined,
  signal: AbortSignal,
): Promise<ChangesPage> {
  const items: RevisionSummary[] = [];
  for (let [cursor, pages] = [first, 1]; ; pages += 1) {
    const page = await client.kv.changes({ prefix }, { limit: PAGE_REVISIONS, cursor, signal });
    items.push(...page.items);
    if (page.next === null || items.length >= PAGE_REVISIONS || pages === JOINED_PAGES)
      return { ...page, items };
    cursor = page.next;
  }
}

interface RowProps {
  readonly prefix: Key;
  readonly summary: RevisionSummary;
  readonly changes: ReadonlyMap<string, KeyChange>;
  readonly onUndo: (revision: number) => void;
}

function Row({ changes, onUndo, prefix, summary }: RowProps): JSX.Element {
  const text = TEXT.value;
  const { revision, time } = summary;
  const keys = summary.keys.map(keyOf);
  const named = keys.map(
    (key) => changes.get(changeId(revision, key)) ?? unreadChange(summary, key),
  );
  return (
    <tr>
      <th scope="row" data-label={text.revision}>
        {' '}
        {revision}
      </th>
      <td class="dim">{time !== undefined && <Time iso={time} />}</td>
      <td>
        <Origin author={summary.author} note={summary.note} />
        <ChangeList prefix={prefix} summary={summary} named={named} />
      </td>
      <td class="number">
        {keys.some((name) => may({ allow: 'write', part: 'keys', name })) && (
          <button
            type="button"
            class="small"
            aria-label={text.undoIt(revision)}
            onClick={() => onUndo(revision)}
          >
            {text.undo}
          </button>
        )}
      </td>
    </tr>
  );
}
