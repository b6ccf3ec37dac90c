/**
 * Maps stack traces to the TypeScript sources on demand. Node's built-in support would read the
 * server's source map at every start, which takes half as long as loading the server, although few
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

/** The path of this module, which in a build is the server bundle. */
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

/** Maps the `line:column` at the start of `part` to its position in the original source. */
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
