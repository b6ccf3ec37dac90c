/**
 * Writes a backup to its destination. A file is written under a temporary name, read back and
 * verified, and only then renamed, so the final name always holds a good backup. A pipe or device
 * cannot be read back, so its data is verified while streaming.
 */
import { once } from 'node:events';
import {
  createWriteStream,
  fstatSync,
  lstatSync,
  openSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
} from 'node:fs';
import { constants } from 'node:os';
import path from 'node:path';
import { PassThrough, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { isatty } from 'node:tty';
import { createGzip } from 'node:zlib';
import { needWholeOutput, writeProblem } from '../../process/lost-output.ts';
import { StorageError } from '../../storage/database/storage-error.ts';
import { syncDirectory } from '../../storage/directory/durable-file.ts';
import { inputStream } from '../../storage/directory/input-stream.ts';
import { checkBackup, type CheckedBackup } from '../../storage/directory/restore-backup.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';

export interface Target {
  readonly type: 'output' | 'stream' | 'file';
  /** The destination as the user typed it. */
  readonly name: string;
}

/** A download that starts on its first read. Throws only `CommandError` or `SynodError`. */
type Download = AsyncGenerator<Buffer, void, undefined>;

export const PARTIAL = '.partial';
const STDOUT = 1;
/** Matches file descriptor paths such as `/dev/fd/3`, which are always written as streams. */
const DESCRIPTOR = /^\/(dev\/stderr|(dev|proc\/self)\/fd\/\d+)$/;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
const SIGNALLED = 128;
const CUT = 'the backup is incomplete: delete what was written, and take another';

/** Classifies a backup destination, and throws if it cannot be used. */
export function targetOf(name: string, mayReplace: boolean): Target {
  const found = name === '-' ? undefined : statSync(name, { throwIfNoEntry: false });
  if (name === '-' || (found !== undefined && isSameFile(found, fstatSync(STDOUT)))) {
    refuseTerminal(STDOUT);
    return { type: 'output', name };
  }
  if (found?.isDirectory() === true || name.endsWith(path.sep)) {
    const example = `synod backup ${path.join(name, 'today.backup')}`;
    throw new UsageError(`${name} is a folder: name a file in it, as in "${example}"`);
  }
  if (found === undefined) return { type: 'file', name };
  if (found.isFIFO() || found.isCharacterDevice() || DESCRIPTOR.test(name)) {
    return { type: 'stream', name };
  }
  if (!found.isFile()) throw new UsageError(`${name} is a disk or a socket: name a file or a pipe`);
  if (mayReplace) return { type: 'file', name };
  throw new UsageError(`${name} exists: choose another name, or replace it with --force`);
}

/** Writes and verifies a backup, gzipping it if the destination's name ends in `.gz`. */
export async function writeBackup(target: Target, download: Download): Promise<CheckedBackup> {
  const { name, type } = target;
  try {
    if (type === 'file') return await writeFile(name, download);
    if (type === 'output') needWholeOutput(CUT);
    return await writeStream(name, download, type === 'output' ? process.stdout : openStream(name));
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    const hint = type === 'file' ? 'no backup was taken, and no file was changed' : CUT;
    const message = `cannot write ${name}: ${writeProblem(error)}`;
    throw new CommandError(EXIT.failed, message, [hint], error);
  }
}

/** The partial backup file to delete if a signal arrives. */
let unfinished: string | undefined;

function stop(signal: (typeof SIGNALS)[number]): void {
  if (unfinished !== undefined) rmSync(unfinished, { force: true });
  process.kill(process.pid, signal);
  // PID 1 in a container survives the signal, so exit explicitly.
  process.exit(SIGNALLED + constants.signals[signal]);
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

async function writeFile(name: string, download: Download): Promise<CheckedBackup> {
  const file = behindLinks(name);
  const partial = file + PARTIAL;
  const remove = (): void => rmSync(partial, { force: true });
  removeOnSignal(partial);
  try {
    // A partial file left by SIGKILL may have the wrong permissions, or be a link.
    remove();
    const sink = createWriteStream('', { fd: openSync(partial, 'wx', 0o600), flush: true });
    await pipeline(download, packerFor(name), sink);
    const checked = await verified(inputStream(partial));
    renameSync(partial, file);
    syncDirectory(path.dirname(file));
    return checked;
  } finally {
    unfinished = undefined;
    remove();
  }
}

async function writeStream(name: string, from: Download, sink: Writable): Promise<CheckedBackup> {
  const packer = packerFor(name);
  // Leave standard output open; it closes when the process exits.
  const written = pipeline(packer, sink, { end: sink !== process.stdout });
  async function* forwarded(): Download {
    for await (const chunk of from) {
      yield chunk;
      if (!packer.write(chunk)) await Promise.race([once(packer, 'drain'), written]);
    }
  }
  const checked = verified(forwarded()).finally(() => packer.end());
  return (await Promise.all([checked, written]))[0];
}

/** Opens a pipe or device. A named pipe blocks until it has a reader. */
function openStream(name: string): Writable {
  const fd = openSync(name, 'a');
  refuseTerminal(fd);
  return createWriteStream('', { fd });
}

function packerFor(name: string): PassThrough {
  return name.endsWith('.gz') ? createGzip() : new PassThrough();
}

async function verified(stream: Download): Promise<CheckedBackup> {
  try {
    return await checkBackup(stream);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    throw new CommandError(EXIT.notDone, `the downloaded backup is corrupt: ${error.message}`);
  }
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
