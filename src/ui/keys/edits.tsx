/**
 * Unsaved drafts. A draft outlives its dialog and view until it is saved or explicitly discarded,
 * or the session ends. Drafts are kept only in memory, because values may be secrets, so the
 * browser asks for confirmation before closing the page.
 */
import { effect, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import type { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { onSessionEnd } from '../app/session.ts';
import { holdInPage } from '../app/unsaved-work.ts';
import { useReading } from '../kit/reading.ts';
import { type Attempt, savedAs } from './attempt.ts';
import { byteString, keyText } from './key-name.ts';
import { type KeyState, readKey } from './key-reader.ts';
import { type Lifetime, lifetimeOf } from './lifetime.ts';
import { isCutOff } from './quorum.tsx';
import { type Draft, draftOf } from './value-text.ts';
import type { Written } from './written-notice.tsx';

const TEXT = texts(
  {
    unsaved: (key: string) => `Your draft of ${key === '' ? 'a new key' : key} is not saved.`,
    unconfirmed: (key: string) => `Your draft of ${key} may not be saved yet.`,
    resume: 'Continue editing',
    discard: 'Discard the draft',
  },
  {
    unsaved: (key: string) => `${key === '' ? '新键' : `${key} `}的草稿尚未保存。`,
    unconfirmed: (key: string) => `尚无法确认 ${key} 的草稿是否已保存。`,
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
  /** The last save whose outcome is unknown. */
  readonly open?: (Attempt & { readonly sent: Fields }) | undefined;
}

const CHECK_MS = 2_000;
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
  const open = unsaved.peek().find(({ id }) => id === edit.id)?.open;
  const others = unsaved.peek().filter(({ id }) => id !== edit.id);
  unsaved.value = fields === undefined ? others : [...others, { ...edit, fields, open }];
}

/** Discards a saved draft, unless the user kept typing while the write was in flight. */
export function forgetSaved(saved: Fields): void {
  unsaved.value = unsaved.peek().filter(({ fields }) => fields !== saved);
}

/** Remembers a save of `sent` whose outcome is unknown. */
export function keepAttempt({ id }: Edit, attempt: Attempt, sent: Fields): void {
  unsaved.value = unsaved
    .peek()
    .map((edit) => (edit.id === id ? { ...edit, open: { ...attempt, sent } } : edit));
}

/** The save of this draft whose outcome is unknown, unless the user has changed the draft since. */
export function openAttempt({ id }: Edit): Attempt | undefined {
  const { fields, open } = unsaved.peek().find((edit) => edit.id === id) ?? {};
  const names = ['key', 'draft', 'contentType', 'ttl'] as const;
  return names.every((name) => fields?.[name] === open?.sent[name]) ? open : undefined;
}

interface DraftsProps {
  readonly onResume: (edit: Edit) => void;
  /** Called when a save with an unknown outcome turns out to have been applied. */
  readonly onSaved: (written: Written) => void;
}

export function UnsavedDrafts(props: DraftsProps): JSX.Element {
  return (
    <>
      {unsaved.value.map((edit) => (
        <UnsavedDraft key={edit.id} edit={edit} {...props} />
      ))}
    </>
  );
}

function UnsavedDraft({
  edit,
  onResume,
  onSaved,
}: DraftsProps & { readonly edit: Edit }): JSX.Element {
  const text = TEXT.value;
  const attempt = openAttempt(edit);
  const { value: written } = useReading(
    `${isCutOff.value}`,
    async (ending) => attempt && savedAs(attempt, await readKey(attempt.put.key, ending)),
    attempt && CHECK_MS,
  );
  useEffect(() => {
    if (written === undefined) return;
    keepDraft(edit, undefined);
    onSaved(written);
  }, [written]);
  const name = keyText(edit.fields.key);
  return (
    <Notice tone="warn">
      <div class="row">
        <p>{attempt === undefined ? text.unsaved(name) : text.unconfirmed(name)}</p>
        <button type="button" class="small" onClick={() => onResume(edit)}>
          {text.resume}
        </button>
        <button type="button" class="small" onClick={() => keepDraft(edit, undefined)}>
          {text.discard}
        </button>
      </div>
    </Notice>
  );
}
