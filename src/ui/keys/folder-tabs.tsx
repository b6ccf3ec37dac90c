/** The path of a folder, its tabs, and the switch for its live updates. */
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { linkTo, route } from '../app/route.ts';
import { lostAtMs } from '../kit/connection.ts';
import { Folders, linkToPrefix } from './key-links.tsx';
import { keyParameter, keyText, nameWithin } from './key-name.ts';
import { isCutOff } from './quorum.tsx';

const TEXT = texts(
  {
    label: 'Views of the folder',
    keys: 'Contents',
    history: 'History',
    live: 'Live',
    waiting: 'Not live',
  },
  { label: '目录视图', keys: '内容', history: '变更历史', live: '实时更新', waiting: '未实时更新' },
);

const wantsLive = signal(true);

export function isLive(): boolean {
  return wantsLive.value && !isCutOff.value;
}

interface FolderTabsProps {
  readonly prefix: Key;
  /** Whether the view below can update live. */
  readonly canFollow: boolean;
  /** Shown after the path. */
  readonly children?: ComponentChildren;
}

export function FolderTabs({ canFollow, children, prefix }: FolderTabsProps): JSX.Element {
  const text = TEXT.value;
  const isHistory = route.value.query.has('history');
  const history = linkTo(['keys'], { ...keyParameter('prefix', prefix), history: '1' });
  const partial = keyText(nameWithin(prefix, prefix));
  return (
    <div class="keys-tabs">
      <div class="row keys-folder">
        <Folders of={prefix} />
        {partial !== '' && <span class="badge mono">{partial}…</span>}
        {children}
      </div>
      <nav class="tabs" aria-label={text.label}>
        <a href={linkToPrefix(prefix)} aria-current={isHistory ? undefined : 'page'}>
          {text.keys}
        </a>
        <a href={history} aria-current={isHistory ? 'page' : undefined}>
          {text.history}
        </a>
      </nav>
      {canFollow && !isCutOff.value && lostAtMs.value === undefined ? (
        <button
          type="button"
          class="small keys-live"
          aria-pressed={wantsLive.value}
          onClick={() => (wantsLive.value = !wantsLive.value)}
        >
          {text.live}
        </button>
      ) : (
        <span class="badge">{text.waiting}</span>
      )}
    </div>
  );
}
