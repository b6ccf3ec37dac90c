/** Searches keys by their prefix, a page at a time. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { linkTo, replaceRoute } from '../app/route.ts';
import { may } from '../cluster/access.ts';
import { client } from '../cluster/connection.ts';
import { useReading } from '../cluster/reading.ts';
import { ReadingState } from '../cluster/reading-state.tsx';
import { ShownRequest } from '../cluster/shown-request.tsx';
import { KeyEditor } from './key-editor.tsx';
import { Folders, linkToKey, linkToPrefix } from './key-links.tsx';
import { byteString, keyText } from './key-name.ts';
import { type Found, foundIn, type Search, searchQuery, searchRequest } from './key-search.ts';
import { type Written, WrittenNotice } from './written-notice.tsx';

const TEXT = texts(
  {
    prefix: 'Keys that begin with',
    search: 'Search',
    group: 'Group into folders at “/”',
    create: 'New key',
    folder: 'folder',
    none: 'There are no such keys.',
    count: (count: number) => `${count} ${count === 1 ? 'entry' : 'entries'} on this page`,
    pages: 'Pages of keys',
    first: 'First page',
    previous: 'Previous page',
    next: 'Next page',
  },
  {
    prefix: '键的前缀',
    search: '搜索',
    group: '按“/”分成目录',
    create: '新建键',
    folder: '目录',
    none: '没有符合条件的键。',
    count: (count: number) => `本页共 ${count} 项`,
    pages: '键列表分页',
    first: '第一页',
    previous: '上一页',
    next: '下一页',
  },
);

/** The store lists only forwards, so the web UI remembers from which link it came to each page. */
const cameFrom = new Map<string, string>();

export function KeyList({ search }: { readonly search: Search }): JSX.Element {
  const text = TEXT.value;
  const { isFlat, prefix } = search;
  const request = searchRequest(search);
  const page = useReading(JSON.stringify(request.query), async (signal) => ({
    search,
    found: foundIn(await client.send({ ...request, signal })),
  }));
  const state = useSignal<'creating' | Written | undefined>(undefined);
  const change = (next: Partial<Search>): void =>
    replaceRoute(['keys'], searchQuery({ ...search, start: '', ...next }));
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    page.again();
  };
  return (
    <>
      {typeof state.value === 'object' && <WrittenNotice written={state.value} />}
      <form role="search" class="row toolbar" onSubmit={submit}>
        <Field
          type="search"
          label={text.prefix}
          value={typeof prefix === 'string' ? prefix : keyText(prefix)}
          onInput={(value) => change({ prefix: value })}
        />
        <button type="submit">{text.search}</button>
        {may({ allow: 'write', part: 'keys' }) && (
          <button type="button" class="primary" onClick={() => (state.value = 'creating')}>
            {text.create}
          </button>
        )}
        <label>
          <input type="checkbox" checked={!isFlat} onChange={() => change({ isFlat: !isFlat })} />
          {text.group}
        </label>
      </form>
      {prefix.length > 0 && <Folders of={prefix} />}
      <ReadingState of={page} />
      {page.value !== undefined && <Entries {...page.value} />}
      <ShownRequest request={request} />
      {state.value === 'creating' && (
        <KeyEditor
          name={typeof prefix === 'string' ? prefix : ''}
          isNameOpen
          item={undefined}
          onClose={(written) => {
            state.value = written;
            page.again();
          }}
        />
      )}
    </>
  );
}

interface PageProps {
  readonly search: Search;
  readonly found: Found;
}

function Entries({ found, search }: PageProps): JSX.Element {
  const text = TEXT.value;
  const { entries } = found;
  const summary = useRef<HTMLParagraphElement>(null);
  const shown = useRef(search);
  useEffect(() => {
    // A reader who followed a link continues at the top of the new page. One who types stays.
    const isInForm = document.activeElement?.closest('form') instanceof Element;
    if (shown.current !== search && !isInForm) summary.current?.focus();
    shown.current = search;
  }, [search]);
  return (
    <>
      <p
        ref={summary}
        role="status"
        tabIndex={-1}
        class={entries.length === 0 ? 'empty' : 'fine dim keys-count'}
      >
        {entries.length === 0 ? text.none : text.count(entries.length)}
      </p>
      <ul class="keys-list">
        {entries.map(({ isFolder, key }) => (
          <li key={byteString(key)}>
            <a href={isFolder ? linkToPrefix(key) : linkToKey(key)}>
              <span class="mono">{keyText(key)}</span>
              {isFolder && (
                <>
                  {' '}
                  <span class="badge">{text.folder}</span>
                </>
              )}
            </a>
          </li>
        ))}
      </ul>
      <Pages found={found} search={search} />
    </>
  );
}

function Pages({ found: { next }, search }: PageProps): JSX.Element | null {
  const text = TEXT.value;
  const linkFrom = (start: Search['start']): string =>
    linkTo(['keys'], searchQuery({ ...search, start }));
  const here = linkFrom(search.start);
  const previous = cameFrom.get(here);
  const isFirst = search.start.length === 0;
  if (isFirst && next === undefined) return null;
  return (
    <nav class="row toolbar" aria-label={text.pages}>
      {!isFirst && (
        <a class="button" href={linkFrom('')}>
          {text.first}
        </a>
      )}
      {previous !== undefined && (
        <a class="button" href={previous}>
          {text.previous}
        </a>
      )}
      {next !== undefined && (
        <a class="button" href={linkFrom(next)} onClick={() => cameFrom.set(linkFrom(next), here)}>
          {text.next}
        </a>
      )}
    </nav>
  );
}
