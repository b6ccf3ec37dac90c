/** The note that says why a write was made. */
import { MAX_NOTE_BYTES } from '../../kv/authorship.ts';
import type { Parameter } from '../route-spec.ts';
import { isUtf8Bytes } from './key-encoding.ts';

export const NOTE = {
  type: 'bytes',
  description: `Why this write is made, in 1 to ${MAX_NOTE_BYTES} bytes of text. It goes to the history or the audit log.`,
} as const satisfies Parameter;

/** What is wrong with a note, given in UTF-8 as a byte string. */
export function noteProblem(bytes: string): string | undefined {
  if (bytes === '') return 'is empty: give it a text, or leave it out';
  if (!isUtf8Bytes(bytes)) return 'must be UTF-8';
  if (bytes.length <= MAX_NOTE_BYTES) return undefined;
  return `has ${bytes.length} bytes, but at most ${MAX_NOTE_BYTES} are allowed: shorten it`;
}
