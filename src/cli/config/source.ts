/** Reads the source of `synod diff` and `synod apply`: the keys that there should be. */
import { createReadStream, existsSync, statSync } from 'node:fs';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { ImportFile } from '../keys/import-file.ts';
import type { Output } from '../output.ts';
import { type Entry, inFile, refusedAt } from './entry.ts';
import { readFolder } from './folder-reader.ts';
import { type FileFormat, formatOfName, type SettingsFormat } from './formats.ts';
import { isLeftover } from './names.ts';
import { checkPrefix } from './prefixes.ts';
import { checkFileSize, fileEntries } from './settings-file.ts';

export interface SourceOptions {
  readonly prefix?: string;
  readonly format?: FileFormat;
}

export interface Wanted {
  readonly key: Buffer;
  readonly value: Buffer;
  /** In a JSON, YAML or `.env` file: see `Entry`. */
  readonly isLiteral?: boolean;
  /** In a `.env` file: the part of the key before the variable's name. */
  readonly envPrefix?: string | undefined;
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
  const input = name === '-' ? process.stdin : createReadStream(name);
  if (named === 'export')
    return inExport(input, options, out).catch((error: unknown) => {
      throw inFile(name, error);
    });
  const bytes = await limited(input, name, named);
  const entries = await fileEntries(name, named, bytes, options.format !== undefined);
  const prefix = prefixOf(options);
  return { format: named, prefix, keys: entries.map((entry) => wantedOf(prefix, named, entry)) };
}

/** A pipe has no size to ask for, so this counts while it reads. */
async function limited(
  input: AsyncIterable<Buffer>,
  name: string,
  format: SettingsFormat,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of input) {
    checkFileSize(name, format, (bytes += chunk.length));
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function wantedOf(
  prefix: string,
  format: SettingsFormat,
  { isLiteral, line, name, text }: Entry,
): Wanted {
  const envPrefix = format === 'env' ? prefix : undefined;
  return { key: Buffer.from(prefix + name), value: Buffer.from(text), isLiteral, envPrefix, line };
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

/** An export has whole keys, so the prefix is only checked. */
async function inExport(
  input: AsyncIterable<Buffer>,
  { prefix: given }: SourceOptions,
  out: Output,
): Promise<Source> {
  if (given !== undefined) checkPrefix(given);
  const file = new ImportFile(1);
  const keys: Wanted[] = [];
  const seen = new Map<string, () => number>();
  for await (const { place, put } of file.keys(input)) {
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
