/** The revisions of a key that the store still keeps, the newest first. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { type HistoryEntry, historyEntryOf } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { client, ifPresent } from '../cluster/connection.ts';
import { CursorPages, FIRST_PAGE } from '../cluster/cursor-pages.tsx';
import { useReading } from '../cluster/reading.ts';
import { ReadingState } from '../cluster/reading-state.tsx';
import { byteString } from './key-name.ts';
import { previewOf } from './value-text.ts';
import { ValueView } from './value-view.tsx';

const TEXT = texts(
  {
    title: 'History',
    about: 'Older revisions are kept for a limited time: five minutes by default.',
    revision: (revision: number) => `Revision ${revision}`,
    deleted: 'deleted',
  },
  {
    title: '历史',
    about: '旧的修订只保留一段时间，默认为五分钟。',
    revision: (revision: number) => `修订号 ${revision}`,
    deleted: '已删除',
  },
);

const PAGE_REVISIONS = 10;

interface KeyHistoryProps {
  readonly name: Key;
  /** The history is read again when this changes. */
  readonly revision: number | undefined;
}

export function KeyHistory({ name, revision }: KeyHistoryProps): JSX.Element {
  const text = TEXT.value;
  const cursors = useSignal(FIRST_PAGE);
  const cursor = cursors.value.at(-1);
  const page = useReading(`${byteString(name)} ${cursor}`, async (signal) => {
    const found = await ifPresent(
      client.kv.history(name, { limit: PAGE_REVISIONS, cursor, signal }),
    );
    return { entries: found?.items.map(historyEntryOf) ?? [], next: found?.next };
  });
  const first = useRef(revision);
  useEffect(() => {
    if (revision !== first.current) page.again();
  }, [revision]);
  return (
    <section aria-labelledby="keys-history">
      <h2 id="keys-history">{text.title}</h2>
      <p class="dim">{text.about}</p>
      <ReadingState of={page} />
      <ol class="keys-history">
        {page.value?.entries.map((entry) => (
          <li key={entry.revision}>
            <Revision name={name} {...entry} />
          </li>
        ))}
      </ol>
      <CursorPages cursors={cursors} next={page.value?.next} />
    </section>
  );
}

function Revision({ item, name, revision }: HistoryEntry & { readonly name: Key }): JSX.Element {
  const text = TEXT.value;
  const isOpen = useSignal(false);
  if (item === undefined)
    return (
      <p>
        {text.revision(revision)} <span class="badge">{text.deleted}</span>
      </p>
    );
  return (
    <details onToggle={(event) => (isOpen.value = event.currentTarget.open)}>
      <summary>
        {text.revision(revision)} <span class="mono dim">{previewOf(item.bytes)}</span>
      </summary>
      {isOpen.value && <ValueView name={name} bytes={item.bytes} />}
    </details>
  );
}
