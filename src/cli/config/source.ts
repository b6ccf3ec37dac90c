/** Reads the source of `synod diff` and `synod apply`: the keys that there should be. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { decoderFor } from '../../config/text-encoding.ts';
import { isObject } from '../../client/json.ts';
import { UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { readInput } from '../input.ts';
import { ImportFile } from '../keys/import-file.ts';
import { FAILED_EXPORT } from '../keys/import-json.ts';
import type { Output } from '../output.ts';
import { type Entry, inFile, refusedAt } from './entry.ts';
import { readFolder } from './folder-reader.ts';
import { type FileFormat, formatOfName } from './formats.ts';
import { isLeftover } from './names.ts';
import { checkPrefix } from './prefixes.ts';
import { fileEntries } from './settings-file.ts';

export interface SourceOptions {
  readonly prefix?: string;
  readonly format?: FileFormat;
}

export interface Wanted {
  readonly key: Buffer;
  readonly value: Buffer;
  /** In a JSON, YAML or `.env` file: see `Entry`. */
  readonly isLiteral?: boolean;
  readonly contentType?: string | undefined;
  /** In an export: the key had a lease or a TTL. */
  readonly expires?: boolean;
  /** Where it is in a file. */
  readonly line?: number;
}

export interface Source {
  readonly format: FileFormat | 'folder';
  readonly prefix: string;
  readonly keys: readonly Wanted[];
}

export async function readSource(
  name: string,
  options: SourceOptions,
  out: Output,
): Promise<Source> {
  if (name !== '-' && !existsSync(name)) throw new UsageError(`there is no file or folder ${name}`);
  if (name !== '-' && statSync(name).isDirectory()) return inFolder(name, options, out);
  const named = options.format ?? formatOfName(name);
  if (named === undefined)
    throw new UsageError(
      `say what ${name === '-' ? 'the input' : name} is:  --format env, json, yaml or export`,
    );
  const bytes = name === '-' ? await readInput() : readFileSync(name);
  const isExported =
    named === 'export' ||
    (options.format === undefined &&
      named === 'json' &&
      isExport(decoderFor(bytes, false).decode(bytes)));
  if (isExported)
    return inExport(bytes, options, out).catch((error: unknown) => {
      throw inFile(name, error);
    });
  const prefix = prefixOf(options);
  const entries = await fileEntries(name, named, bytes);
  return { format: named, prefix, keys: entries.map((entry) => wantedOf(prefix, entry)) };
}

function wantedOf(prefix: string, { isLiteral, line, name, text }: Entry): Wanted {
  return { key: Buffer.from(prefix + name), value: Buffer.from(text), isLiteral, line };
}

function prefixOf({ prefix }: SourceOptions): string {
  if (prefix === undefined)
    throw new UsageError('say where the keys belong, as in:  --prefix app/');
  checkPrefix(prefix);
  return prefix;
}

function inFolder(folder: string, options: SourceOptions, out: Output): Source {
  if (options.format !== undefined)
    throw new UsageError(`--format is for a file, but ${folder} is a folder`);
  const prefix = prefixOf(options);
  const files = readFolder(folder, (name) => {
    if (isLeftover(name) && !/(?:^|\/)\.git/.test(name)) out.note(`skipped: ${printable(name)}`);
    return isLeftover(name);
  });
  const keys = Array.from(files, ([name, value]) => {
    if (getBOMEncoding(value) !== null)
      out.note(
        `Warning: ${printable(name)} begins with a byte order mark, which becomes part of its value. If that is not meant, save it as UTF-8 without one.`,
      );
    return { key: Buffer.from(prefix + name), value };
  });
  return { format: 'folder', prefix, keys };
}

/** Exports of Synod, Consul and etcd are often saved as `.json`. */
function isExport(text: string): boolean {
  if (/^\s*\[/.test(text) || text.startsWith(FAILED_EXPORT)) return true;
  return [text, text.trimStart().split('\n', 1)[0] ?? ''].some((part) => {
    try {
      const json: unknown = JSON.parse(part);
      if (!isObject(json)) return false;
      return (
        (typeof json['createRevision'] === 'number' && 'value' in json) ||
        (('key' in json || 'key64' in json) && 'value' in json && 'encoding' in json) ||
        (Array.isArray(json['items']) && 'revision' in json && 'next' in json) ||
        (isObject(json['header']) && 'cluster_id' in json['header'])
      );
    } catch {
      return false;
    }
  });
}

/** An export has whole keys, so the prefix is only checked. */
async function inExport(
  bytes: Buffer,
  { prefix: given }: SourceOptions,
  out: Output,
): Promise<Source> {
  if (given !== undefined) checkPrefix(given);
  const file = new ImportFile(1);
  const keys: Wanted[] = [];
  const seen = new Map<string, () => number>();
  for await (const { place, put } of file.keys([bytes])) {
    const key = Buffer.from(put.key64, 'base64url');
    const first = seen.get(put.key64);
    if (first !== undefined)
      throw refusedAt(
        place.line(),
        `"${printable(key.toString())}" is already in line ${first()}`,
        'keep one of them',
      );
    seen.set(put.key64, place.line);
    if (!key.toString().startsWith(given ?? ''))
      throw refusedAt(
        place.line(),
        `"${printable(key.toString())}" is outside of --prefix ${given}`,
      );
    keys.push({
      key,
      value: Buffer.from(put.value, put.encoding),
      contentType: put.contentType,
      expires: put.ttl !== undefined,
    });
  }
  for (const note of file.notes) if (!note.startsWith('--leased')) out.note(`Warning: ${note}.`);
  return { format: 'export', prefix: given ?? commonFolder(keys), keys };
}

function commonFolder(keys: readonly Wanted[]): string {
  let folder = /^[^\uFFFD]*\//.exec(keys[0]?.key.toString() ?? '')?.[0] ?? '';
  for (const { key } of keys)
    while (!key.toString().startsWith(folder)) folder = folder.replace(/[^/]*\/$/, '');
  return folder;
}
