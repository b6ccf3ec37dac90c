/**
 * What the reader has entered and not saved. It outlives its dialog and its view, until it is saved
 * or discarded on purpose. It stays in memory, because values may be secrets, so the browser asks
 * before it closes the page.
 */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { byteString, keyText } from './key-name.ts';
import { type Draft, draftOf } from './value-text.ts';

const TEXT = texts(
  {
    unsaved: (key: string) => `Your draft of ${key === '' ? 'a new key' : key} is not saved.`,
    resume: 'Continue editing',
    discard: 'Discard the draft',
  },
  {
    unsaved: (key: string) => `${key === '' ? '新键' : `${key} `}的草稿尚未保存。`,
    resume: '继续编辑',
    discard: '丢弃草稿',
  },
);

export interface Fields {
  readonly key: Key;
  readonly draft: Draft;
  /** `undefined` while it follows from the value. */
  readonly contentType: string | undefined;
  readonly ttl: string;
}

export interface Edit {
  /** There is one draft for each. */
  readonly id: string;
  /** The reader enters the key. */
  readonly isNameOpen: boolean;
  /** What the reader saw; `undefined` for a new key. */
  readonly item: Item | undefined;
  /** The earlier revision that the value comes from. */
  readonly restores: number | undefined;
  readonly first: Fields;
  readonly fields: Fields;
}

const MS_PER_S = 1_000;

const unsaved = signal<readonly Edit[]>([]);

addEventListener('beforeunload', (event) => {
  if (unsaved.peek().length > 0) event.preventDefault();
});

/** Continues the draft, if there is one. `earlier` is a version to restore. */
export function editOf(key: Key, item: Item | undefined, earlier?: Item): Edit {
  const source = earlier ?? item;
  const draft = draftOf(source?.bytes ?? new Uint8Array());
  const first = { key, draft, contentType: source?.contentType, ttl: ownTtlOf(item) };
  const restores = earlier?.revision;
  const id = `${restores ?? 'present'} ${byteString(key)}`;
  return draftOr({ id, isNameOpen: false, item, restores, first, fields: first });
}

export function newKeyEdit(prefix: string): Edit {
  const first = { key: prefix, draft: draftOf(new Uint8Array()), contentType: undefined, ttl: '' };
  return draftOr({
    id: 'new',
    isNameOpen: true,
    item: undefined,
    restores: undefined,
    first,
    fields: first,
  });
}

function draftOr(fresh: Edit): Edit {
  return unsaved.peek().find(({ id }) => id === fresh.id) ?? fresh;
}

/** A put without a time to live would make the key permanent, so the field starts with it. */
function ownTtlOf(item: Item | undefined): string {
  if (item?.ttlMs === undefined || item.lease !== undefined) return '';
  return `${Math.max(1, Math.ceil(item.ttlMs / MS_PER_S))}s`;
}

/** With `fields` undefined, forgets the draft. */
export function keepDraft(edit: Edit, fields: Fields | undefined): void {
  const others = unsaved.peek().filter(({ id }) => id !== edit.id);
  unsaved.value = fields === undefined ? others : [...others, { ...edit, fields }];
}

/** The reader may have typed on while the write was under way. */
export function forgetSaved(saved: Fields): void {
  unsaved.value = unsaved.peek().filter(({ fields }) => fields !== saved);
}

export function UnsavedDrafts({
  onResume,
}: {
  readonly onResume: (edit: Edit) => void;
}): JSX.Element {
  const text = TEXT.value;
  return (
    <>
      {unsaved.value.map((edit) => (
        <Notice key={edit.id} tone="warn">
          <div class="row">
            <p>{text.unsaved(keyText(edit.fields.key))}</p>
            <button type="button" class="small" onClick={() => onResume(edit)}>
              {text.resume}
            </button>
            <button type="button" class="small" onClick={() => keepDraft(edit, undefined)}>
              {text.discard}
            </button>
          </div>
        </Notice>
      ))}
    </>
  );
}
