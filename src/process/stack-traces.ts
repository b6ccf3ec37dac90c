/**
 * Makes stack traces name the TypeScript files. Node can do that itself, but then it reads the
 * source map of the server at each start. That takes as long as loading half of the server, and few
 * processes ever log a stack trace.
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

/** In a build, this is the file that holds the server. */
const THIS_FILE = fileURLToPath(import.meta.url);
/** In a build, the etcd port is in a file of its own. */
const ETCD_FILE = path.join(path.dirname(THIS_FILE), 'etcd-port.js');
const maps = new Map<string, SourceMap | undefined>();

export function nameAllSources(stack: string): string {
  return nameSources(nameSources(stack, THIS_FILE), ETCD_FILE);
}

/** Maps the stack trace's positions in `file` through its source map, if it has one. */
export function nameSources(stack: string, file = THIS_FILE): string {
  if (!stack.includes(file)) return stack;
  if (!maps.has(file)) maps.set(file, readMap(file));
  const map = maps.get(file);
  if (map === undefined) return stack;
  return stack
    .split(`${file}:`)
    .map((part, at) => (at === 0 ? part : withSource(part, { file, map })))
    .join('');
}

/** `part` begins with a line and a column. */
function withSource(
  part: string,
  { file, map }: { readonly file: string; readonly map: SourceMap },
): string {
  const [place = '', line, column] = /^(\d+):(\d+)/.exec(part) ?? [];
  const origin = map.findOrigin(Number(line), Number(column));
  if (!('fileName' in origin)) return `${file}:${part}`;
  const { fileName, lineNumber, columnNumber } = origin;
  const source = path.resolve(path.dirname(file), fileName);
  return `${source}:${lineNumber}:${columnNumber}${part.slice(place.length)}`;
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
