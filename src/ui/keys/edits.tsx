/**
 * Unsaved drafts. A draft outlives its dialog and view until it is saved or explicitly discarded,
 * or the session ends. Drafts are kept only in memory, because values may be secrets, so the
 * browser asks for confirmation before closing the page.
 */
import { effect, signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { onSessionEnd } from '../app/session.ts';
import { holdInPage } from '../app/unsaved-work.ts';
import { byteString, keyText } from './key-name.ts';
import type { KeyState } from './key-reader.ts';
import { type Lifetime, lifetimeOf } from './lifetime.ts';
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
  /** The content type and the TTL are `undefined` until the user changes them. */
  readonly contentType: string | undefined;
  readonly ttl: string | undefined;
  readonly note: string;
}

export interface Edit {
  /** Identifies the edit. At most one draft is kept per id. */
  readonly id: string;
  /** Whether the user can edit the key's name. */
  readonly isNameOpen: boolean;
  /** The stored item when editing began, or `undefined` for a new key. */
  readonly item: Item | undefined;
  /** The old version that is being restored, if any. */
  readonly restores: Item | undefined;
  /** The lifetime that the key has or had, so that writing it anew does not make it permanent. */
  readonly lifetime: Lifetime;
  readonly first: Fields;
  readonly fields: Fields;
}

const UNTOUCHED = { contentType: undefined, ttl: undefined, note: '' };

const unsaved = signal<readonly Edit[]>([]);

effect(() => (unsaved.value.length > 0 ? holdInPage() : undefined));
onSessionEnd(() => (unsaved.value = []));

/** Starts editing a key, or resumes its draft. `earlier` is an old version to restore. */
export function editOf(key: Key, present: KeyState, earlier?: Omit<KeyState, 'revision'>): Edit {
  const [{ item }, restores] = [present, earlier?.item];
  const first = {
    key,
    draft: draftOf((restores ?? item)?.bytes ?? new Uint8Array()),
    ...UNTOUCHED,
  };
  const id = `${restores?.revision ?? 'present'} ${byteString(key)}`;
  const source = item === undefined ? (earlier ?? present) : present;
  const lifetime = lifetimeOf(source.item, source.readAtMs);
  return draftOr({ id, isNameOpen: false, item, restores, lifetime, first, fields: first });
}

export function newKeyEdit(prefix: string): Edit {
  const first = { key: prefix, draft: draftOf(new Uint8Array()), ...UNTOUCHED };
  return draftOr({
    id: 'new',
    isNameOpen: true,
    item: undefined,
    restores: undefined,
    lifetime: {},
    first,
    fields: first,
  });
}

function draftOr(fresh: Edit): Edit {
  return unsaved.peek().find(({ id }) => id === fresh.id) ?? fresh;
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
