import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { inputStream } from '../../../src/recovery/input-stream.ts';
import { folder } from '../../recovery/directories.ts';

function read(content: string | Uint8Array): Promise<string> {
  const file = join(folder(), 'input');
  writeFileSync(file, content);
  return text(inputStream(file));
}

test.each([0, 1, 2, 200_000])('%i bytes are read, gzipped or not', async (length) => {
  const content = '\u001F'.repeat(length);
  expect([await read(content), await read(gzipSync(content))]).toEqual([content, content]);
});

test('an error names the input', async () => {
  const cut = gzipSync('content').subarray(0, -1);
  await expect(read(cut)).rejects.toThrow('input is gzipped, and truncated or damaged');
  await expect(text(inputStream(folder()))).rejects.toThrow(/^cannot read \/.*EISDIR/);
});
