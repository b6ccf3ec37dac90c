/**
 * Creates or edits a key. The write names the revision that the reader saw, so it never overwrites
 * a change unseen. After a conflict, the reader sees both values and decides.
 */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { ConditionFailed } from '../../client/errors.ts';
import type { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { Dialog } from '../app/dialog.tsx';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { useAction } from '../cluster/action.ts';
import { ChangeForm } from '../cluster/change-form.tsx';
import { send } from '../cluster/connection.ts';
import { TtlField } from '../cluster/ttl-field.tsx';
import { Conflict } from './conflict.tsx';
import { keyText } from './key-name.ts';
import { type KeyState, readKey } from './key-reader.ts';
import { type KeyWrite, type Put, putRequest } from './key-writes.ts';
import { ValueField } from './value-field.tsx';
import { bytesIn, draftOf } from './value-text.ts';
import type { Written } from './written-notice.tsx';

const TEXT = texts(
  {
    create: 'New key',
    edit: (key: string) => `Edit ${key}`,
    key: 'Key',
    type: 'Content type',
    wrongType: 'A content type has only ASCII characters, such as text/plain.',
    creates: 'This creates the key, unless it exists already.',
    replaces: (revision: number) =>
      `This replaces the value, if the key is still at revision ${revision}.`,
    expires: (ttl: string) => `The key is deleted ${ttl} later.`,
    leased: (lease: string) => `The key is deleted when lease ${lease} ends.`,
    save: 'Save',
    overwrite: 'Overwrite with your value',
  },
  {
    create: '新建键',
    edit: (key: string) => `编辑 ${key}`,
    key: '键',
    type: '内容类型',
    wrongType: '内容类型只能包含 ASCII 字符，例如 text/plain。',
    creates: '仅当该键不存在时才会创建。',
    replaces: (revision: number) => `仅当该键的修订号仍为 ${revision} 时才会替换它的值。`,
    expires: (ttl: string) => `该键将在保存 ${ttl} 后删除。`,
    leased: (lease: string) => `该键将在租约 ${lease} 结束时删除。`,
    save: '保存',
    overwrite: '用你的值覆盖',
  },
);

const MS_PER_S = 1_000;

interface KeyEditorProps {
  readonly name: Key;
  /** The reader enters the key, and `name` is only its start. */
  readonly isNameOpen?: boolean;
  /** What the reader saw; `undefined` for a new key. */
  readonly item: Item | undefined;
  readonly onClose: (written?: Written) => void;
}

export function KeyEditor({
  isNameOpen = false,
  item,
  name,
  onClose,
}: KeyEditorProps): JSX.Element {
  const text = TEXT.value;
  const action = useAction();
  const key = useSignal(name);
  const draft = useSignal(useMemo(() => draftOf(item?.bytes ?? new Uint8Array()), [item]));
  const chosenType = useSignal(item?.contentType);
  const ttl = useSignal(ownTtlOf(item));
  const conflict = useSignal<KeyState | undefined>(undefined);

  const seen = conflict.value === undefined ? item : conflict.value.item;
  const bytes = bytesIn(draft.value);
  const usualType =
    draft.value.type === 'text' ? 'text/plain; charset=utf-8' : 'application/octet-stream';
  const put: Put = {
    key: key.value,
    contentType: chosenType.value ?? usualType,
    revision: seen?.revision,
    ttl: ttl.value === '' || seen?.lease !== undefined ? undefined : ttl.value,
    lease: seen?.lease,
    file: draft.value.type === 'file' ? draft.value.name : undefined,
  };

  async function save(request: KeyWrite): Promise<void> {
    try {
      onClose({ type: 'saved', name: put.key, result: await send(request) });
    } catch (error) {
      if (!(error instanceof ConditionFailed)) throw error;
      const present = await readKey(put.key);
      if (key.peek() === put.key) conflict.value = present;
    }
  }

  function rename(value: string): void {
    key.value = value;
    conflict.value = undefined;
  }

  const isOverwriting = conflict.value?.item !== undefined;
  return (
    <Dialog title={isNameOpen ? text.create : text.edit(keyText(name))} isWide onClose={onClose}>
      <ChangeForm
        request={bytes === undefined || put.key.length === 0 ? undefined : putRequest(put, bytes)}
        action={action}
        button={isOverwriting ? text.overwrite : text.save}
        isDangerous={isOverwriting}
        onSubmit={save}
        onCancel={() => onClose()}
      >
        {isNameOpen && typeof put.key === 'string' && (
          <Field label={text.key} value={put.key} onInput={rename} isRequired isFirst />
        )}
        <ValueField
          draft={draft}
          onFile={(type) => (chosenType.value = type || chosenType.value)}
        />
        <div class="fields">
          <Field
            label={text.type}
            value={put.contentType}
            problem={/^[ -~]*$/.test(put.contentType) ? undefined : text.wrongType}
            onInput={(value) => (chosenType.value = value)}
            isRequired
          />
          {put.lease === undefined && <TtlField ttl={ttl} />}
        </div>
        {conflict.value !== undefined && (
          <Conflict key={conflict.value.revision} name={put.key} stored={seen} yours={bytes} />
        )}
        <Effect put={put} />
      </ChangeForm>
    </Dialog>
  );
}

/** A put without a time to live would make the key permanent, so the field starts with it. */
function ownTtlOf(item: Item | undefined): string {
  if (item?.ttlMs === undefined || item.lease !== undefined) return '';
  return `${Math.max(1, Math.ceil(item.ttlMs / MS_PER_S))}s`;
}

function Effect({ put: { lease, revision, ttl } }: { readonly put: Put }): JSX.Element {
  const text = TEXT.value;
  return (
    <p>
      {revision === undefined ? text.creates : text.replaces(revision)}{' '}
      {ttl !== undefined && text.expires(ttl)}
      {lease !== undefined && text.leased(lease)}
    </p>
  );
}
