/**
 * Folders of data from a release, packed as `.tar.br` so that Node can unpack them without other
 * programs.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { brotliDecompressSync } from 'node:zlib';

const BLOCK = 512;
const FILE = '0';
const DIRECTORY = '5';

export function unpack(archive: string, folder: string): void {
  const tar = brotliDecompressSync(readFileSync(archive));
  let at = 0;
  // Two blocks of zeros mark the end.
  while (tar[at] !== 0) {
    const text = (from: number, length: number): string =>
      tar.toString('latin1', at + from, at + from + length).replace(/\0.*$/s, '');
    // The ustar format has the start of a long name in a field of its own.
    const [name, type] = [path.join(folder, text(345, 155), text(0, 100)), text(156, 1)];
    const mode = Number.parseInt(text(100, 8), 8);
    const size = Number.parseInt(text(124, 12), 8);
    const start = at + BLOCK;
    if (type === DIRECTORY) mkdirSync(name, { recursive: true, mode });
    else if (type === FILE) writeFileSync(name, tar.subarray(start, start + size), { mode });
    else throw new Error(`${archive}: ${name} is neither a file nor a directory`);
    at = start + Math.ceil(size / BLOCK) * BLOCK;
  }
}
