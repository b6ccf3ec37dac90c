/** Deletes all keys of a folder in one revision, and never more than the user has confirmed. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { ConditionFailed, SynodError } from '../../client/errors.ts';
import { isObject, numberIn } from '../../client/json.ts';
import type { Key } from '../../client/names.ts';
import type { Call } from '../../client/routes/call.ts';
import { KV, rangeQuery, type TransactionJson, type Truncated } from '../../client/routes/kv.ts';
import { Dialog } from '../app/dialog.tsx';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { cliCommand } from '../kit/cli-commands.ts';
import { Command } from '../kit/command.tsx';
import { client, send } from '../kit/connection.ts';
import { NoteField, noteOf } from '../kit/note-field.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { keysText } from './folder-counts.ts';
import { keyText } from './key-name.ts';
import { isCutOff, NoQuorum, readOptions } from './quorum.tsx';

const TEXT = texts(
  {
    title: (folder: string) => `Delete the folder ${folder}`,
    effect: (keys: string) =>
      `This deletes ${keys}: all in this folder and in the folders below it. It can be undone only while it is in the history.`,
    unlessAdded: 'If a key is added meanwhile, nothing is deleted.',
    unlessWritten: 'If a key is added or changed meanwhile, nothing is deleted.',
    empty: 'This folder has no keys.',
    outdated:
      'Nothing was deleted: keys were added or changed meanwhile. Check the folder and the new count.',
    evenChanged: 'Delete even keys whose values change meanwhile',
    button: (keys: string) => `Delete ${keys}`,
    cli: 'The web UI cannot delete this folder. The CLI can, in steps if it is large:',
    deleted: (keys: string, folder: string, revision: number) =>
      `Deleted ${keys} of ${folder} in revision ${revision}.`,
  },
  {
    title: (folder: string) => `删除目录 ${folder}`,
    effect: (keys: string) =>
      `将删除该目录及其子目录下的全部 ${keys}，仅在历史版本保留期内可以撤销。`,
    unlessAdded: '若确认前有新键写入，则不会删除任何键。',
    unlessWritten: '若确认前有键被新增或修改，则不会删除任何键。',
    empty: '该目录下没有键。',
    outdated: '未删除：目录中刚刚有键被新增或修改，请核对目录内容和最新的数量。',
    evenChanged: '即使键的值在此期间被修改，也照样删除',
    button: (keys: string) => `删除 ${keys}`,
    cli: '无法在 Web UI 中删除该目录。请改用命令行，键较多时会自动分批删除：',
    deleted: (keys: string, folder: string, revision: number) =>
      `已删除 ${folder} 下的 ${keys}，修订号为 ${revision}。`,
  },
);

/** Error codes for which the dialog suggests the CLI, which deletes in several steps. */
const FOR_THE_CLI = new Set(['too_many_keys', 'too_many_scanned', 'disk_full']);

export interface FolderDeleted {
  readonly type: 'folderDeleted';
  readonly prefix: Key;
  readonly keys: number;
  readonly revision: number;
}

interface FolderDeleteProps {
  readonly prefix: Key;
  readonly onClose: (deleted?: FolderDeleted) => void;
}

export function FolderDelete({ onClose, prefix }: FolderDeleteProps): JSX.Element {
  const text = TEXT.value;
  const action = useAction();
  const counted = useReading(`${isCutOff.value}`, (signal) =>
    client.kv.count({ prefix }, readOptions(signal)),
  );
  /** Revision of a stale key count. Set when the delete fails because keys were written since. */
  const outdated = useSignal<number | undefined>(undefined);
  /** Without this choice, a folder that is written all the time could never be deleted. */
  const evenChanged = useSignal(false);
  const note = useSignal('');
  const { count, revision = 0 } = counted.value ?? {};

  async function remove(request: Call<TransactionJson | Truncated>): Promise<void> {
    try {
      const result = await send(request);
      const [first] = 'results' in result ? result.results : [];
      const keys = isObject(first) ? numberIn(first, 'deleted') : (count ?? 0);
      onClose({ type: 'folderDeleted', prefix, keys, revision: result.revision });
    } catch (error) {
      if (!(error instanceof ConditionFailed)) throw error;
      outdated.value = revision;
      counted.again();
    }
  }

  const { failure } = action;
  const why = noteOf(note.value);
  const noteWords = why === undefined ? [] : ['--note', why];
  const isForCli = failure instanceof SynodError && FOR_THE_CLI.has(failure.code);
  return (
    <Dialog title={text.title(keyText(prefix))} onClose={onClose}>
      {outdated.value !== undefined && (
        <Outcome key={outdated.value} tone="warn">
          {text.outdated}
        </Outcome>
      )}
      <NoQuorum />
      <ReadingState of={counted} />
      {count === 0 && <p>{text.empty}</p>}
      {count !== undefined && count > 0 && (
        <ChangeForm
          request={deletionOf(
            prefix,
            { [evenChanged.value ? 'createRevision' : 'revision']: revision + 1 },
            why,
          )}
          action={action}
          button={text.button(keysText(count))}
          isDangerous
          onSubmit={remove}
          onCancel={() => onClose()}
        >
          <p>
            {text.effect(keysText(count))}{' '}
            {evenChanged.value ? text.unlessAdded : text.unlessWritten}
          </p>
          {outdated.value !== undefined && (
            <p>
              <label>
                <input
                  type="checkbox"
                  checked={evenChanged.value}
                  onChange={() => (evenChanged.value = !evenChanged.value)}
                />
                {text.evenChanged}
              </label>
            </p>
          )}
          <NoteField note={note} />
          {isForCli && typeof prefix === 'string' && (
            <figure class="request">
              <figcaption>{text.cli}</figcaption>
              <Command text={cliCommand('del', '--prefix', prefix, ...noteWords)} />
            </figure>
          )}
        </ChangeForm>
      )}
    </Dialog>
  );
}

/** Builds a transaction that deletes the folder if all its keys are below the given revision. */
function deletionOf(
  prefix: Key,
  below: Readonly<Record<string, number>>,
  note: string | undefined,
): Call<TransactionJson | Truncated> {
  const range = rangeQuery({ prefix });
  const guard = { ...range, ...below, op: '<' };
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  return KV.txn(JSON.stringify({ if: [guard], then: [{ op: 'deletePrefix', ...range }] }), {
    note,
  });
}

export function FolderDeletedNotice({ keys, prefix, revision }: FolderDeleted): JSX.Element {
  return <Outcome>{TEXT.value.deleted(keysText(keys), keyText(prefix), revision)}</Outcome>;
}
