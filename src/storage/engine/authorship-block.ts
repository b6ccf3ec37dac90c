/**
 * Binary encoding of a revision's author and note, in a record's header and in a snapshot:
 *
 *   size (2)  is an expiry (1)  size of the name (2)  size of the subject (2)  name  subject  note
 */
import type { Authorship } from '../../kv/authorship.ts';
import { writeByteString } from '../database/bytes.ts';

const EXPIRY_AT = 2;
const NAME_BYTES_AT = 3;
const SUBJECT_BYTES_AT = 5;
const TEXTS_AT = 7;

export function blockLength({ name = '', note = '', subject = '' }: Authorship): number {
  return TEXTS_AT + name.length + subject.length + note.length;
}

/** Returns the index just past the block. */
export function writeBlock(bytes: Buffer, at: number, authorship: Authorship): number {
  const { isExpiry, name = '', note = '', subject = '' } = authorship;
  bytes.writeUInt16LE(blockLength(authorship), at);
  bytes[at + EXPIRY_AT] = Number(isExpiry);
  bytes.writeUInt16LE(name.length, at + NAME_BYTES_AT);
  bytes.writeUInt16LE(subject.length, at + SUBJECT_BYTES_AT);
  const subjectAt = writeByteString(bytes, name, at + TEXTS_AT);
  return writeByteString(bytes, note, writeByteString(bytes, subject, subjectAt));
}

/** The size of the block at `at`. Never throws, since the bytes may not be verified yet. */
export function blockLengthAt(bytes: Buffer, at: number): number {
  return (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
}

/** The caller must have verified the checksum that covers the block. */
export function readBlock(bytes: Buffer, at: number): Authorship {
  const subjectAt = at + TEXTS_AT + bytes.readUInt16LE(at + NAME_BYTES_AT);
  const noteAt = subjectAt + bytes.readUInt16LE(at + SUBJECT_BYTES_AT);
  const text = (start: number, end: number): string | undefined =>
    start === end ? undefined : bytes.toString('latin1', start, end);
  return {
    isExpiry: bytes[at + EXPIRY_AT] === 1,
    name: text(at + TEXTS_AT, subjectAt),
    subject: text(subjectAt, noteAt),
    note: text(noteAt, at + blockLengthAt(bytes, at)),
  };
}
