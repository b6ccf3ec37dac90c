/** `SYNOD_VALUE`, in which the command of a watch gets a value, if a variable can hold it. */
import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';

const NAME = 'SYNOD_VALUE';
/** Linux limits an environment variable to 128 KiB, with its name. */
const MAX_VALUE_BYTES = 131_000;
/** No script is longer. A compiled program can tell a missing variable from an empty one. */
const SCRIPT_BYTES = 1024 * 1024;
const SHELL_SYNTAX = /[\s;&|()<>'"`=]+/;

/** Why the variable cannot hold this value, or `undefined` if it can. */
export function whyUnfit(value: Uint8Array): string | undefined {
  if (!isUtf8(value) || value.includes(0)) return 'is not text';
  return value.length > MAX_VALUE_BYTES ? `has ${value.length} bytes` : undefined;
}

/** Whether the variable's name is in the command, or in a script that the command names. */
export async function usesVariable(words: readonly string[], searchPath = ''): Promise<boolean> {
  if (words.some((word) => word.includes(NAME))) return true;
  const names = new Set([...words, ...words.flatMap((word) => word.split(SHELL_SYNTAX))]);
  const folders = ['.', ...searchPath.split(path.delimiter)];
  const files = [...names].flatMap((name) => folders.map((folder) => path.resolve(folder, name)));
  for (const file of new Set(files)) if (await hasName(file)) return true;
  return false;
}

async function hasName(file: string): Promise<boolean> {
  try {
    if (!(await stat(file)).isFile()) return false;
    return (await buffer(createReadStream(file, { end: SCRIPT_BYTES }))).includes(NAME);
  } catch {
    // Most words are no files, and a script that cannot be read cannot be run.
    return false;
  }
}
