/**
 * Maps logged stack traces to the TypeScript sources. Decoding the server's source map blocks the
 * event loop for a good part of an election timeout. Node's `--enable-source-maps` would do that
 * for errors that are never logged too: on Node 20, even for `AbortController.abort()`.
 */
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';

const mapSchema = z.object({
  version: z.number(),
  sources: z.array(z.string()),
  names: z.array(z.string()),
  mappings: z.string(),
});

/** In a build, this is the folder of the server's bundle. */
const FOLDER = path.dirname(fileURLToPath(import.meta.url));
const maps = new Map<string, SourceMap | undefined>();

export function nameAllSources(stack: string): string {
  const names: string[] = stack.match(/[\w-]+\.js(?=:\d)/g) ?? [];
  return names.reduce((mapped, name) => nameSources(mapped, path.join(FOLDER, name)), stack);
}

/** Maps the stack trace's positions in `file` through its source map, if it has one. */
export function nameSources(stack: string, file: string): string {
  if (!stack.includes(file)) return stack;
  if (!maps.has(file)) maps.set(file, readMap(file));
  const map = maps.get(file);
  if (map === undefined) return stack;
  return stack
    .split(`${file}:`)
    .map((part, at) => (at === 0 ? part : withSource(part, { file, map })))
    .join('');
}

/** Maps the `line:column` at the start of `part` to its position in the original source. */
function withSource(
  part: string,
  { file, map }: { readonly file: string; readonly map: SourceMap },
): string {
  const [position = '', line, column] = /^(\d+):(\d+)/.exec(part) ?? [];
  const origin = map.findOrigin(Number(line), Number(column));
  if (!('fileName' in origin)) return `${file}:${part}`;
  const { fileName, lineNumber, columnNumber } = origin;
  const source = path.resolve(path.dirname(file), fileName);
  return `${source}:${lineNumber}:${columnNumber}${part.slice(position.length)}`;
}

function readMap(file: string): SourceMap | undefined {
  try {
    const map = mapSchema.parse(JSON.parse(readFileSync(`${file}.map`, 'utf8')));
    return new SourceMap({ ...map, file, sourcesContent: [], sourceRoot: '' });
  } catch {
    // Without a source map, the stack trace keeps its positions in the built file.
    return undefined;
  }
}
