/** Reads standard input and user-supplied text files. */
import { readFileSync } from 'node:fs';
import { TextDecoder } from 'node:util';
import { messageOf } from '../config/unknown-values.ts';
import { UsageError } from '../process/exit-status.ts';

export async function readInput(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of process.stdin) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

/** Reads a text file, or standard input if `file` is `-` or omitted. */
export async function readTextFile(file: string | undefined): Promise<string> {
  if (file !== undefined && file !== '-' && file !== '/dev/stdin') {
    try {
      return decodeText(readFileSync(file));
    } catch (error) {
      throw new UsageError(messageOf(error));
    }
  }
  if (file === undefined && process.stdin.isTTY) {
    throw new UsageError('a file is missing: give a FILE, or - for standard input');
  }
  return decodeText(await readInput());
}

export function decodeText(bytes: Uint8Array): string {
  try {
    return decoderFor(bytes).decode(bytes);
  } catch {
    throw new UsageError('the text is not UTF-8: save it as UTF-8');
  }
}

/**
 * Detects the encoding from the first two bytes: Windows editors and shells add a byte order mark,
 * and some write UTF-16.
 */
export function decoderFor([first, second]: Uint8Array): TextDecoder {
  const isLittle = (first === 0xff && second === 0xfe) || second === 0;
  const isBig = (first === 0xfe && second === 0xff) || first === 0;
  return new TextDecoder(isLittle ? 'utf-16le' : isBig ? 'utf-16be' : 'utf-8', { fatal: true });
}

/** Reads the file named by an option. Errors mention the option. */
export function readNamed(option: string, file: string): string {
  try {
    const bytes = readFileSync(file);
    // The comments in a PEM file may be in any encoding.
    return new TextDecoder(decoderFor(bytes).encoding).decode(bytes);
  } catch (error) {
    throw new UsageError(`${option}: ${messageOf(error)}`);
  }
}
