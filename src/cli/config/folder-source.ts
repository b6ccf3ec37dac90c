/** Turns a folder into keys: one for each file or, with `--expand`, for each setting in a file. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Output } from '../output.ts';
import type { Entry } from './entry.ts';
import { Exclusions, matcherOf } from './exclusions.ts';
import { FolderTotals, IN_PARTS, MAX_FILE_BYTES, MIB } from './file-limits.ts';
import { type FolderFile, walkFolder } from './folder-reader.ts';
import {
  baseOf,
  foldersAbove,
  formatOfName,
  isUnsharedEnv,
  type SettingsFormat,
} from './formats.ts';
import { isLeftover } from './names.ts';
import { fileEntries } from './settings-file.ts';
import { AS_ONE_VALUE } from './tree.ts';
import { placeOf, type Source, treePlaceOf, type Wanted, wantedOf } from './wanted.ts';

export interface FolderOptions {
  readonly expand?: boolean;
  readonly exclude?: readonly string[];
  readonly verbatim?: readonly string[];
}

interface SourceFile extends FolderFile {
  /** Its path for the user. */
  readonly shown: string;
  /** Absent if the file is one value. */
  readonly format: SettingsFormat | undefined;
}

type Content = Buffer | { readonly format: SettingsFormat; readonly entries: readonly Entry[] };

/** The highest `limits.valueBytes`. */
const MAX_VALUE_BYTES = 4 * MIB;
const MAX_EXPANDED_PATHS = 20_000;
const LEAVE_OUT = 'leave it out:  --exclude PATTERN';

export async function folderSource(
  folder: string,
  prefix: string,
  { exclude = [], expand = false, verbatim = [] }: FolderOptions,
  out: Output,
): Promise<Source> {
  const exclusions = new Exclusions(exclude, expand);
  const files = listFiles(folder, exclusions, { expand, verbatim }, out);
  for (const pattern of exclusions.unused())
    out.note(`Warning: --exclude ${printable(pattern)} matches nothing in ${printable(folder)}.`);
  const totals = new FolderTotals();
  const places = new Map<string, Wanted>();
  const emptied = new Map<string, string>();
  const keys: Wanted[] = [];
  // Keys take more memory than entries, so none is made until the whole is within the limits.
  const contents = new Map<SourceFile, Content>();
  for (const file of files)
    contents.set(file, await contentOf(file, prefix, expand ? totals : undefined));
  for (const [file, content] of contents) {
    const own = keysOf(file, content, prefix, out);
    if (own.length === 0) {
      emptied.set(baseOf(file.name), file.shown);
      out.note(`Warning: ${printable(file.shown)} has no keys.`);
    }
    for (const one of own) {
      // With --expand, no name and no type depends on what is stored.
      const wanted = expand
        ? { ...one, isLiteral: one.isLiteral ?? false, envPrefix: undefined }
        : one;
      const key = wanted.key.toString();
      const first = places.get(key);
      if (first !== undefined)
        throw collision(`"${printable(key)}" is in two places`, first, wanted);
      places.set(key, wanted);
      keys.push(wanted);
    }
  }
  if (expand) refuseNested(places);
  const spares = (name: string): 'excluded' | 'skipped' | undefined => {
    if (isLeftover(name)) return 'skipped';
    if (exclusions.mayOwn(name)) return 'excluded';
    const file = ['', ...foldersAbove(name)].map((base) => emptied.get(base)).find(Boolean);
    if (file === undefined) return undefined;
    throw new CommandError(
      EXIT.failed,
      `${printable(file)} has no keys, so --prune would delete all of them: nothing was changed`,
      ['if that is meant, delete the file', `or ${LEAVE_OUT}`],
    );
  };
  return { prefix, keys, spares };
}

