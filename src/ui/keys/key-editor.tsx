/**
 * Creates, edits or restores a key. The write is a compare-and-swap on the revision that the user
 * saw, so it never overwrites an unseen change. On a conflict, the user sees a diff and decides.
 * A field that the user has not touched follows the stored key, also after a conflict.
 */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { sourceOf } from '../../client/bytes.ts';
import { ConditionFailed, SynodError } from '../../client/errors.ts';
import type { Item } from '../../client/item.ts';
import { apiDuration } from '../app/amounts.ts';
import { Dialog } from '../app/dialog.tsx';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { Outcome } from '../app/outcome.tsx';
import { askToDiscard } from '../app/unsaved-work.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { send } from '../kit/connection.ts';
import { NoteField, noteOf } from '../kit/note-field.tsx';
import { TtlField } from '../kit/ttl-field.tsx';
import type { EditorHandle } from '../editor/editor.tsx';
import { savedAs } from './attempt.ts';
import { Conflict } from './conflict.tsx';
import {
  type Edit,
  type Fields,
  forgetSaved,
  keepAttempt,
  keepDraft,
  openAttempt,
} from './edits.tsx';
import { isJsonType, isMeantAsJson, type JsonProblem, jsonProblem } from './json-text.ts';
import { keyText } from './key-name.ts';
import { type KeyState, readKey } from './key-reader.ts';
import { type Put, putRequest } from './key-writes.ts';
import { type Lifetime, lifetimeOf, ttlUntil } from './lifetime.ts';
import { NoQuorum } from './quorum.tsx';
import { ValueDiff } from './value-diff.tsx';
import { ValueField, wrongAt } from './value-field.tsx';
import { bytesIn, type Draft, draftOf, isSameBytes } from './value-text.ts';
import type { Written } from './written-notice.tsx';

const TEXT = texts(
  {
    create: 'New key',
    edit: (key: string) => `Edit ${key}`,
    restoreOf: (key: string, revision: number) => `Restore revision ${revision} of ${key}`,
    key: 'Key',
    type: 'Content type',
    wrongType: 'A content type has only ASCII characters, such as text/plain.',
    notJson: 'Nothing was saved: the value is not valid JSON. Correct it, or save it as text.',
    notBoolean:
      'Nothing was saved: the value does not fit the type of the key. Write true or false for a boolean and JSON for a list, or save it as text.',
    asText: 'Save it as text (text/plain)',
    present: (revision: number) => `Now, revision ${revision}`,
    restored: 'After restoring',
    creates: 'This creates the key, unless it exists already.',
    replaces: (revision: number) =>
      `This replaces the value, if the key is still at revision ${revision}.`,
    expires: (ttl: string) => `The key is deleted ${ttl} later.`,
    leased: (lease: string) => `The key is deleted when lease ${lease} ends.`,
    keepsExpiry: 'The time at which the key expires stays the same.',
    odd: {
      folder:
        'Nothing was saved yet: the name ends in “/”, like a folder. Add the key’s own name after it.',
      space:
        'Nothing was saved yet: the name begins or ends with a space, which is easy to overlook.',
    },
    anyway: 'Save under this name anyway',
    discard: 'Discard your changes',
    discarded: 'What you have entered here is not saved, and cannot be brought back.',
    save: 'Save',
    restore: 'Restore',
    overwrite: 'Overwrite with your value',
  },
  {
    create: '新建键',
    edit: (key: string) => `编辑 ${key}`,
    restoreOf: (key: string, revision: number) => `将 ${key} 恢复到修订号 ${revision}`,
    key: '键名',
    type: '内容类型',
    wrongType: '内容类型只能包含 ASCII 字符，例如 text/plain。',
    notJson: '未保存：JSON 有语法错误。请先改正，或按纯文本保存。',
    notBoolean:
      '未保存：该值与键的类型不符。布尔值请填写 true 或 false，列表请填写 JSON，或按纯文本保存。',
    asText: '按纯文本（text/plain）保存',
    present: (revision: number) => `当前（修订号 ${revision}）`,
    restored: '恢复后',
    creates: '仅当该键不存在时才会创建。',
    replaces: (revision: number) => `仅当该键的修订号仍为 ${revision} 时才会写入。`,
    expires: (ttl: string) => `保存 ${ttl} 后自动删除。`,
    leased: (lease: string) => `租约 ${lease} 结束时自动删除。`,
    keepsExpiry: '该键的到期时间保持不变。',
    odd: {
      folder: '尚未保存：键名以“/”结尾，看起来是目录。请在后面补上键本身的名称。',
      space: '尚未保存：键名的开头或结尾有空格，很容易被忽略。',
    },
    anyway: '仍以此名称保存',
    discard: '放弃修改',
    discarded: '你在这里输入的内容尚未保存，放弃后无法找回。',
    save: '保存',
    restore: '恢复',
    overwrite: '仍然覆盖',
  },
);

