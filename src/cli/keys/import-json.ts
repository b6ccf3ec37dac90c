/**
 * Reads the JSON values in a file, even after an editor, a shell or jq has rewritten it: with a
 * byte order mark, with CRLF line endings, in UTF-16, compressed, or pretty-printed.
 */
import { constants } from 'node:buffer';
import type { TextDecoder } from 'node:util';
import { messageOf } from '../../runtime/errors.ts';
import { decoderFor, fileText } from '../../config/text-encoding.ts';
import { lineOfValue, readJsonValues } from '../../config/handwritten-json.ts';
import { unpacked } from '../../recovery/input-stream.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';

type Chunks = AsyncIterable<Buffer> | Iterable<Buffer>;

/** A JSON value and its location in the file. */
export interface Located {
  readonly json: unknown;
  /** Finds the line number of the value at `path`. Reparses the JSON, so use only for messages. */
  readonly line: (...path: readonly string[]) => number;
}

/** The last line of a failed export. It is not JSON, so that other readers stop at it too. */
export const FAILED_EXPORT = 'synod export failed here, so this file is incomplete';

const NEWLINE = 10;
const OPENS = /^\s*[[{]\s*$/;
const FORMS = 'import reads the exports of Synod, "consul kv export" and "etcdctl get -w json"';

/** Streams newline-delimited JSON line by line. Any other layout is parsed as a whole. */
export async function* jsonIn(source: Chunks): AsyncGenerator<Located, void, undefined> {
  let number = 0;
  let isFirst = true;
  let whole: { readonly from: number; readonly lines: string[]; chars: number } | undefined;
  for await (const lines of linesOf(asUtf8(uncompressed(source)))) {
    for (const bytes of lines) {
      number += 1;
      const text = textOf(bytes, number);
      if (text === FAILED_EXPORT) {
        const problem = `line ${number}: the export that wrote this file failed, so keys are missing`;
        throw new CommandError(EXIT.failed, problem, ['export the keys again']);
      }
      if (whole === undefined && text.trim() === '') continue;
      if (whole === undefined && (OPENS.test(text) || (isFirst && parsed(text) === undefined))) {
        whole = { from: number, lines: [], chars: 0 };
      }
      isFirst = false;
      if (whole === undefined) yield* valuesOf(text, number);
      else refuseAbove((whole.chars += text.length + 1));
      whole?.lines.push(text);
    }
  }
  if (whole !== undefined) yield* valuesOf(whole.lines.splice(0).join('\n'), whole.from);
}

function valuesOf(text: string, firstLine: number): readonly Located[] {
  // Fast path: if `JSON.parse` round-trips, there were no duplicate keys or rounded numbers.
  const quick = parsed(text);
  if (JSON.stringify(quick) === text) return [{ json: quick, line: () => firstLine }];
  const read = readJsonValues(text, firstLine);
  if (read.type === 'wrong') {
    const isSyntax = read.isRepeatedName !== true;
    const why = isSyntax ? `the file ${read.why}` : read.why;
    throw new CommandError(EXIT.failed, why, isSyntax ? [FORMS] : []);
  }
  return read.value.map((json, at) => ({
    json,
    line: (...path) => firstLine - 1 + lineOfValue(text, at, path),
  }));
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Decodes a line. Any line may start with a byte order mark, if files were concatenated. */
function textOf(bytes: Buffer, line: number): string {
  refuseAbove(bytes.length);
  try {
    return fileText(`line ${line}`, bytes).replace(/\r$/, '');
  } catch (error) {
    throw new CommandError(EXIT.failed, messageOf(error), [FORMS]);
  }
}

function refuseAbove(chars: number): void {
  if (chars <= constants.MAX_STRING_LENGTH) return;
  throw new CommandError(EXIT.failed, 'a list or a line of the file is above 500 MB', [
    'export a prefix at a time, or copy from the server:  --from-etcd URL, --from-consul URL',
  ]);
}

/** Splits a byte stream at LF, yielding a batch of lines per chunk. The final LF is optional. */
async function* linesOf(source: Chunks): AsyncGenerator<readonly Buffer[], void, undefined> {
  const begun: Buffer[] = [];
  for await (const chunk of source) {
    const lines: Buffer[] = [];
    let from = 0;
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, from)) {
      lines.push(Buffer.concat([...begun.splice(0), chunk.subarray(from, end)]));
      from = end + 1;
    }
    if (from < chunk.length) begun.push(chunk.subarray(from));
    yield lines;
  }
  if (begun.length > 0) yield [Buffer.concat(begun)];
}

async function* uncompressed(source: Chunks): AsyncGenerator<Buffer, void, undefined> {
  try {
    yield* unpacked(chunksOf(source));
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && String(error.code).startsWith('Z_')))
      throw error;
    throw new CommandError(EXIT.failed, `the compressed file is corrupt: ${error.message}`);
  }
}

async function* chunksOf(source: Chunks): AsyncGenerator<Buffer, void, undefined> {
  yield* source;
}

async function* asUtf8(source: Chunks): AsyncGenerator<Buffer, void, undefined> {
  const { all, head } = await withHead(source);
  const decoder = decoderFor(head);
  yield* decoder.encoding === 'utf-8' ? all : transcoded(all, decoder);
}

async function* transcoded(
  all: Chunks,
  decoder: TextDecoder,
): AsyncGenerator<Buffer, void, undefined> {
  const decoded = (chunk?: Buffer): Buffer => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch {
      throw new CommandError(EXIT.failed, 'the file is not valid UTF-16', [FORMS]);
    }
  };
  for await (const chunk of all) yield decoded(chunk);
  yield decoded();
}

/** Peeks at a stream. `head` is its first two or more bytes, if any; `all` is the whole stream. */
async function withHead(source: Chunks): Promise<{ head: Buffer; all: AsyncIterable<Buffer> }> {
  const rest = chunksOf(source);
  let head = Buffer.alloc(0);
  while (head.length < 2) {
    const next = await rest.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* all(): AsyncGenerator<Buffer, void, undefined> {
    yield head;
    yield* rest;
  }
  return { head, all: all() };
}
