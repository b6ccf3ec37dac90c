/**
 * Unsaved drafts. A draft outlives its dialog and view until it is saved or explicitly discarded.
 * Drafts are kept only in memory, because values may be secrets, so the browser asks for
 * confirmation before closing the page.
 */
import { effect, signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { holdInPage } from '../app/unsaved-work.ts';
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
  /** The content type, or `undefined` to infer it from the value. */
  readonly contentType: string | undefined;
  readonly ttl: string;
}

export interface Edit {
  /** Identifies the edit. At most one draft is kept per id. */
  readonly id: string;
  /** Whether the user can edit the key's name. */
  readonly isNameOpen: boolean;
  /** The stored item when editing began, or `undefined` for a new key. */
  readonly item: Item | undefined;
  /** The revision of the old version that is being restored, if any. */
  readonly restores: number | undefined;
  /** The lease that the key has or had, so that writing it anew does not make it permanent. */
  readonly lease?: string | undefined;
  readonly first: Fields;
  readonly fields: Fields;
}

const MS_PER_S = 1_000;

const unsaved = signal<readonly Edit[]>([]);

effect(() => (unsaved.value.length > 0 ? holdInPage() : undefined));

/** Starts editing a key, or resumes its draft. `earlier` is an old version to restore. */
export function editOf(key: Key, item: Item | undefined, earlier?: Item): Edit {
  const source = earlier ?? item;
  const draft = draftOf(source?.bytes ?? new Uint8Array());
  const first = { key, draft, contentType: source?.contentType, ttl: ownTtlOf(item ?? earlier) };
  const restores = earlier?.revision;
  const id = `${restores ?? 'present'} ${byteString(key)}`;
  const lease = (item ?? earlier)?.lease;
  return draftOr({ id, isNameOpen: false, item, restores, lease, first, fields: first });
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

/** The key's remaining TTL, to prefill the form: saving without a TTL makes the key permanent. */
function ownTtlOf(item: Item | undefined): string {
  if (item?.ttlMs === undefined || item.lease !== undefined) return '';
  return `${Math.max(1, Math.ceil(item.ttlMs / MS_PER_S))}s`;
}

/** Stores a draft, or discards it if `fields` is `undefined`. */
export function keepDraft(edit: Edit, fields: Fields | undefined): void {
  const others = unsaved.peek().filter(({ id }) => id !== edit.id);
  unsaved.value = fields === undefined ? others : [...others, { ...edit, fields }];
}

/** Discards a saved draft, unless the user kept typing while the write was in flight. */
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
