/** Reads standard input and user-supplied text files. */
import { readFileSync } from 'node:fs';
import { fileText, readFileText } from '../config/text-encoding.ts';
import { messageOf } from '../runtime/errors.ts';
import { UsageError } from '../process/exit-status.ts';

export async function readInput(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of process.stdin) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

/** Reads a text file, or standard input if `file` is `-`. */
export async function readTextFile(file: string): Promise<string> {
  if (file !== '-' && file !== '/dev/stdin') {
    try {
      return decodeText(readFileSync(file));
    } catch (error) {
      throw new UsageError(messageOf(error));
    }
  }
  return decodeText(await readInput());
}

export function decodeText(bytes: Uint8Array): string {
  try {
    return fileText('the text', bytes);
  } catch (error) {
    throw new UsageError(messageOf(error));
  }
}

/** Reads the file named by an option. Errors mention the option. */
export function readNamed(option: string, file: string): string {
  try {
    return readFileText(file);
  } catch (error) {
    throw new UsageError(`${option}: ${messageOf(error)}`);
  }
}
