/**
 * Writes a backup to its destination. A file is written under a temporary name, read back and
 * verified, and only then renamed, so the final name always holds a good backup. A pipe, an upload
 * or an encrypted file is verified while streaming instead.
 */
import {
  createWriteStream,
  fstatSync,
  lstatSync,
  openSync,
  readlinkSync,
  realpathSync,
  rmSync,
  type Stats,
  statSync,
} from 'node:fs';
import path from 'node:path';
import { pipeline as chain, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { isatty } from 'node:tty';
import { createGzip } from 'node:zlib';
import type { Encryption } from '../../backup/encryption.ts';
import { PARTIAL } from '../../backup/single-backups.ts';
import { isInS3, openObject } from '../../backup/stores/locations.ts';
import { needWholeOutput, writeProblem } from '../../process/lost-output.ts';
import { NewerFormatError, StorageError } from '../../storage/database/storage-error.ts';
import { assert } from '../../runtime/assert.ts';
import { streamDurableFile } from '../../runtime/durable-file.ts';
import { inputStream } from '../../recovery/input-stream.ts';
import {
  type ByteStream,
  checkBackup,
  type CheckedBackup,
  checkWhileStoring,
} from '../../recovery/backup-streams.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { endBy } from '../../process/first-process.ts';
import { makePrivate } from '../output.ts';

export interface Target {
  readonly type: 'output' | 'stream' | 'file' | 'object';
  /** The destination as the user typed it. */
  readonly name: string;
}

const GZIPPED = /\.gz(\.age)?$/;
const STDOUT = 1;
/** Matches file descriptor paths such as `/dev/fd/3`, which are always written as streams. */
const DESCRIPTOR = /^\/(dev\/stderr|(dev|proc\/self)\/fd\/\d+)$/;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
const CUT = 'the backup is incomplete: delete what was written, and take another';

/** Classifies a backup destination, and throws if it cannot be used. */
export async function targetOf(name: string, mayReplace: boolean): Promise<Target> {
  if (isInS3(name)) {
    const [store, key] = await openObject(name);
    if (mayReplace || !(await store.has(key))) return { type: 'object', name };
    throw new UsageError(
      `${name} exists: replace it with --force, or end the path with / for a new name each time`,
    );
  }
  const found = name === '-' ? undefined : statSync(name, { throwIfNoEntry: false });
  if (name === '-' || (found !== undefined && isSameFile(found, fstatSync(STDOUT)))) {
    refuseTerminal(STDOUT);
    makePrivate(STDOUT);
    return { type: 'output', name };
  }
  if (found === undefined) return { type: 'file', name };
  if (found.isFIFO() || found.isCharacterDevice() || DESCRIPTOR.test(name)) {
    return { type: 'stream', name };
  }
  if (!found.isFile()) throw new UsageError(`${name} is a disk or a socket: name a file or a pipe`);
  if (mayReplace) return { type: 'file', name };
  throw new UsageError(`${name} exists: choose another name, or replace it with --force`);
}

/** Writes and verifies a backup, gzipping it if its name ends in `.gz` or `.gz.age`. */
export async function writeBackup(
  { name, type }: Target,
  download: ByteStream,
  encryption: Encryption,
): Promise<CheckedBackup> {
  // The callback can ignore errors, because iterating over the gzip stream throws them too.
  const packed = (bytes: ByteStream) =>
    GZIPPED.test(name) ? chain(bytes, createGzip(), () => undefined) : bytes;
  const storeBy = (write: (bytes: ByteStream) => Promise<void>) =>
    checkWhileStoring(download, (bytes) => write(encryption.encrypt(packed(bytes))));
  // Leave standard output open; it closes when the process exits.
  const storeIn = (sink: Writable) =>
    storeBy((bytes) => pipeline(bytes, sink, { end: sink !== process.stdout }));
  try {
    if (type === 'object') {
      const [store, key] = await openObject(name);
      return await storeBy((bytes) => store.write(key, bytes));
    }
    if (type === 'output') needWholeOutput(CUT);
    if (type !== 'file')
      return await storeIn(type === 'output' ? process.stdout : openStream(name));
    const file = behindLinks(name);
    const draft = file + PARTIAL;
    removeOnSignal(draft);
    if (encryption.recipients.length > 0)
      return await storeBy((bytes) => streamDurableFile(file, bytes, { draft }));
    let checked: CheckedBackup | undefined;
    const beforeMove = async () => void (checked = await checkBackup(inputStream(draft)));
    await streamDurableFile(file, packed(download), { beforeMove, draft });
    assert(checked !== undefined, 'the draft was read back');
    return checked;
  } catch (error) {
    if (error instanceof StorageError && !(error instanceof NewerFormatError)) {
      throw new CommandError(EXIT.notDone, `the downloaded backup is corrupt: ${error.message}`);
    }
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    const hint = type === 'file' ? 'no backup was taken, and no file was changed' : CUT;
    const message = `cannot write ${name}: ${writeProblem(error)}`;
    throw new CommandError(EXIT.failed, message, [hint], error);
  } finally {
    unfinished = undefined;
  }
}

/** The partial backup file to delete if a signal arrives. */
let unfinished: string | undefined;

function stop(signal: (typeof SIGNALS)[number]): void {
  if (unfinished !== undefined) rmSync(unfinished, { force: true });
  endBy(signal);
}

/**
 * Deletes the partial file if a signal arrives. The signal listeners stay installed, because Node
 * drops a pending signal when its listener is removed.
 */
function removeOnSignal(partial: string): void {
  unfinished = partial;
  for (const signal of SIGNALS) {
    if (!process.listeners(signal).some((one) => one === stop)) process.once(signal, stop);
  }
}

/** Opens a pipe or device. A named pipe blocks until it has a reader. */
function openStream(name: string): Writable {
  const fd = openSync(name, 'a');
  refuseTerminal(fd);
  makePrivate(fd);
  return createWriteStream('', { fd });
}

/** Follows symlinks, even dangling ones, so the backup replaces the target and not the link. */
function behindLinks(name: string): string {
  if (lstatSync(name, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return name;
  return behindLinks(path.resolve(realpathSync(path.dirname(name)), readlinkSync(name)));
}

function isSameFile(one: Stats, other: Stats): boolean {
  return one.dev === other.dev && one.ino === other.ino;
}

function refuseTerminal(fd: number): void {
  if (!isatty(fd)) return;
  throw new UsageError('cannot write a backup to a terminal: name a FILE, or pipe it to a program');
}
