/** The input of `synod import`, which is read twice: to check all of it, and then to write it. */
import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { messageOf } from '../../runtime/errors.ts';
import { isStandardInput } from '../../recovery/input-stream.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';

/** Piped input larger than this is spooled to a temporary file. */
const HELD_BYTES = 64 * 1024 * 1024;
const CHUNK_BYTES = 256 * 1024;

export interface ImportInput {
  readonly bytes: number;
  /** Reads the input from the beginning on each call. */
  read(): AsyncIterable<Buffer> | Iterable<Buffer>;
  close(): Promise<void>;
}

/** Opens the file, or standard input if `file` is `-`. */
export async function openImportInput(file: string | undefined): Promise<ImportInput> {
  if (file === undefined) {
    throw new UsageError('a file is missing: give a FILE, or - for standard input');
  }
  if (isStandardInput(file)) return kept(process.stdin);
  const handle = await open(file).catch((error: NodeJS.ErrnoException) => {
    throw new UsageError(error.code === 'ENOENT' ? `there is no file ${file}` : error.message);
  });
  const stat = await handle.stat();
  if (stat.isFile()) return inFile(handle, stat.size);
  if (!stat.isDirectory()) return kept(handle.createReadStream());
  await handle.close();
  throw new UsageError(`${file} is a folder: name a file in it`);
}

function inFile(handle: FileHandle, bytes: number): ImportInput {
  async function* read(): AsyncGenerator<Buffer, void, undefined> {
    for (let position = 0; position < bytes;) {
      const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, bytes - position));
      const { bytesRead } = await handle.read({ buffer, position });
      if (bytesRead === 0) throw new CommandError(EXIT.failed, 'the file shrank while it was read');
      position += bytesRead;
      yield buffer.subarray(0, bytesRead);
    }
  }
  return { bytes, read, close: () => handle.close() };
}

/** Buffers a pipe in memory or on disk, so that it can be read again. */
export async function kept(
  pipe: AsyncIterable<Buffer>,
  heldBytes = HELD_BYTES,
): Promise<ImportInput> {
  const held: Buffer[] = [];
  let bytes = 0;
  let spool: FileHandle | undefined;
  for await (const chunk of pipe) {
    held.push(chunk);
    bytes += chunk.length;
    if (bytes <= heldBytes) continue;
    try {
      spool ??= await namelessFile();
      await spool.appendFile(Buffer.concat(held.splice(0)));
    } catch (error) {
      await spool?.close();
      const why = messageOf(error);
      throw new CommandError(EXIT.failed, `cannot keep the input in ${tmpdir()}: ${why}`, [
        'import from a file, or name another folder in TMPDIR',
      ]);
    }
  }
  if (spool !== undefined) return inFile(spool, bytes);
  return { bytes, read: () => held, close: () => Promise.resolve() };
}

/** Opens an unlinked temporary file, which disappears however the process exits. */
async function namelessFile(): Promise<FileHandle> {
  const folder = await mkdtemp(path.join(tmpdir(), 'synod-import-'));
  try {
    return await open(path.join(folder, 'input'), 'w+', 0o600);
  } finally {
    await rm(folder, { recursive: true });
  }
}
