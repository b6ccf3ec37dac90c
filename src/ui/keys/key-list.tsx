/** The key browser: search by prefix or substring, and actions on the current folder. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { pause } from '../../client/cutoff.ts';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { replaceRoute } from '../app/route.ts';
import { may } from '../kit/access.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { ShownRequest } from '../kit/shown-request.tsx';
import { StraySpace } from '../kit/stray-space.tsx';
import { type Edit, newKeyEdit, UnsavedDrafts } from './edits.tsx';
import { keysText, useCounts } from './folder-counts.ts';
import { FolderDelete, type FolderDeleted, FolderDeletedNotice } from './folder-delete.tsx';
import { FolderExport } from './folder-export.tsx';
import { FolderTabs, isLive } from './folder-tabs.tsx';
import { KeyEditor } from './key-editor.tsx';
import { Entries } from './key-entries.tsx';
import { byteString } from './key-name.ts';
import {
  find,
  type Found,
  namesRequest,
  pageRequest,
  type Search,
  searchQuery,
  shortestTtlMs,
} from './key-search.ts';
import { useLiveReading } from './live-reading.ts';
import { isCutOff, NoQuorum, readOptions } from './quorum.tsx';
import { PrefixOffer, SearchField } from './search-field.tsx';
import { Undoable } from './undo.tsx';
import { type Written, WrittenNotice } from './written-notice.tsx';

const TEXT = texts(
  {
    more: 'More',
    group: 'Group into folders at “/”',
    create: 'New key',
    exportAll: 'Export all keys',
    export: 'Export the folder',
    remove: 'Delete the folder',
    names: 'The request for the names, which your browser searches',
  },
  {
    more: '更多',
    group: '按“/”分目录显示',
    create: '新建键',
    exportAll: '导出全部键',
    export: '导出目录',
    remove: '删除目录',
    names: '读取键名的请求（筛选在浏览器中进行）',
  },
);

/** Debounce delay for substring searches, which fetch many key names. */
const TYPING_MS = 200;

type State =
  | { readonly type: 'editing'; readonly edit: Edit }
  | { readonly type: 'deleting'; readonly prefix: Key }
  | FolderDeleted
  | Written;

export function KeyList({ search }: { readonly search: Search }): JSX.Element {
  const text = TEXT.value;
  const { isFlat, part, prefix } = search;
  const subject = JSON.stringify(searchQuery(search));
  // A substring search scans too many names to be repeated after every change.
  const followed = part === '' && isLive() ? prefix : undefined;
  const page = useLiveReading(`${subject} ${isCutOff.value}`, followed, async (signal) => {
    if (part !== '') await pause(TYPING_MS, signal);
    const found = await find(search, readOptions(signal));
    return { subject, search, found, revision: found.revision, freshMs: shortestTtlMs(found) };
  });
  const countOf = useCounts(
    page.value?.search,
    useMemo(() => (page.value === undefined ? [] : foldersIn(page.value)), [page.value]),
  );
  const state = useSignal<State | undefined>(undefined);
  /** The current export, which keeps running while the user browses other folders. */
  const exported = useSignal<{ readonly prefix: Key; readonly atMs: number } | undefined>(
    undefined,
  );
  /** On a narrow screen, whether the less common controls are shown. */
  const showsMore = useSignal(false);
  const change = (next: Partial<Search>): void =>
    replaceRoute(['keys'], searchQuery({ ...search, start: '', ...next }));
  const open = (edit: Edit): void => void (state.value = { type: 'editing', edit });
  const close = (outcome?: State): void => {
    state.value = outcome;
    page.again();
  };
  const [now, count] = [state.value, countOf(prefix)];
  const isBusy = page.value !== undefined && page.value.subject !== subject;
  return (
    <>
      <NoQuorum />
      {now?.type === 'saved' && <WrittenNotice written={now} />}
      {now?.type === 'folderDeleted' && now.keys === 0 && <FolderDeletedNotice {...now} />}
      {now?.type === 'folderDeleted' && now.keys > 0 && (
        <Undoable revision={now.revision} onUndone={page.again}>
          <FolderDeletedNotice {...now} />
        </Undoable>
      )}
      {now?.type !== 'editing' && <UnsavedDrafts onResume={open} onSaved={close} />}
      <FolderTabs prefix={prefix} canFollow={part === ''}>
        {isWholeFolder(search) && typeof count === 'number' && (
          <span class="badge">{keysText(count)}</span>
        )}
      </FolderTabs>
      <div class="row keys-toolbar">
        <SearchField
          search={search}
          onInput={(value) => change({ part: value })}
          onSubmit={page.again}
        />
        {may({ allow: 'write', part: 'keys' }) && (
          <button
            type="button"
            class="primary"
            onClick={() => open(newKeyEdit(typeof prefix === 'string' ? prefix : ''))}
          >
            {text.create}
          </button>
        )}
        <button
          type="button"
          class="keys-more"
          aria-label={text.more}
          aria-expanded={showsMore.value}
          aria-controls="keys-options"
          onClick={() => (showsMore.value = !showsMore.value)}
        >
          ⋯
        </button>
        <div id="keys-options" class="row keys-options">
          <label>
            <input
              type="checkbox"
              checked={!isFlat && part === ''}
              disabled={part !== ''}
              onChange={() => change({ isFlat: !isFlat })}
            />
            {text.group}
          </label>
          {isWholeFolder(search) && (
            <button
              type="button"
              class="small"
              onClick={() => (exported.value = { prefix, atMs: Date.now() })}
            >
              {prefix.length === 0 ? text.exportAll : text.export}
            </button>
          )}
          {isWholeFolder(search) &&
            prefix.length > 0 &&
            may({ allow: 'write', part: 'keys', name: prefix }) && (
              <button
                type="button"
                class="small keys-delete"
                onClick={() => (state.value = { type: 'deleting', prefix })}
              >
                {text.remove}
              </button>
            )}
        </div>
      </div>
      <StraySpace typed={part} onTrim={(trimmed) => change({ part: trimmed })} />
      {part !== '' && <PrefixOffer search={search} isBusy={isBusy} />}
      {exported.value !== undefined && (
        <FolderExport
          key={exported.value.atMs}
          prefix={exported.value.prefix}
          onStop={() => (exported.value = undefined)}
        />
      )}
      <ReadingState of={page} />
      {page.value !== undefined && (
        <Entries
          search={page.value.search}
          found={page.value.found}
          countOf={countOf}
          readAtMs={followed === undefined ? undefined : page.value.readAtMs}
        />
      )}
      {part === '' ? (
        <ShownRequest request={pageRequest(search)} />
      ) : (
        <ShownRequest request={namesRequest(search)} label={text.names} />
      )}
      {now?.type === 'editing' && <KeyEditor edit={now.edit} onClose={close} />}
      {now?.type === 'deleting' && <FolderDelete prefix={now.prefix} onClose={close} />}
    </>
  );
}

/**
 * Whether the list shows a whole, unfiltered folder. Folder actions require this, because with a
 * filter they would appear to affect only the matching keys.
 */
function isWholeFolder({ part, prefix }: Search): boolean {
  return part === '' && (prefix.length === 0 || byteString(prefix).endsWith('/'));
}

/** Lists the folders whose keys are counted. The open folder is slowest, so it comes last. */
function foldersIn({
  found,
  search,
}: {
  readonly found: Found;
  readonly search: Search;
}): readonly Key[] {
  const listed = found.entries.filter(({ isFolder }) => isFolder).map(({ key }) => key);
  return isWholeFolder(search) ? [...listed, search.prefix] : listed;
}
