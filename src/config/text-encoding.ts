/** Turns users' files into text. A byte order mark gives the encoding, which is otherwise UTF-8. */
import { readFileSync } from 'node:fs';
import { TextDecoder } from 'node:util';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/** A decoder for the file that begins with `head`. It drops the mark. */
export function decoderFor(head: Uint8Array, fatal = true): TextDecoder {
  return new TextDecoder(getBOMEncoding(head) ?? 'utf-8', { fatal });
}

/** Decodes a file, or throws an error that begins with `name`. */
export function fileText(name: string, bytes: Uint8Array, { fatal = true } = {}): string {
  const decoder = decoderFor(bytes, fatal);
  let text: string;
  try {
    text = decoder.decode(bytes);
  } catch {
    throw new Error(`${name} is not ${decoder.encoding.toUpperCase()}: save it as UTF-8`);
  }
  if (!text.includes('\0')) return text;
  throw new Error(
    `${name} has zero bytes, like UTF-16 without a byte order mark: save it as UTF-8`,
  );
}

/**
 * Reads a file such as a token or a certificate. Invalid bytes become U+FFFD, because the comments
 * in a PEM file may be in any encoding.
 */
export function readFileText(file: string): string {
  return fileText(file, readFileSync(file), { fatal: false });
}
