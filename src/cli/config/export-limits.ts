/** The limits of an export in `synod diff` and `synod apply`, which hold all its keys in memory. */
import { refusedAt } from './entry.ts';
import { MAX_FILE_BYTES, MIB } from './file-limits.ts';

const MAX_PARTS = 200_000;
const [NEWLINE, COMMA, QUOTE, BACKSLASH] = Buffer.from('\n,"\\');

export async function* limitedExport(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  let [bytes, parts, line] = [0, 0, 1];
  let [isInString, isEscaped] = [false, false];
  for await (const chunk of chunks) {
    for (const byte of chunk) {
      if (byte === NEWLINE) line += 1;
      if (byte === NEWLINE || (byte === COMMA && !isInString)) parts += 1;
      if (byte === QUOTE && !isEscaped) isInString = !isInString;
      isEscaped = byte === BACKSLASH && !isEscaped;
    }
    if ((bytes += chunk.length) > MAX_FILE_BYTES) throw beyond(line, `${MAX_FILE_BYTES / MIB} MiB`);
    if (parts > MAX_PARTS) throw beyond(line, `${MAX_PARTS.toLocaleString('en')} lines and fields`);
    yield chunk;
  }
}

function beyond(line: number, limit: string): Error {
  return refusedAt(
    line,
    `the export has more than ${limit}`,
    'export a prefix at a time, or use "synod import"',
  );
}
