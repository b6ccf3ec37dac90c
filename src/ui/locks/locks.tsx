/**
 * `#/locks` lists the locks and leases. `?lock=NAME` also opens a lock, and `?etcd=NAME` one of the
 * etcd port. `?lease=ID` shows only one lease.
 */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { apiDuration } from '../app/amounts.ts';
import { Dialog } from '../app/dialog.tsx';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import { route } from '../app/route.ts';
import { may } from '../kit/access.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { AuditNoteField } from '../kit/checked-change.tsx';
import { send } from '../kit/connection.ts';
import { NoteField, noteOf } from '../kit/note-field.tsx';
import type { Right } from '../kit/rules.ts';
import { Screen } from '../kit/screen.tsx';
import { TtlField } from '../kit/ttl-field.tsx';
import { EtcdLock } from './etcd-lock.tsx';
import { type ChangeResult, type LeaseChange, requestOf, wordsOf } from './lease-change.ts';
import { LeaseList } from './lease-list.tsx';
import { LockSearch } from './lock-search.tsx';

const TEXT = texts(
  { title: 'Locks and leases', note: 'Say why. The history of the deleted keys keeps it.' },
  { title: '锁与租约', note: '写明原因。备注会记入被删除的键的历史。' },
);

const READ_LOCKS: Right = { allow: 'read', part: 'locks' };
const READ_LEASES: Right = { allow: 'read', part: 'ownLeases' };

interface Done {
  readonly change: LeaseChange;
  readonly result: ChangeResult;
}

export function Locks(): JSX.Element {
  const { query } = route.value;
  const etcdLock = query.get('etcd');
  const lease = may(READ_LEASES) ? (query.get('lease') ?? '') : '';
  const open = useSignal<LeaseChange | undefined>(undefined);
  const done = useSignal<Done | undefined>(undefined);
  const ask = (change?: LeaseChange): void => {
    open.value = change;
  };
  const finish = (finished: Done): void => {
    if (open.value === finished.change) ask();
    done.value = finished;
  };
  return (
    <Screen title={TEXT.value.title} needs={[READ_LOCKS, READ_LEASES]}>
      {/* Changing the `key` prop remounts this section, which refetches its data. */}
      <div key={done.value}>
        {done.value !== undefined && (
          <Outcome>{wordsOf(done.value.change).done(done.value.result)}</Outcome>
        )}
        {may(READ_LOCKS) && lease === '' && etcdLock === null && (
          <LockSearch name={query.get('lock') ?? ''} onChange={ask} />
        )}
        {etcdLock !== null && <EtcdLock key={etcdLock} name={etcdLock} />}
        {may(READ_LEASES) && <LeaseList id={lease} onChange={ask} />}
      </div>
      {open.value !== undefined && (
        <LeaseDialog change={open.value} onDone={finish} onClose={() => ask()} />
      )}
    </Screen>
  );
}

interface LeaseDialogProps {
  readonly change: LeaseChange;
  readonly onDone: (done: Done) => void;
  readonly onClose: () => void;
}

function LeaseDialog({ change, onClose, onDone }: LeaseDialogProps): JSX.Element {
  const { effect, title } = wordsOf(change);
  const { type } = change;
  const action = useAction();
  const ttl = useSignal('60s');
  const note = useSignal('');
  const isEnding = type === 'end' || type === 'release';
  const duration = apiDuration(ttl.value);
  return (
    <Dialog title={title} onClose={onClose}>
      <ChangeForm
        request={
          duration === undefined ? undefined : requestOf(change, duration, noteOf(note.value))
        }
        action={action}
        button={title}
        isDangerous={isEnding}
        onSubmit={async (request) => onDone({ change, result: await send(request) })}
        onCancel={onClose}
      >
        {(type === 'grant' || type === 'acquire') && <TtlField ttl={ttl} isRequired isFirst />}
        <p>{effect}</p>
        {(type === 'grant' || type === 'renew') && <AuditNoteField note={note} />}
        {type === 'acquire' && <AuditNoteField note={note} isOnlyAudited />}
        {isEnding && <NoteField note={note} hint={TEXT.value.note} />}
      </ChangeForm>
    </Dialog>
  );
}
