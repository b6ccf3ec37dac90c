/**
 * The id of a client's command: 16 bytes that are never reused, as 32 lower-case hexadecimal
 * digits. A waiting client finds its answer by this id, because the command's slot is not known in
 * advance.
 */
import type { ByteReader, ByteSink } from './bytes.ts';

export type CommandId = string;

export const COMMAND_ID_BYTES = 16;

const DIGITS = '0123456789abcdef';
/** Scratch buffer for decoding an id into a flat string, instead of concatenating 16 parts. */
const codes = Array.from({ length: 2 * COMMAND_ID_BYTES }, () => 0);

export function isCommandId(text: string): boolean {
  return /^[0-9a-f]{32}$/.test(text);
}

export function writeCommandId(writer: ByteSink, id: CommandId): void {
  if (id.length !== 2 * COMMAND_ID_BYTES) throw new Error(`not a command id: ${id}`);
  for (let i = 0; i < id.length; i += 2) {
    writer.writeByte(digitAt(id, i) * 16 + digitAt(id, i + 1));
  }
}

export function readCommandId(reader: ByteReader): CommandId {
  for (let i = 0; i < codes.length; i += 2) {
    const byte = reader.readByte();
    codes[i] = DIGITS.charCodeAt(byte >> 4);
    codes[i + 1] = DIGITS.charCodeAt(byte & 15);
  }
  return String.fromCharCode(...codes);
}

function digitAt(id: CommandId, index: number): number {
  const code = id.charCodeAt(index);
  if (code >= 48 && code <= 57) return code - 48;
  if (code >= 97 && code <= 102) return code - 87;
  throw new Error(`not a command id: ${id}`);
}
