/** Lists etcd's users, if there are any, and edits their rate limits. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { AUTH, type ListedUser } from '../../client/routes/auth.ts';
import { Dialog } from '../app/dialog.tsx';
import { texts } from '../app/language.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { AuditNoteField, Conflict, useCheckedChange } from '../kit/checked-change.tsx';
import { client } from '../kit/connection.ts';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import {
  changedRates,
  parseRates,
  RateCells,
  rateFacts,
  RateFields,
  RateHeads,
  rebasedRates,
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
    changed: 'Somebody has changed this user in the meantime. Now it has:',
    gone: 'Somebody has deleted this user in the meantime.',
  },
  {
    title: 'etcd 用户',
    about: '速率上限对两个端口均有效。如需修改用户及其角色，请使用 etcdctl。',
    name: '名称',
    actions: '操作',
    edit: '编辑',
    dialog: (name: string) => `修改 ${name} 的速率上限`,
    save: '保存上限',
    changed: '该用户刚被其他人修改，当前设置如下：',
    gone: '该用户刚被其他人删除。',
  },
);

const EVERY_MS = 2_000;

interface UsersProps {
  /** False while the list of tokens has failed, so that one outage is reported once. */
  readonly isShown: boolean;
  readonly mayChange: boolean;
}

export function Users({ isShown, mayChange }: UsersProps): JSX.Element {
  const reading = useReading('users', (signal) => client.auth.userList({ signal }), EVERY_MS);
  const open = useSignal<ListedUser>();
  const { users = [] } = reading.value ?? {};
  const close = (): void => {
    open.value = undefined;
    reading.again();
  };
  const edit = mayChange ? (user: ListedUser) => void (open.value = user) : undefined;
  return (
    <>
      {isShown && <ReadingState of={reading} />}
      {isShown && users.length > 0 && <UserTable users={users} onEdit={edit} />}
      {open.value !== undefined && <RatesDialog user={open.value} onClose={close} />}
    </>
  );
}

interface UserTableProps {
  readonly users: readonly ListedUser[];
  /** `undefined` if changes are not allowed. */
  readonly onEdit: ((user: ListedUser) => void) | undefined;
}

function UserTable({ onEdit, users }: UserTableProps): JSX.Element {
  const text = TEXT.value;
  return (
    <>
      <h2>{text.title}</h2>
      <p>{text.about}</p>
      <table class="stacks">
        <thead>
          <tr>
            <th scope="col">{text.name}</th>
            <RateHeads />
            {onEdit !== undefined && (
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
              {onEdit !== undefined && (
                <td>
                  <div class="row row-actions">
                    <button
                      type="button"
                      class="small"
                      aria-describedby={`user-${at}`}
                      onClick={() => onEdit(user)}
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
    </>
  );
}

interface RatesDialogProps {
  readonly user: ListedUser;
  readonly onClose: () => void;
}

function RatesDialog({ onClose, user }: RatesDialogProps): JSX.Element {
  const { name } = user;
  const text = TEXT.value;
  const action = useAction();
  const typed = useSignal(typedRates(user));
  const checked = useCheckedChange({
    name,
    listed: user,
    read: async () => (await client.auth.userList()).users.find((one) => one.name === name),
    onChanged: (now, before = user) => (typed.value = rebasedRates(before, typed.value, now)),
  });
  const { note, options, seen } = checked;
  const rates = parseRates(typed.value);
  const changed = seen && rates && changedRates(seen, rates);
  const isUnchanged = changed !== undefined && Object.keys(changed).length === 0;
  return (
    <Dialog title={text.dialog(name)} onClose={onClose}>
      <ChangeForm
        request={changed && !isUnchanged ? AUTH.userSetRates(name, changed, options) : undefined}
        isUnchanged={isUnchanged}
        action={action}
        button={seen && text.save}
        onSubmit={async (call) => (await checked.send(call)) && onClose()}
        onCancel={onClose}
      >
        <RateFields typed={typed} />
        <AuditNoteField note={note} />
        <Conflict
          of={checked}
          what={seen ? text.changed : text.gone}
          facts={seen && rateFacts(seen)}
        />
      </ChangeForm>
    </Dialog>
  );
}
