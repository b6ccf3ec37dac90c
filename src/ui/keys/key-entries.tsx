/** Shows one page of keys and folders, with the search's progress and pagination links. */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { onSessionEnd } from '../app/session.ts';
import { type CountOf, keysText } from './folder-counts.ts';
import { keyText } from './key-name.ts';
import { type Found, type Search, searchQuery } from './key-search.ts';
import { KeyTable } from './key-table.tsx';

const TEXT = texts(
  {
    none: 'There are no such keys.',
    count: (count: number) => `${count} ${count === 1 ? 'entry' : 'entries'} on this page`,
    matches: (count: number, keys: string) =>
      `${count} ${count === 1 ? 'match' : 'matches'} among ${keys}.`,
    from: (key: string) => ` This page starts at ${key}.`,
    rest: (key: string) => ` Not searched yet: ${key} and the keys after it.`,
    end: ' The search reached the end.',
    pages: 'Pages of keys',
    first: 'First page',
    previous: 'Previous page',
    next: 'Next page',
    further: 'Search further',
  },
  {
    none: '没有符合条件的键。',
    count: (count: number) => `本页共 ${count} 项`,
    matches: (count: number, keys: string) => `在 ${keys}中找到 ${count} 个匹配项。`,
    from: (key: string) => `本页从 ${key} 开始。`,
    rest: (key: string) => `${key} 及之后的键尚未搜索。`,
    end: '搜索已完成。',
    pages: '键列表分页',
    first: '第一页',
    previous: '上一页',
    next: '下一页',
    further: '继续搜索',
  },
);

/** Maps each page's link to the previous page's, because the store only lists forwards. */
const cameFrom = new Map<string, string>();
onSessionEnd(() => cameFrom.clear());

interface PageProps {
  readonly search: Search;
  readonly found: Found;
}

interface EntriesProps extends PageProps {
  readonly countOf: CountOf;
  readonly readAtMs: number | undefined;
}

export function Entries({ countOf, found, readAtMs, search }: EntriesProps): JSX.Element {
  const { entries } = found;
  const summary = useRef<HTMLParagraphElement>(null);
  const shown = useRef(search);
  useEffect(() => {
    // Focus the top of the new page after a link was followed, but not while the user is typing.
    const isInForm = document.activeElement?.closest('form') instanceof Element;
    if (shown.current !== search && !isInForm) summary.current?.focus();
    shown.current = search;
  }, [search]);
  // The table shows how many entries it has, so only screen readers need to be told.
  const look = found.searched === undefined ? 'keys-unseen' : 'fine dim keys-count';
  return (
    <>
      <p
        ref={summary}
        role="status"
        tabIndex={-1}
        class={`keys-summary ${entries.length === 0 ? 'empty' : look}`}
      >
        {summaryOf({ found, search })}
      </p>
      {entries.length > 0 && (
        <KeyTable entries={entries} search={search} countOf={countOf} readAtMs={readAtMs} />
      )}
      <Pages found={found} search={search} />
    </>
  );
}

function summaryOf({ found: { entries, next, searched }, search: { start } }: PageProps): string {
  const text = TEXT.value;
  if (searched === undefined) return entries.length === 0 ? text.none : text.count(entries.length);
  return [
    text.matches(entries.length, keysText(searched)),
    start.length === 0 ? '' : text.from(keyText(start)),
    next === undefined ? text.end : text.rest(keyText(next)),
  ].join('');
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
          {search.part === '' ? text.next : text.further}
        </a>
      )}
    </nav>
  );
}