const PLAIN = 'text/plain; charset=utf-8';

interface KeyEditorProps {
  readonly edit: Edit;
  readonly onClose: (written?: Written) => void;
}

export function KeyEditor({ edit, onClose }: KeyEditorProps): JSX.Element {
  const text = TEXT.value;
  const { isNameOpen, item, restores } = edit;
  const action = useAction();
  const editor = useRef<EditorHandle>(null);
  const body = useRef<HTMLDivElement>(null);
  const key = useSignal(edit.fields.key);
  const draft = useSignal(edit.fields.draft);
  const chosenType = useSignal(edit.fields.contentType);
  const ttl = useSignal(edit.fields.ttl);
  const note = useSignal(edit.fields.note);
  /** What is odd about the new key's name, once the user has been told. */
  const oddity = useSignal<Oddity | undefined>(undefined);
  const conflict = useSignal<KeyState | undefined>(undefined);
  /** The value that the cluster has refused for a boolean. */
  const noBoolean = useSignal<Draft | undefined>(undefined);
  /** How an invalid value was handled: the save was refused, or the user chose to save as text. */
  const verdict = useSignal<'refused' | 'asText' | undefined>(undefined);

  const fields = useMemo<Fields>(
    () => ({
      key: key.value,
      draft: draft.value,
      contentType: chosenType.value,
      ttl: ttl.value,
      note: note.value,
    }),
    [key.value, draft.value, chosenType.value, ttl.value, note.value],
  );
  const seen = conflict.value === undefined ? item : conflict.value.item;
  const { bytes, contentType, isChanged, json } = useMemo(
    () => examine(edit, fields, seen),
    [fields, seen],
  );
  useLayoutEffect(() => keepDraft(edit, isChanged ? fields : undefined), [fields]);
  useLayoutEffect(() => {
    // Scroll to the error: after Ctrl+Enter, the end of the form may be off screen.
    if (action.failure !== undefined) body.current?.scrollIntoView({ block: 'end' });
  }, [action.failure]);

  const isBroken = json?.problem !== undefined;
  const isNoBoolean = noBoolean.value === draft.value;
  const isAsText = (isBroken || isNoBoolean) && verdict.value === 'asText';
  const stored = useMemo(() => storedLifetime(edit, conflict.value), [conflict.value]);
  const storedTtl = useMemo(
    () => stored.ttl ?? (stored.untilMs === undefined ? '' : ttlUntil(stored.untilMs)),
    [stored],
  );
  const lifetime =
    ttl.value === undefined || stored.lease !== undefined
      ? stored
      : { ttl: apiDuration(ttl.value) };
  const isRetyped =
    fields.contentType !== undefined &&
    contentType !== seen?.contentType &&
    !isJsonType(contentType);
  const put: Put = {
    key: key.value,
    contentType: isAsText && !contentType.startsWith('text/plain') ? PLAIN : contentType,
    exactType: isRetyped || isAsText || restores !== undefined,
    revision: seen?.revision,
    ...lifetime,
    note: noteOf(note.value),
    file: draft.value.type === 'file' ? draft.value.name : undefined,
  };
  const yours = useMemo(
    () => bytes && { bytes, contentType: put.contentType },
    [bytes, put.contentType],
  );

  async function save(): Promise<void> {
    if (bytes === undefined) return;
    if (isNameOpen && oddity.value === undefined) {
      oddity.value = oddityOf(put);
      if (oddity.value !== undefined) return;
    }
    if (isBroken && !isAsText) {
      verdict.value = 'refused';
      return;
    }
    const attempt = { put, bytes, sentAtMs: openAttempt(edit)?.sentAtMs ?? Date.now() };
    try {
      // Build the request anew, because what is left of a TTL has shrunk since it was shown.
      const result = await send(putRequest(put, bytes));
      finish({ type: 'saved', name: put.key, result });
    } catch (error) {
      if (error instanceof SynodError && error.outcome === 'unknown')
        keepAttempt(edit, attempt, fields);
      if (error instanceof SynodError && error.code === 'wrong_type') {
        noBoolean.value = fields.draft;
        verdict.value = 'refused';
        return;
      }
      if (!(error instanceof ConditionFailed)) throw error;
      const present = await readKey(put.key);
      if (key.peek() !== put.key) return;
      const written = savedAs(attempt, present);
      if (written !== undefined) return finish(written);
      const isUntouched =
        restores === undefined &&
        seen !== undefined &&
        draft.peek() === fields.draft &&
        isSameBytes(bytes, seen.bytes);
      if (isUntouched && present.item !== undefined) draft.value = draftOf(present.item.bytes);
      conflict.value = present;
    }
  }

  function finish(written: Written): void {
    forgetSaved(fields);
    onClose(written);
  }

  function showProblem(): void {
    const at = isAsText ? undefined : wrongAt(draft.value, json);
    if (at !== undefined) editor.current?.goTo(at);
  }

  function cancel(): void {
    const discard = (): void => {
      keepDraft(edit, undefined);
      onClose();
    };
    // Keep the draft while a write is in flight, because it may still fail.
    if (action.isBusy || !isChanged) onClose();
    else askToDiscard({ action: text.discard, warning: text.discarded, onDiscard: discard });
  }

  function rename(value: string): void {
    key.value = value;
    oddity.value = undefined;
    conflict.value = undefined;
  }

  function retype(value: string): void {
    chosenType.value = value;
    verdict.value = undefined;
  }

  const isOverwriting = conflict.value?.item !== undefined;
  const saveButton = oddity.value === undefined ? text.save : text.anyway;
  const usualButton = restores === undefined ? saveButton : text.restore;
  return (
    <Dialog title={titleOf(edit)} isWide onClose={onClose}>
      <div ref={body} class="keys-editing" onSubmit={showProblem} onKeyDown={saveByShortcut}>
        <ChangeForm
          request={bytes === undefined || put.key.length === 0 ? undefined : putRequest(put, bytes)}
          action={action}
          button={isOverwriting ? text.overwrite : usualButton}
          isDangerous={isOverwriting}
          isUnchanged={!isChanged && item !== undefined && restores === undefined}
          onSubmit={save}
          onCancel={cancel}
        >
          {isNameOpen && typeof put.key === 'string' && (
            <Field label={text.key} value={put.key} onInput={rename} isRequired isFirst />
          )}
          {oddity.value !== undefined && conflict.value === undefined && (
            <Outcome tone="warn">{text.odd[oddity.value]}</Outcome>
          )}
          <ValueField
            draft={draft}
            bytes={bytes}
            json={json}
            editor={editor}
            onFile={(type) => type !== '' && retype(type)}
          />
          {(isBroken || isNoBoolean) && verdict.value !== undefined && (
            <Notice tone={isAsText ? 'warn' : 'bad'}>
              <p class="keys-tight">{isBroken ? text.notJson : text.notBoolean}</p>
              <label>
                <input
                  type="checkbox"
                  checked={isAsText}
                  onChange={() => (verdict.value = isAsText ? 'refused' : 'asText')}
                />
                {text.asText}
              </label>
            </Notice>
          )}
          <div class="fields">
            <Field
              label={text.type}
              value={put.contentType}
              problem={/^[ -~]*$/.test(put.contentType) ? undefined : text.wrongType}
              onInput={retype}
              isRequired
            />
            {put.lease === undefined && <TtlField ttl={ttl} untouched={storedTtl} />}
          </div>
          <NoteField note={note} />
          {restores !== undefined && seen && yours && conflict.value === undefined && (
            <ValueDiff
              before={seen}
              after={yours}
              labels={[text.present(seen.revision), text.restored]}
            />
          )}
          {conflict.value !== undefined && (
            <Conflict
              key={conflict.value.revision}
              stored={seen}
              yours={yours}
              lifetimes={[stored, lifetime]}
            />
          )}
          <Effect put={put} />
          <NoQuorum />
        </ChangeForm>
      </div>
    </Dialog>
  );
}

