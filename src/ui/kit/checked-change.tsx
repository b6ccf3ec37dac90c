/**
 * Changes a token, a user or a quota only if it is as the dialog shows it. If somebody else has
 * changed it, the dialog shows what is there now, and the user decides again.
 */
import { type Signal, useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { SynodError } from '../../client/errors.ts';
import type { AbsentOptions, Tagged } from '../../client/routes/admin-change.ts';
import type { Call } from '../../client/routes/call.ts';
import { texts } from '../app/language.ts';
import { send } from './connection.ts';
import { NoteField, noteOf } from './note-field.tsx';

const TEXT = texts(
  {
    undone: 'Your change was not made.',
    again: 'What you have entered is kept. Check it, and confirm again.',
    label: (label: string) => `${label}: `,
    note: 'Say why. The note goes to the audit log and the Log view.',
    auditedNote: 'Say why. The note goes to the audit log.',
  },
  {
    undone: '你的操作未执行。',
    again: '你填写的内容已保留，请核对后再次确认。',
    label: (label) => `${label}：`,
    note: '写明原因，备注会记入审计日志，并显示在日志页面。',
    auditedNote: '写明原因，备注会记入审计日志。',
  },
);

interface Subject<Thing> {
  /** Identifies the thing. A conflict is forgotten when the user types another name. */
  readonly name: string;
  /** What the dialog was opened on, or `undefined` for a new thing. */
  readonly listed: Thing | undefined;
  readonly read: () => Promise<Thing | undefined>;
  /** Moves the fields that the user has not touched to their present values. */
  readonly onChanged: (now: Thing, before: Thing | undefined) => void;
}

export interface CheckedChange<Thing> {
  /** What the user was shown last, or `undefined` if there is no such thing. */
  readonly seen: Thing | undefined;
  /** How often the change has been refused because of somebody else's. */
  readonly conflicts: number;
  readonly note: Signal<string>;
  /** The condition and the note, for the call. */
  readonly options: AbsentOptions;
  /** Resolves to `undefined` after a conflict. */
  readonly send: <Result>(call: Call<Result>) => Promise<Result | undefined>;
}

export function useCheckedChange<Thing extends Tagged>(
  subject: Subject<Thing>,
): CheckedChange<Thing> {
  const { listed, name, read } = subject;
  const note = useSignal('');
  const found = useSignal<{ name: string; now: Thing | undefined; conflicts: number }>();
  const { conflicts, now: seen } =
    found.value?.name === name ? found.value : { conflicts: 0, now: listed };

  async function sendChecked<Result>(call: Call<Result>): Promise<Result | undefined> {
    try {
      return await send(call);
    } catch (error) {
      if (!(error instanceof SynodError) || error.code !== 'condition_failed') throw error;
      const now = await read();
      if (now !== undefined) subject.onChanged(now, seen);
      found.value = { name, now, conflicts: conflicts + 1 };
      return undefined;
    }
  }

  const condition = seen === undefined ? { ifAbsent: true } : { ifMatch: seen.etag };
  const options = { ...condition, note: noteOf(note.value) };
  return { seen, conflicts, note, options, send: sendChecked };
}

interface AuditNoteProps {
  readonly note: Signal<string>;
  /** The replicated log has no place for this change's note. */
  readonly isOnlyAudited?: boolean;
}

export function AuditNoteField({ isOnlyAudited = false, note }: AuditNoteProps): JSX.Element {
  return <NoteField note={note} hint={TEXT.value[isOnlyAudited ? 'auditedNote' : 'note']} />;
}

interface ConflictProps {
  readonly of: Pick<CheckedChange<unknown>, 'conflicts'>;
  /** Says in a sentence what has happened. */
  readonly what: string;
  /** The labels and values of what is there now. */
  readonly facts: readonly (readonly [string, ComponentChildren])[] | undefined;
  /** What is there now, and needs a list of its own. */
  readonly children?: ComponentChildren;
}

/** Takes the focus, so that it is in view, and another Enter confirms nothing unread. */
export function Conflict(props: ConflictProps): JSX.Element | null {
  const { children, facts, what } = props;
  const { conflicts } = props.of;
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => element.current?.focus(), [conflicts]);
  if (conflicts === 0) return null;
  return (
    <div ref={element} class="notice warn" role="alert" tabIndex={-1}>
      <p>
        <strong>{TEXT.value.undone}</strong> {what}
      </p>
      {facts !== undefined && (
        <>
          {children}
          <ul>
            {facts.map(([label, value]) => (
              <li key={label}>
                {TEXT.value.label(label)}
                {value}
              </li>
            ))}
          </ul>
          <p>{TEXT.value.again}</p>
        </>
      )}
    </div>
  );
}
