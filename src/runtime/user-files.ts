/**
 * Writes files for people, such as certificates, tokens and settings. When a function returns, its
 * files survive a power cut. If the power is cut earlier, they are entirely old or entirely new.
 */
import fs from 'node:fs';
import path from 'node:path';
import { makeDurableDirectory, syncDirectory } from './durable-directory.ts';
import { writeDurableFile } from './durable-file.ts';

export interface UserFile {
  readonly path: string;
  readonly content: string | Uint8Array;
  /** The default lets only the owner read it. */
  readonly mode?: number;
}

export const READABLE_BY_ALL = 0o644;
const OWNER_ONLY = 0o600;
const OPEN_FOLDER = 0o755;
/** How Windows, FAT and some network file systems refuse links, or the sync of a folder. */
const UNSUPPORTED = /^(?:EPERM|EACCES|EINVAL|EISDIR|ENOSYS|ENOTSUP)$/;
/** The folder that holds both versions while `replaceTogether` runs, and after it was cut short. */
const WORK = '.replacing';

export function makeFolder(folder: string, mode?: number): void {
  makeDurableDirectory(folder, syncFolder, mode);
}

export function syncFolder(folder: string): void {
  isSupported(() => syncDirectory(folder));
}

/** Creates a file, or replaces it. Through a link, it replaces the link's target. */
export function replaceFile(file: UserFile): void {
  const target = fs.existsSync(file.path) ? fs.realpathSync(file.path) : file.path;
  write({ ...file, path: target }, fs.renameSync);
}

/** Creates a file. Throws `EEXIST` if there is one. */
export function createFile(file: UserFile): void {
  write(file, (draft) => {
    if (!isSupported(() => fs.linkSync(draft, file.path))) writeNew(file);
  });
}

/**
 * Replaces files in or below `folder` in one step, such as a certificate and its key. No system
 * call does that, so each first becomes a link that leads through one more link, which is then
 * switched. Without links, as on FAT, they change one after the other.
 */
export function replaceTogether(folder: string, files: readonly UserFile[]): void {
  const work = path.resolve(folder, WORK);
  const inWork = (version: string, file: string): string =>
    path.join(work, version, path.relative(folder, file));
  const put = (version: string, file: UserFile): void => {
    makeFolder(path.dirname(inWork(version, file.path)), OPEN_FOLDER);
    replaceFile({ ...file, path: inWork(version, file.path) });
  };
  const link = (target: string, name: string): void => {
    fs.symlinkSync(target, path.join(work, 'link'));
    fs.renameSync(path.join(work, 'link'), name);
    syncFolder(path.dirname(name));
  };
  endReplacement(folder);
  try {
    for (const file of files) {
      put('new', file);
      const old = fs.statSync(file.path, { throwIfNoEntry: false });
      if (old) put('old', { path: file.path, content: fs.readFileSync(file.path), mode: old.mode });
    }
    if (isSupported(() => link('old', path.join(work, 'current')))) {
      for (const { path: name } of files) {
        const from = fs.realpathSync(path.dirname(name));
        link(
          path.relative(
            from,
            path.join(fs.realpathSync(work), 'current', path.relative(folder, name)),
          ),
          name,
        );
      }
      link('new', path.join(work, 'current'));
    } else {
      for (const file of files) replaceFile(file);
    }
  } finally {
    endReplacement(folder);
  }
}

/** Turns the links of `replaceTogether` into plain files, with the content that they show now. */
function endReplacement(folder: string): void {
  const work = path.resolve(folder, WORK);
  const listed = path.join(work, 'new');
  const names = fs.existsSync(listed)
    ? fs.readdirSync(listed, { recursive: true, encoding: 'utf8' })
    : [];
  for (const file of names.map((name) => path.resolve(folder, name))) {
    const isLink = fs.lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink() === true;
    if (!isLink || !fs.readlinkSync(file).includes(WORK)) continue;
    if (fs.existsSync(file)) fs.renameSync(fs.realpathSync(file), file);
    else fs.unlinkSync(file);
    syncFolder(path.dirname(file));
  }
  fs.rmSync(work, { recursive: true, force: true });
}

function write(file: UserFile, move: (draft: string, file: string) => void): void {
  // The global loads on first use. An import would slow down each command that only reads a context.
  const random = Buffer.from(crypto.getRandomValues(new Uint8Array(6)));
  const draft = path.join(path.dirname(file.path), `.synod-${random.toString('hex')}.new`);
  try {
    writeDurableFile(file.path, file.content, { draft, mode: file.mode, move, syncFolder });
  } catch (error) {
    if (error instanceof Error) error.message = error.message.replace(draft, file.path);
    throw error;
  }
}

/** Writes and syncs a file that nobody reads yet. Syncing its folder is left to the caller. */
export function writeNew(
  { content, mode = OWNER_ONLY, path: file }: UserFile,
  beforeSync?: () => void,
): void {
  const descriptor = fs.openSync(file, 'wx', mode);
  try {
    fs.writeFileSync(descriptor, content);
    beforeSync?.();
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}

function isSupported(run: () => void): boolean {
  try {
    run();
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error && UNSUPPORTED.test(String(error.code)))
      return false;
    throw error;
  }
}
