/** Files that an option names. */
import { readFileSync } from 'node:fs';
import { messageOf } from '../config/unknown-values.ts';
import { UsageError } from '../process/exit-status.ts';
import { decoderFor } from './input.ts';

export function readNamed(option: string, file: string): string {
  try {
    const bytes = readFileSync(file);
    // The comments in a PEM file may be in any encoding.
    return new TextDecoder(decoderFor(bytes).encoding).decode(bytes);
  } catch (error) {
    throw new UsageError(`${option}: ${messageOf(error)}`);
  }
}
