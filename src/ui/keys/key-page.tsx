/** The page for one key: value, metadata and history. It is read-only until Edit is pressed. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { KV } from '../../client/routes/kv.ts';
import { watchRequest } from '../../client/watch.ts';
import { texts } from '../app/language.ts';
import { may } from '../kit/access.ts';
import { lostAtMs } from '../kit/connection.ts';
import { Failure } from '../kit/failure.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { ShownRequest } from '../kit/shown-request.tsx';
import { DeleteDialog } from './delete-dialog.tsx';
import { type Edit, editOf, UnsavedDrafts } from './edits.tsx';
import { KeyEditor } from './key-editor.tsx';
import { KeyFacts } from './key-facts.tsx';
import { KeyHistory } from './key-history.tsx';
import { Folders } from './key-links.tsx';
import { readKey, useWatch } from './key-reader.ts';
import { isCutOff, NoQuorum } from './quorum.tsx';
import { Undoable } from './undo.tsx';
import { ValueView } from './value-view.tsx';
import { type Written, WrittenNotice } from './written-notice.tsx';

const TEXT = texts(
  {
    edit: 'Edit',
    create: 'Create',
    remove: 'Delete',
    watch: 'Watch',
    watching: 'Changes appear as they happen.',
    paused: 'Waiting for a replica that can report changes.',
    absent: 'There is no such key.',
    value: 'Value',
    curl: 'With curl',
    readIt: 'Read the value',
    watchIt: 'Watch the key',
  },
  {
    edit: '编辑',
    create: '创建',
    remove: '删除',
    watch: '监听',
    watching: '变更会实时显示。',
    paused: '监听已暂停，正在等待可用的副本。',
    absent: '该键不存在。',
    value: '值',
    curl: 'curl 命令',
    readIt: '读取值',
    watchIt: '监听该键',
  },
);

/** Dialog state. A dialog keeps the item it opened with, even if a watch reports a newer one. */
type State =
  | { readonly type: 'editing'; readonly edit: Edit }
  | { readonly type: 'deleting'; readonly item: Item }
  | Written;

export function KeyPage({ name }: { readonly name: Key }): JSX.Element {
  const text = TEXT.value;
  const reading = useReading(`${isCutOff.value}`, (signal) => readKey(name, signal));
  const watch = useWatch(name, reading.again);
  const state = useSignal<State | undefined>(undefined);
  const close = (written?: Written): void => {
    state.value = written;
    reading.again();
  };
  const open = (edit: Edit): void => void (state.value = { type: 'editing', edit });
  const [now, read] = [state.value, reading.value];
  const item = read?.item;
  const mayWrite = read !== undefined && may({ allow: 'write', part: 'keys', name });
  return (
    <>
      <NoQuorum />
      <Folders of={name} />
      {now?.type === 'saved' && <WrittenNotice written={now} />}
      {now?.type === 'deleted' && (
        <Undoable revision={now.result.revision} onUndone={reading.again}>
          <WrittenNotice written={now} />
        </Undoable>
      )}
      {now?.type !== 'editing' && <UnsavedDrafts onResume={open} onSaved={close} />}
      <div class="row buttons">
        {mayWrite && (
          <button type="button" class="primary" onClick={() => open(editOf(name, read))}>
            {item === undefined ? text.create : text.edit}
          </button>
        )}
        {mayWrite && item !== undefined && (
          <button type="button" onClick={() => (state.value = { type: 'deleting', item })}>
            {text.remove}
          </button>
        )}
        <button type="button" aria-pressed={watch.isOn} onClick={watch.toggle}>
          {text.watch}
        </button>
        <span class="dim" role="status">
          {watch.isOn &&
            (isCutOff.value || lostAtMs.value !== undefined ? text.paused : text.watching)}
        </span>
      </div>
      {watch.failure !== undefined && <Failure error={watch.failure} />}
      <ReadingState of={reading} />
      {read !== undefined && item === undefined && <p class="empty">{text.absent}</p>}
      {read !== undefined && item !== undefined && (
        <section class="keys-item" aria-label={text.value}>
          <ValueView name={name} item={item} />
          <KeyFacts item={item} readAtMs={read.readAtMs} onExpiry={reading.again} />
        </section>
      )}
      {read !== undefined && (
        <KeyHistory
          name={name}
          revision={read.revision}
          present={item}
          onRestore={
            mayWrite
              ? (earlier, readAtMs) => open(editOf(name, read, { item: earlier, readAtMs }))
              : undefined
          }
        />
      )}
      <Requests name={name} />
      {now?.type === 'editing' && <KeyEditor edit={now.edit} onClose={close} />}
      {now?.type === 'deleting' && <DeleteDialog name={name} item={now.item} onClose={close} />}
    </>
  );
}

function Requests({ name }: { readonly name: Key }): JSX.Element {
  const text = TEXT.value;
  return (
    <>
      <h2>{text.curl}</h2>
      <ShownRequest label={text.readIt} request={KV.value(name)} />
      <ShownRequest
        label={text.watchIt}
        flags="--no-buffer"
        request={watchRequest({ key: name })}
      />
    </>
  );
}
