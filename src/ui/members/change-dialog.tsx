/** The dialog for a cluster change: a dry run previews the effect, and the user then confirms. */
import { type Signal, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import type { ChangeReport, ClusterStatus } from '../../client/routes/cluster.ts';
import { Dialog } from '../app/dialog.tsx';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { AuditNoteField } from '../kit/checked-change.tsx';
import { send } from '../kit/connection.ts';
import { noteOf } from '../kit/note-field.tsx';
import { DryRunReport } from './change-report.tsx';
import { CHANGE_TEXT } from './change-texts.ts';
import {
  type Change,
  type ChangeCall,
  type Entered,
  type FieldName,
  FIELDS,
  numberIn,
  requestOf,
  suggestionFor,
} from './member-change.ts';

const TEXT = texts(
  {
    check: 'Check the change',
    id: 'Id of the new replica',
    peerUrl: 'Address for peers',
    clientUrl: 'Address for clients',
    phase1: 'Votes for an election (phase 1)',
    phase2: 'Votes for a write (phase 2)',
    lengthMs: 'Length of the lease, in milliseconds',
    priority: 'Priority',
    isVoter: 'Let it vote once it has caught up',
    example: (url: string) => `For example ${url}`,
    whole: 'Enter a whole number above 0. A comma only groups thousands.',
    wholeOrZero: 'Enter a whole number, 0 or above. A comma only groups thousands.',
    outdated: {
      members: 'The members have changed since the check. Check the change again.',
      answering: 'A replica has failed or come back since the check. Check the change again.',
    },
    own: 'This replica serves this web UI. Afterwards, open the web UI at another one.',
  },
  {
    check: '预检变更',
    id: '新副本的 ID',
    peerUrl: '副本间通信地址',
    clientUrl: '客户端访问地址',
    phase1: '选举所需票数（第一阶段）',
    phase2: '写入所需票数（第二阶段）',
    lengthMs: '租约时长（毫秒）',
    priority: '优先级',
    isVoter: '数据同步完成后参与投票',
    example: (url: string) => `例如 ${url}`,
    whole: '请输入正整数。逗号只能用作千位分隔符。',
    wholeOrZero: '请输入非负整数。逗号只能用作千位分隔符。',
    outdated: {
      members: '预检之后集群成员发生了变化，请重新预检。',
      answering: '预检之后有副本发生故障或恢复，请重新预检。',
    },
    own: '当前页面连接的正是该副本。操作完成后，请改用其他副本的 Web UI。',
  },
);

const EXAMPLES = { peerUrl: 'http://10.0.0.4:7601', clientUrl: 'http://10.0.0.4:7600' };

interface Checked {
  readonly of: Entered;
  /** The epoch whose members were checked. */
  readonly epoch: number;
  /** Who answered, as this replica saw it. The report has the leader's view, which may differ. */
  readonly answering: string;
  readonly report: ChangeReport;
}

interface ChangeDialogProps {
  readonly change: Change;
  readonly status: ClusterStatus;
  readonly onDone: () => void;
  readonly onClose: () => void;
}

export function ChangeDialog({ change, onClose, onDone, status }: ChangeDialogProps): JSX.Element {
  const { replica, type } = change;
  const { effect, title } = CHANGE_TEXT.value[type](replica);
  const action = useAction();
  const entered = useSignal(suggestionFor(change, status));
  const note = useSignal('');
  const checked = useSignal<Checked | undefined>(undefined);
  // A dry run is valid only for the exact input and the members that it checked.
  const last = checked.value?.of === entered.value ? checked.value : undefined;
  const changed = last === undefined || action.isBusy ? undefined : changedSince(last, status);
  const report = changed === undefined ? last?.report : undefined;
  const request = requestOf(change, entered.value, { dryRun: false, note: noteOf(note.value) });
  const dryRun = requestOf(change, entered.value, { dryRun: true });

  async function check(sent: ChangeCall): Promise<void> {
    const of = entered.peek();
    checked.value = undefined;
    const result = await send(sent);
    if (!('after' in result)) return;
    // The report names the epoch after the change, which a transfer of leadership does not end.
    const epoch = Math.max(status.epoch, result.epoch - ('to' in result ? 0 : 1));
    checked.value = { of, epoch, answering: answeringIn(status), report: result };
  }

  async function confirm(sent: ChangeCall): Promise<void> {
    await send(sent);
    onDone();
  }

  useLayoutEffect(() => {
    // Start the dry run automatically only if the form has no fields, because a dry run makes the
    // leader contact the URL in the form.
    if (FIELDS[type].length === 0) action.run(() => check(dryRun));
  }, []);

  const isLeaving = type === 'remove' || type === 'replace';
  const step =
    report === undefined
      ? { request: dryRun, button: TEXT.value.check, onSubmit: check }
      : { request, button: title, onSubmit: confirm, isDangerous: isLeaving || type === 'level' };
  return (
    <Dialog title={title} onClose={onClose}>
      <ChangeForm {...step} action={action} onCancel={onClose}>
        <p>{effect}</p>
        {isLeaving && replica === status.replica && <p class="notice warn">{TEXT.value.own}</p>}
        <Fields change={change} entered={entered} />
        <AuditNoteField note={note} isOnlyAudited />
        <div aria-live="polite">
          {report !== undefined && <DryRunReport report={report} />}
          {changed !== undefined && <p class="notice warn">{TEXT.value.outdated[changed]}</p>}
        </div>
      </ChangeForm>
    </Dialog>
  );
}

function changedSince(last: Checked, status: ClusterStatus): 'members' | 'answering' | undefined {
  if (status.epoch > last.epoch) return 'members';
  return answeringIn(status) === last.answering ? undefined : 'answering';
}

/** As in a dry run, a replica that may have lost votes does not count. */
function answeringIn({ members }: ClusterStatus): string {
  return members
    .filter(({ reachable, role }) => reachable && role !== 'suspect')
    .map(({ id }) => id)
    .join();
}

function numberProblem(entered: Entered, name: FieldName): string | undefined {
  if (entered[name] === '' || numberIn(entered, name) !== undefined) return undefined;
  return name === 'priority' ? TEXT.value.wholeOrZero : TEXT.value.whole;
}

interface FieldsProps {
  readonly change: Change;
  readonly entered: Signal<Entered>;
}

function Fields({ change: { type }, entered }: FieldsProps): JSX.Element {
  const text = TEXT.value;
  const now = entered.value;
  const enter = (next: Partial<Entered>): void => {
    entered.value = { ...entered.value, ...next };
  };
  return (
    <>
      {FIELDS[type].map((name, at) => (
        <Field
          key={name}
          label={text[name]}
          value={now[name]}
          onInput={(value) => enter({ [name]: name === 'lengthMs' ? value : value.trim() })}
          isRequired
          isFirst={at === 0}
          {...(name === 'peerUrl' || name === 'clientUrl'
            ? { hint: text.example(EXAMPLES[name]) }
            : { problem: numberProblem(now, name) })}
        />
      ))}
      {type === 'add' && (
        <p>
          <label>
            <input
              type="checkbox"
              checked={now.isVoter}
              onChange={() => enter({ isVoter: !now.isVoter })}
            />
            {text.isVoter}
          </label>
        </p>
      )}
    </>
  );
}
