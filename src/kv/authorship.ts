/** Who made a revision, and why. It is part of the history, but not of the state or its hash. */
import type { ByteReader, ByteSink } from './bytes.ts';

export const MAX_NOTE_BYTES = 1024;
export const MAX_SUBJECT_BYTES = 1024;

/** What a command says of itself beyond its sender. Both texts are UTF-8, as byte strings. */
export interface Remarks {
  /** The subject of the JWT with which the sender signed in. */
  readonly subject?: string | undefined;
  readonly note?: string | undefined;
}

export interface Authorship extends Remarks {
  readonly isExpiry: boolean;
  /** The sender's name. Absent for an expiry, and while access control is off. */
  readonly name?: string | undefined;
}

/** An authorship as it is read. The admin token has no record, and so neither field. */
export interface KnownAuthorship extends Authorship {
  /** The revision that created the token or user. A later one of the same name has another. */
  readonly createdRevision?: number | undefined;
  readonly isRemoved?: boolean;
}

/** Who has asked for a lock. Its note names the process. Unlike an authorship, it is in the state. */
export type Claim = Omit<KnownAuthorship, 'isExpiry' | 'isRemoved'>;

const EXPIRY: Authorship = { isExpiry: true };

interface Command {
  readonly operation: { readonly type: string };
  readonly by?: { readonly name: string; readonly subject?: string } | undefined;
  readonly note?: string | undefined;
}

export function authorshipOf({ by, note, operation }: Command): Authorship | undefined {
  if (operation.type === 'expire') return EXPIRY;
  if (by === undefined && note === undefined) return undefined;
  return { isExpiry: false, name: by?.name, subject: by?.subject, note };
}

export function claimOf(command: Command, createdRevision: number | undefined): Claim | undefined {
  const { by, note, operation } = command;
  if (operation.type !== 'lockAcquire' || (by ?? note) === undefined) return undefined;
  return { name: by?.name, createdRevision, subject: by?.subject, note };
}

/** Writes both texts, an absent one as the empty string. */
export function writeRemarks(sink: ByteSink, subject = '', note = ''): void {
  const isEmpty = subject === '' && note === '';
  if (isEmpty || subject.length > MAX_SUBJECT_BYTES || note.length > MAX_NOTE_BYTES)
    throw new Error(`bad size of a subject or note: ${subject.length}, ${note.length}`);
  sink.writeString(subject);
  sink.writeString(note);
}

export function readRemarks(reader: ByteReader, hasSender: boolean): Remarks {
  const subject = reader.readString(MAX_SUBJECT_BYTES) || undefined;
  const note = reader.readString(MAX_NOTE_BYTES) || undefined;
  if (subject === undefined && note === undefined) reader.refuse('remarks are empty');
  if (subject !== undefined && !hasSender) reader.refuse('subject without a sender');
  return { subject, note };
}
