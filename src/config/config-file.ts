/** Reads the text of a configuration file. */
import { readFileSync, statSync } from 'node:fs';
import { fileText } from './text-encoding.ts';
import { messageOf } from '../runtime/errors.ts';

type FileText =
  | { readonly type: 'text'; readonly text: string }
  | { readonly type: 'wrong'; readonly why: string };

const MAX_CONFIG_FILE_BYTES = 1_048_576;

/**
 * Returns an error message if the file is a pipe and so cannot be reloaded. Reading a pipe would
 * block the whole process until something writes to it.
 */
export function rereadProblem(file: string): string | undefined {
  try {
    if (!statSync(file).isFIFO()) return undefined;
    return 'is a pipe, which is read only at startup: use a regular file, or restart the replica';
  } catch {
    // Ignore the error here: it is reported when the file is read.
    return undefined;
  }
}

export function readConfigText(file: string): FileText {
  try {
    const bytes = readFileSync(file);
    if (bytes.length <= MAX_CONFIG_FILE_BYTES) return { type: 'text', text: fileText('it', bytes) };
    return wrong(`is larger than ${MAX_CONFIG_FILE_BYTES} bytes: is this a configuration file?`);
  } catch (error) {
    return wrong(messageOf(error));
  }
}

function wrong(why: string): FileText {
  return { type: 'wrong', why };
}