interface Examined {
  readonly bytes: Uint8Array | undefined;
  readonly contentType: string;
  readonly json: { readonly problem: JsonProblem | undefined } | undefined;
  readonly isChanged: boolean;
}

type Oddity = 'folder' | 'space';

/** Such names are valid, but seldom meant. */
function oddityOf({ key }: Put): Oddity | undefined {
  if (typeof key !== 'string') return undefined;
  if (key.endsWith('/')) return 'folder';
  return key === key.trim() ? undefined : 'space';
}

/** The lifetime that a save gives the key if the user enters no TTL. */
function storedLifetime(
  { item, lifetime, restores }: Edit,
  conflict: KeyState | undefined,
): Lifetime {
  if (conflict?.item !== undefined) return lifetimeOf(conflict.item, conflict.readAtMs);
  // A key that has expired meanwhile comes back with the TTL that the user saw.
  const { ttlMs } = item ?? restores ?? {};
  const isGone = conflict !== undefined || item === undefined;
  const hasExpired = isGone && ttlMs !== undefined && (lifetime.untilMs ?? Infinity) <= Date.now();
  return hasExpired ? { ttl: ttlUntil(Date.now() + ttlMs) } : lifetime;
}

function examine(
  { first, item, restores }: Edit,
  fields: Fields,
  seen: Item | undefined,
): Examined {
  const { draft, key, note, ttl } = fields;
  const chosen = fields.contentType ?? (restores ?? seen ?? item)?.contentType;
  const [bytes, firstBytes] = [bytesIn(draft), bytesIn(first.draft)];
  const isSame = bytes !== undefined && firstBytes !== undefined && isSameBytes(bytes, firstBytes);
  const isChanged =
    !isSame || key !== first.key || note !== '' || (fields.contentType ?? ttl) !== undefined;
  if (draft.type !== 'text') {
    const contentType = chosen ?? 'application/octet-stream';
    const isJson = bytes !== undefined && isJsonType(contentType);
    const json = isJson ? { problem: jsonProblem(sourceOf(bytes)) } : undefined;
    return { bytes, contentType, json, isChanged };
  }
  const contentType = chosen ?? (isMeantAsJson(draft.text, PLAIN) ? 'application/json' : PLAIN);
  // Keep treating a value that was valid JSON as JSON, even if its opening bracket is deleted.
  const was = first.draft.type === 'text' ? first.draft.text : '';
  const isJson =
    isMeantAsJson(draft.text, contentType) ||
    (isMeantAsJson(was, contentType) && jsonProblem(was) === undefined);
  return {
    bytes,
    contentType,
    json: isJson ? { problem: jsonProblem(draft.text) } : undefined,
    isChanged,
  };
}

function titleOf({ first, isNameOpen, restores }: Edit): string {
  const [text, name] = [TEXT.value, keyText(first.key)];
  if (isNameOpen) return text.create;
  return restores === undefined ? text.edit(name) : text.restoreOf(name, restores.revision);
}

function Effect({ put: { lease, revision, ttl, untilMs } }: { readonly put: Put }): JSX.Element {
  const text = TEXT.value;
  return (
    <p>
      {revision === undefined ? text.creates : text.replaces(revision)}{' '}
      {ttl !== undefined && text.expires(ttl)}
      {untilMs !== undefined && text.keepsExpiry}
      {lease !== undefined && text.leased(lease)}
    </p>
  );
}

/** Ctrl+Enter or ⌘+Enter saves from any field. The value's editor handles it by itself. */
function saveByShortcut(event: KeyboardEvent): void {
  const { ctrlKey, defaultPrevented, key, metaKey, target } = event;
  if (key !== 'Enter' || !(ctrlKey || metaKey) || defaultPrevented) return;
  event.preventDefault();
  if (target instanceof Element) target.closest('form')?.requestSubmit();
}
