/** A dialog that sends a traced test write, and then opens the page for its log slot. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { ConditionFailed } from '../../client/errors.ts';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { rights } from '../kit/access.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { send } from '../kit/connection.ts';
import { UiError } from '../kit/explain.ts';
import { type KeyWrite, putRequest } from '../keys/key-writes.ts';
import { linkToTrace } from './trace-link.ts';
import { Dialog } from '../app/dialog.tsx';

const TEXT = texts(
  {
    title: 'Follow a write',
    about:
      'This writes a key that deletes itself after a minute, and shows how the replicas agreed on it.',
    key: 'Key',
    write: 'Write it',
    taken: 'There is such a key already, and it was left as it is. Enter another one.',
    untraced:
      'The key was written, but too many writes are being measured at the moment. Try again.',
  },
  {
    title: '跟踪一次写入',
    about: '写入一个临时键（1 分钟后自动删除），并展示各副本达成共识的过程。',
    key: '键',
    write: '写入',
    taken: '该键已存在，未做任何更改。请换一个键名。',
    untraced: '写入成功，但同时跟踪的写入过多，未能记录耗时。请重试。',
  },
);

const BASE = 36;

export function TryWrite(): JSX.Element {
  const isOpen = useSignal(false);
  return (
    <div class="row buttons">
      <button type="button" class="primary" onClick={() => (isOpen.value = true)}>
        {TEXT.value.title}
      </button>
      {isOpen.value && <WriteDialog onClose={() => (isOpen.value = false)} />}
    </div>
  );
}

function WriteDialog({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const text = TEXT.value;
  const key = useSignal(`${writablePrefix()}try/${Date.now().toString(BASE)}`);
  const action = useAction();
  const put = { key: key.value, contentType: 'text/plain', ttl: '60s' };
  return (
    <Dialog title={text.title} onClose={onClose}>
      <ChangeForm
        request={key.value === '' ? undefined : putRequest(put, 'hello')}
        action={action}
        button={text.write}
        onSubmit={write}
        onCancel={onClose}
      >
        <p>{text.about}</p>
        <Field
          label={text.key}
          value={key.value}
          onInput={(value) => (key.value = value)}
          isRequired
          isFirst
        />
      </ChangeForm>
    </Dialog>
  );
}

function writablePrefix(): string {
  const rules = rights.value?.rules.filter(
    ({ allow, part }) => allow === 'write' && part === 'keys',
  );
  return rules?.find(({ isBinary, range }) => !isBinary && range === undefined)?.prefix ?? '';
}

async function write(request: KeyWrite): Promise<void> {
  const { trace } = await send(request).catch((error: unknown) => {
    throw error instanceof ConditionFailed ? new UiError(TEXT.value.taken) : error;
  });
  if (!trace) throw new UiError(TEXT.value.untraced);
  location.hash = linkToTrace(trace);
}