/** Checks the sizes before any file is read. */
function listFiles(
  folder: string,
  exclusions: Exclusions,
  { expand, verbatim }: Required<Omit<FolderOptions, 'exclude'>>,
  out: Output,
): readonly SourceFile[] {
  const files: SourceFile[] = [];
  const whole = matcherOf(verbatim);
  const tooMuch = (name: string, problem: string): CommandError =>
    new CommandError(EXIT.failed, `${printable(path.join(folder, name))} ${problem}`, [LEAVE_OUT]);
  let [paths, shareOfLimit] = [0, 0];
  const isSkipped = (name: string, isFolder: boolean): boolean => {
    if (!exclusions.admits(name, isFolder)) return true;
    const isUnwanted =
      isLeftover(name) || (expand && !isFolder && isUnsharedEnv(name) && !whole.ignores(name));
    if (isUnwanted && !/(?:^|\/)\.git/.test(name)) out.note(`skipped: ${printable(name)}`);
    if (expand && (paths += 1) > MAX_EXPANDED_PATHS)
      throw tooMuch(
        name,
        `is beyond the ${MAX_EXPANDED_PATHS.toLocaleString('en')} files and folders that --expand reads`,
      );
    return isUnwanted;
  };
  for (const { bytes, name, real } of walkFolder(folder, isSkipped)) {
    const named = expand && !whole.ignores(name) ? formatOfName(name) : undefined;
    const format = named === 'export' ? undefined : named;
    if (format === undefined && bytes > MAX_VALUE_BYTES)
      throw tooMuch(name, `has more than ${MAX_VALUE_BYTES / MIB} MiB, which no value can have`);
    if (format !== undefined && (shareOfLimit += bytes / MAX_FILE_BYTES[format]) > 1)
      throw tooMuch(
        name,
        `and the files before it are beyond the limit, which is ${MAX_FILE_BYTES.json / MIB} MiB of JSON, or ${MAX_FILE_BYTES.yaml / MIB} MiB of YAML and .env`,
      );
    files.push({ bytes, name, real, format, shown: path.join(folder, name) });
  }
  return files;
}

async function contentOf(
  { format, name, real, shown }: SourceFile,
  prefix: string,
  totals: FolderTotals | undefined,
): Promise<Content> {
  const bytes = readFileSync(real);
  if (format === undefined) {
    totals?.addBytes(shown, bytes.length);
    return bytes;
  }
  const entries = await fileEntries(shown, format, bytes, false, totals).catch((error: unknown) => {
    if (!(error instanceof CommandError) || error.hints.includes(IN_PARTS)) throw error;
    // A usage error advises --format, which a folder does not take.
    throw new CommandError(error.status, error.message, [
      ...(error instanceof UsageError ? [] : error.hints.filter((hint) => hint !== AS_ONE_VALUE)),
      'to store this file as one value:  --verbatim PATTERN',
      `or ${LEAVE_OUT}`,
    ]);
  });
  totals?.addBytes(shown, entries.length * Buffer.byteLength(prefix + baseOf(name)));
  return { format, entries };
}

function keysOf(
  { name, shown }: SourceFile,
  content: Content,
  prefix: string,
  out: Output,
): readonly Wanted[] {
  if (!Buffer.isBuffer(content)) {
    const base = prefix + baseOf(name);
    return content.entries.map((entry) => wantedOf(shown, base, content.format, entry));
  }
  if (getBOMEncoding(content) !== null)
    out.note(
      `Warning: ${printable(name)} begins with a byte order mark, which becomes part of its value. If that is not meant, save it as UTF-8 without one.`,
    );
  return [{ key: Buffer.from(prefix + name), value: content, file: shown }];
}

/** A file `web` beside `web.yaml` is a mistake: no folder that `render` writes can hold both. */
function refuseNested(places: ReadonlyMap<string, Wanted>): void {
  const sorted = Array.from(places.values(), (place) => ({
    folder: `${treePlaceOf(place)}/`,
    place,
  }));
  sorted.sort((a, b) => (a.folder < b.folder ? -1 : 1));
  let outer: (typeof sorted)[number] | undefined;
  for (const one of sorted) {
    if (outer === undefined || !one.folder.startsWith(outer.folder)) outer = one;
    else if (outer.place.file !== one.place.file) {
      const name = printable(outer.folder.slice(0, -1));
      throw collision(`"${name}" is a value, and has keys below it`, outer.place, one.place);
    }
  }
}

function collision(problem: string, ...places: readonly Wanted[]): CommandError {
  return new CommandError(EXIT.failed, `${problem}: ${places.map(placeOf).join(' and ')}`, [
    `keep one of them, or ${LEAVE_OUT}`,
  ]);
}
