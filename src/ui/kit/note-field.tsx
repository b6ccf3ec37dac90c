/** An optional input for the reason of a write, which the history keeps with the revision. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { MAX_NOTE_BYTES } from '../../client/authorship.ts';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';

const TEXT = texts(
  {
    label: 'Note (optional)',
    hint: 'Say why. Everyone who may read the history can see it.',
    problem: (bytes: number, limit: number) =>
      `This note has ${bytes} bytes. Shorten it to at most ${limit}.`,
  },
  {
    label: '备注（可选）',
    hint: '写明原因。有权查看历史的人都能看到。',
    problem: (bytes: number, limit: number) => `备注有 ${bytes} 字节，请缩短到 ${limit} 字节以内。`,
  },
);

interface NoteFieldProps {
  /** The typed text. `noteOf` converts it for a request. */
  readonly note: Signal<string>;
  /** Says where the note can be read, if that is not the history of keys. */
  readonly hint?: string;
  /** The part of the limit that text added by the web UI takes up. */
  readonly reservedBytes?: number;
}

/** The `note` of a request, or `undefined` if nothing was typed. */
export function noteOf(typed: string): string | undefined {
  return typed.trim() || undefined;
}

export function NoteField({ hint, note, reservedBytes = 0 }: NoteFieldProps): JSX.Element {
  const text = TEXT.value;
  const bytes = new TextEncoder().encode(noteOf(note.value)).length;
  const limit = MAX_NOTE_BYTES - reservedBytes;
  return (
    <Field
      label={text.label}
      hint={hint ?? text.hint}
      problem={bytes > limit ? text.problem(bytes, limit) : undefined}
      value={note.value}
      onInput={(value) => (note.value = value)}
    />
  );
}
