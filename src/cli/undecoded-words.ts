/**
 * Finds arguments and environment variables that are not UTF-8. Node replaces invalid bytes with
 * U+FFFD, so only the raw bytes from the OS can tell them from an intended U+FFFD.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { UsageError } from '../process/exit-status.ts';

const REPLACEMENT = '\uFFFD';
const ADVICE = [
  'give such a value on standard input or as @FILE, and such a key in base64url with --key64',
  'put such an argument of a COMMAND into a script, and rename such a file',
];

/** Rejects arguments that are not UTF-8. `words` must be the tail of this process's arguments. */
export function refuseUndecoded(words: readonly string[]): void {
  if (!words.some((word) => word.includes(REPLACEMENT))) return;
  const given = isFromNpx() ? undefined : originals('cmdline')?.slice(-words.length);
  const at = words.findIndex((word, index) => isChanged(word, given?.[index]));
  if (at < 0) return;
  const what = given === undefined ? 'U+FFFD, which may stand for bytes' : 'bytes';
  throw new UsageError(
    `argument ${at + 1} has ${what} that are not UTF-8, and nothing was done`,
    ...ADVICE,
  );
}

/** Returns the names of the environment variables that are not valid UTF-8. */
export function undecodedVariables(): readonly string[] {
  const suspects = Object.entries(process.env).filter(([, text]) => text?.includes(REPLACEMENT));
  const given = suspects.length === 0 ? [] : originals('environ');
  const bytesOf = (name: string) => given?.find((one) => one.indexOf(`${name}=`) === 0);
  return suspects.filter(([name, text]) => isChanged(text, bytesOf(name))).map(([name]) => name);
}

function isChanged(text: string | undefined, original: Buffer | undefined): boolean {
  // Windows passes arguments and environment variables as Unicode, not as bytes.
  if (text?.includes(REPLACEMENT) !== true || process.platform === 'win32') return false;
  return original === undefined || !isUtf8(original);
}

/** Whether npx started this process, in which case invalid bytes were already replaced. */
function isFromNpx(): boolean {
  return /^["']?synod\b/.test(process.env['npm_lifecycle_script'] ?? '');
}

/** Reads the raw arguments or environment. Returns `undefined` on systems without /proc. */
function originals(file: 'cmdline' | 'environ'): readonly Buffer[] | undefined {
  try {
    const all = readFileSync(`/proc/self/${file}`, 'latin1').split('\0').slice(0, -1);
    return all.map((one) => Buffer.from(one, 'latin1'));
  } catch {
    return undefined;
  }
}
