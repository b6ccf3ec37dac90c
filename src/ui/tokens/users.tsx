/** Lists etcd's users, if there are any, and edits their rate limits. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { AUTH, type EtcdUser } from '../../client/routes/auth.ts';
import { Dialog } from '../app/dialog.tsx';
import { texts } from '../app/language.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { client, send } from '../kit/connection.ts';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import {
  changedRates,
  parseRates,
  RateCells,
  RateFields,
  RateHeads,
  typedRates,
} from './rates.tsx';

const TEXT = texts(
  {
    title: 'Users of etcd',
    about: 'Their rates apply on both ports. To change users and their roles, use etcdctl.',
    name: 'Name',
    actions: 'Actions',
    edit: 'Edit',
    dialog: (name: string) => `Change the rates of ${name}`,
    save: 'Save the rates',
  },
  {
    title: 'etcd 用户',
    about: '速率上限对两个端口均有效。如需修改用户及其角色，请使用 etcdctl。',
    name: '名称',
    actions: '操作',
    edit: '编辑',
    dialog: (name: string) => `修改 ${name} 的速率上限`,
    save: '保存上限',
  },
);

export function Users({ mayChange }: { readonly mayChange: boolean }): JSX.Element {
  const text = TEXT.value;
  const reading = useReading('users', (signal) => client.auth.userList({ signal }));
  const open = useSignal<EtcdUser | undefined>(undefined);
  const { users = [] } = reading.value ?? {};
  const close = (): void => {
    open.value = undefined;
    reading.again();
  };
  if (users.length === 0) return <ReadingState of={reading} />;
  return (
    <>
      <h2>{text.title}</h2>
      <p>{text.about}</p>
      <ReadingState of={reading} />
      <table class="stacks">
        <thead>
          <tr>
            <th scope="col">{text.name}</th>
            <RateHeads />
            {mayChange && (
              <th scope="col" class="number">
                {text.actions}
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {users.map((user, at) => (
            <tr key={user.name}>
              <th scope="row" id={`user-${at}`}>
                {user.name}
              </th>
              <RateCells rates={user} />
              {mayChange && (
                <td>
                  <div class="row row-actions">
                    <button
                      type="button"
                      class="small"
                      aria-describedby={`user-${at}`}
                      onClick={() => (open.value = user)}
                    >
                      {text.edit}
                    </button>
                  </div>
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {open.value !== undefined && <RatesDialog user={open.value} onClose={close} />}
    </>
  );
}

interface RatesDialogProps {
  readonly user: EtcdUser;
  readonly onClose: () => void;
}

function RatesDialog({ onClose, user }: RatesDialogProps): JSX.Element {
  const action = useAction();
  const typed = useSignal(typedRates(user));
  const rates = parseRates(typed.value);
  const changed = changedRates(user, rates ?? user);
  return (
    <Dialog title={TEXT.value.dialog(user.name)} onClose={onClose}>
      <ChangeForm
        request={
          Object.keys(changed).length > 0 ? AUTH.userSetRates(user.name, changed) : undefined
        }
        isUnchanged={rates !== undefined && Object.keys(changed).length === 0}
        action={action}
        button={TEXT.value.save}
        onSubmit={(call) => send(call).then(onClose)}
        onCancel={onClose}
      >
        <RateFields typed={typed} />
      </ChangeForm>
    </Dialog>
  );
}
