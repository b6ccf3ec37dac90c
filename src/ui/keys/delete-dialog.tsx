/** Deletes a key, unless it has changed since the user saw it. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { Dialog } from '../app/dialog.tsx';
import { texts } from '../app/language.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { send } from '../kit/connection.ts';
import { NoteField, noteOf } from '../kit/note-field.tsx';
import { keyText } from './key-name.ts';
import { deleteRequest } from './key-writes.ts';
import { NoQuorum } from './quorum.tsx';
import type { Written } from './written-notice.tsx';

const TEXT = texts(
  {
    title: (key: string) => `Delete ${key}`,
    effect: (revision: number) => `This deletes the key, if it is still at revision ${revision}.`,
    button: 'Delete the key',
  },
  {
    title: (key: string) => `删除 ${key}`,
    effect: (revision: number) => `仅当该键的修订号仍为 ${revision} 时才会删除。`,
    button: '确认删除',
  },
);

interface DeleteDialogProps {
  readonly name: Key;
  readonly item: Item;
  readonly onClose: (written?: Written) => void;
}

export function DeleteDialog({ item, name, onClose }: DeleteDialogProps): JSX.Element {
  const text = TEXT.value;
  const action = useAction();
  const note = useSignal('');
  return (
    <Dialog title={text.title(keyText(name))} onClose={onClose}>
      <ChangeForm
        request={deleteRequest(name, item.revision, noteOf(note.value))}
        action={action}
        button={text.button}
        isDangerous
        onSubmit={async (request) =>
          onClose({ type: 'deleted', name, result: await send(request) })
        }
        onCancel={() => onClose()}
      >
        <p>{text.effect(item.revision)}</p>
        <NoteField note={note} />
        <NoQuorum />
      </ChangeForm>
    </Dialog>
  );
}
