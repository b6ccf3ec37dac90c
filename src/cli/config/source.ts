/** Reads the source of `synod diff` and `synod apply`: the keys that there should be. */
import { createReadStream, existsSync, statSync } from 'node:fs';
import { UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { ImportFile } from '../keys/import-file.ts';
import type { Output } from '../output.ts';
import { fileName, inFile, refusedAt } from './entry.ts';
import { type FolderOptions, folderSource } from './folder-source.ts';
import { type FileFormat, formatOfName, type SettingsFormat } from './formats.ts';
import { checkPrefix } from './prefixes.ts';
import { checkFileSize, fileEntries } from './settings-file.ts';
import { type Source, type Wanted, wantedOf } from './wanted.ts';

export interface SourceOptions extends FolderOptions {
  readonly prefix?: string;
  readonly format?: FileFormat;
}

export async function readSource(
  name: string,
  options: SourceOptions,
  out: Output,
): Promise<Source> {
  if (name !== '-' && !existsSync(name)) throw new UsageError(`there is no file or folder ${name}`);
  if (options.expand !== true && (options.verbatim ?? []).length > 0)
    throw new UsageError('--verbatim needs --expand: without it, every file is one value');
  if (name !== '-' && statSync(name).isDirectory()) {
    if (options.format !== undefined)
      throw new UsageError(`--format is for a file, but ${name} is a folder`);
    return folderSource(name, prefixOf(options), options, out);
  }
  if (options.expand === true || (options.exclude ?? []).length > 0)
    throw new UsageError(
      `--expand and --exclude are for a folder, but ${fileName(name)} is not one`,
    );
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
  return { prefix, keys: entries.map((entry) => wantedOf(name, prefix, named, entry)) };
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

function prefixOf({ prefix }: SourceOptions): string {
  if (prefix === undefined)
    throw new UsageError('say where the keys belong, as in:  --prefix app/');
  checkPrefix(prefix);
  return prefix;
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
  return { prefix: given ?? commonFolder(keys), keys };
}

function commonFolder(keys: readonly Wanted[]): string {
  let folder = /^[^\uFFFD]*\//.exec(keys[0]?.key.toString() ?? '')?.[0] ?? '';
  for (const { key } of keys)
    while (!key.toString().startsWith(folder)) folder = folder.replace(/[^/]*\/$/, '');
  return folder;
}
