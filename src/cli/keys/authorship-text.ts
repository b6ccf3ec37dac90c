/** Formats authors and notes. They are escaped in a pipe too, which often ends in the log of a job. */
import type { Author, LockClaim } from '../../client/authorship.ts';
import { printable } from '../../process/terminal-text.ts';
import { UsageError } from '../../process/exit-status.ts';

const SHOWN_CHARACTERS = 80;

export function authorText({ createdRevision, name, removed, subject, type }: Author): string {
  const who = removed ? ['removed', type, name, `of revision ${createdRevision}`] : [type, name];
  const words = [...who, subject === undefined ? undefined : `(${subject})`];
  return printable(words.filter((word) => word !== undefined).join(' '));
}

/** Who holds a lock, such as `token ci, web-1 pid 4711`. Empty if that is not known. */
export function claimText({ author, process: named }: LockClaim): string {
  return [author && authorText(author), named && printable(named)].filter(Boolean).join(', ');
}

/** A long note is cut on a terminal, where it would wrap and could pass for further lines. */
export function noteText(note: string, isTerminal: boolean): string {
  const characters = Array.from(printable(note));
  const isCut = isTerminal && characters.length > SHOWN_CHARACTERS;
  return isCut ? `${characters.slice(0, SHOWN_CHARACTERS).join('')}...` : characters.join('');
}

export function refuseLongNote(note: string | undefined, maxBytes: number): void {
  const bytes = Buffer.byteLength(note ?? '');
  if (bytes > maxBytes)
    throw new UsageError(`--note has ${bytes} bytes; at most ${maxBytes} are allowed`);
}
