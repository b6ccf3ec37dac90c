/** Turns one JSON, YAML or `.env` file into its entries. Errors name the file. */
import { fileText } from '../../config/text-encoding.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { messageOf } from '../../runtime/errors.ts';
import { type Entry, fileName, inFile, refusedAt, refuseRepeated } from './entry.ts';
import { envEntries } from './env-file.ts';
import { type FolderTotals, MAX_FILE_BYTES, MIB, SPLIT } from './file-limits.ts';
import type { SettingsFormat } from './formats.ts';

/** Exports are often saved as `.json`. Synod's has an object in each line. */
const EXPORT_START = /^\s*\{[^\n]*\}\r?\n\{/;
/** Of one key of Synod, a page of its API, and etcd's response. */
const EXPORT_NAMES = [
  ['createRevision', 'value'],
  ['key', 'value', 'encoding'],
  ['key64', 'value', 'encoding'],
  ['items', 'revision', 'next'],
  ['header/cluster_id'],
];

/** `isStated`: the format is from `--format`, and not from the file's name. */
export async function fileEntries(
  name: string,
  format: SettingsFormat,
  bytes: Uint8Array,
  isStated = false,
  totals?: FolderTotals,
): Promise<readonly Entry[]> {
  checkFileSize(name, format, bytes.length);
  const text = textIn(name, bytes);
  const mayBeExport = format === 'json' && !isStated;
  if (mayBeExport && EXPORT_START.test(text)) throw likeExport(name);
  try {
    const seen = new Map<string, number>();
    const entries = Array.from(await entriesIn(format, text, totals), (entry) => {
      refuseRepeated(seen, entry.name, entry.line);
      if (/\p{Surrogate}/u.test(entry.name + entry.text))
        throw refusedAt(entry.line, 'this is half of a surrogate pair, and no Unicode text');
      return entry;
    });
    if (mayBeExport && EXPORT_NAMES.some((names) => names.every((one) => seen.has(one))))
      throw likeExport(name);
    return entries;
  } catch (error) {
    throw inFile(name, error);
  }
}

export function checkFileSize(name: string, format: SettingsFormat, bytes: number): void {
  if (bytes > MAX_FILE_BYTES[format])
    throw new CommandError(
      EXIT.failed,
      `${fileName(name)} has more than ${MAX_FILE_BYTES[format] / MIB} MiB`,
      [SPLIT, 'if it is an export:  --format export'],
    );
}

function likeExport(name: string): UsageError {
  return new UsageError(
    `${fileName(name)} is named as JSON, but looks like an export`,
    'give this file by itself, and say what it is:  --format export or --format json',
  );
}

function textIn(name: string, bytes: Uint8Array): string {
  try {
    const text = fileText(fileName(name), bytes);
    return text.includes('\n') ? text : text.split('\r').join('\n');
  } catch (error) {
    throw new CommandError(EXIT.failed, messageOf(error));
  }
}

async function entriesIn(
  format: SettingsFormat,
  text: string,
  totals?: FolderTotals,
): Promise<Iterable<Entry>> {
  if (format === 'env') return envEntries(text, totals);
  const { jsonEntries, yamlEntries } = await import('./tree-reader.ts');
  return (format === 'json' ? jsonEntries : yamlEntries)(text, totals);
}
