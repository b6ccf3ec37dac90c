/** The note that a write can leave in the history. */
import { MAX_NOTE_BYTES } from '../../kv/authorship.ts';
import type { Parameter } from '../route-spec.ts';

export const NOTE = {
  type: 'bytes',
  description: `Text of 1 to ${MAX_NOTE_BYTES} bytes that the history keeps with the revision, such as a commit id.`,
} as const satisfies Parameter;

/** What is wrong with a note, given in UTF-8 as a byte string. */
export function noteProblem(bytes: string): string | undefined {
  if (bytes === '') return 'is empty: give it a text, or leave it out';
  if (bytes.length <= MAX_NOTE_BYTES) return undefined;
  return `has ${bytes.length} bytes, but at most ${MAX_NOTE_BYTES} are allowed: shorten it`;
}
