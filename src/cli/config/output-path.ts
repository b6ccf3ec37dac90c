/**
 * The file or folder that `synod render` writes. A new version is checked, built where programs
 * that read the output do not find it, and then takes its place in one step.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { messageOf } from '../../runtime/errors.ts';
import { removeEntry } from '../../runtime/removal.ts';
import { syncFolder, writeNew } from '../../runtime/user-files.ts';
import { CURRENT, OutputFolder } from './output-folder.ts';
import { Drafts, OWNER_ONLY, PERMISSIONS } from './output-permissions.ts';
import { entriesOf, writeTrial } from './output-trial.ts';

/** The bytes of a file, or the files of a folder by their paths. */
export type Content = Buffer | ReadonlyMap<string, Buffer>;

export interface Steps {
  /** Gets the path of a copy of the new version, and may throw. */
  readonly check?: ((copy: string) => Promise<void>) | undefined;
  /** Whether a change sets `needsReload`. */
  readonly isReloaded?: boolean;
  readonly note?: (text: string) => void;
}

/** Versions of Node pad a shorter name of an abstract socket differently. */
const SOCKET_NAME_BYTES = 108;
const STICKY = 0o1000;

export class OutputPath {
  readonly path: string;
  /** `path`, without links above it. */
  readonly #real: string;
  readonly #parent: string;
  readonly #folder: OutputFolder | undefined;
  readonly #mode: number | undefined;
  /** Starts the names of drafts and of the reload mark. They lack the output's name and ending. */
  readonly #tag: string;

  /** Throws if the path cannot be used. */
  constructor(given: string, isFolder: boolean, mode: number | undefined) {
    const refuse = (problem: string) => new CommandError(EXIT.failed, `--to ${given}: ${problem}`);
    this.path = !isFolder && fs.existsSync(given) ? fs.realpathSync(given) : path.resolve(given);
    const parent = path.dirname(this.path);
    if (!fs.existsSync(parent)) throw refuse(`there is no folder ${parent}`);
    this.#parent = fs.realpathSync(parent);
    this.#real = path.join(this.#parent, path.basename(this.path));
    this.#folder = isFolder ? new OutputFolder(this.#real, mode) : undefined;
    this.#mode = mode;
    this.#tag = `.synod-${hashOf(`${path.basename(this.#parent)}/${path.basename(this.path)}`)}.`;
    const problem = this.#folder?.problem() ?? this.#problem();
    if (problem !== undefined) throw refuse(problem);
  }

  #problem(): string | undefined {
    if (!isWritable(this.#parent))
      return `this user must be able to create files in ${this.#parent}, to replace it in one step${this.#folder ? '. Or name a folder inside it' : ''}`;
    const isPlain = fs.lstatSync(this.#real, { throwIfNoEntry: false })?.isFile() ?? true;
    return isPlain || this.#folder ? undefined : 'this is no plain file';
  }

  /** Refuses if another `render` has the path, and clears away what a killed one has left. */
  async claim(): Promise<void> {
    if (process.platform === 'linux') await this.#lock();
    this.#tidy();
  }

  /** An abstract socket leaves no file, and ends with its process. */
  async #lock(): Promise<void> {
    const { dev, ino } = fs.statSync(this.#parent);
    const name = `\0synod-render-${hashOf([dev, ino, this.#real].join())}`;
    const server = createServer((socket) => socket.destroy()).unref();
    await once(server.listen(name.padEnd(SOCKET_NAME_BYTES, '-')), 'listening').catch((error) => {
      // A sandbox may forbid such sockets, and `render` works without one.
      if (messageOf(error).includes('EADDRINUSE'))
        throw new CommandError(EXIT.failed, `another render writes ${this.path}: stop that first`);
    });
  }

  /** Whether the last change still lacks its reload. A file says so, which outlasts a crash. */
  get needsReload(): boolean {
    return this.#reloadMarks().length > 0;
  }

  set needsReload(isNeeded: boolean) {
    if (!isNeeded) for (const mark of this.#reloadMarks()) removeEntry(mark);
    else if (!this.needsReload) {
      const mark = path.join(this.#parent, `${this.#tag}reload`);
      writeNew({ path: mark, content: '' });
      syncFolder(path.dirname(movedUp(mark)));
    }
  }

  /** Returns whether it has changed. */
  async replace(content: Content, steps: Steps = {}): Promise<boolean> {
    const files = Buffer.isBuffer(content) ? new Map([['', content]]) : content;
    const folder = this.#folder;
    try {
      if ([...files.keys()].some((name) => `${name}/`.startsWith(`${CURRENT}/`)))
        throw new Error(`render needs the name ${CURRENT} itself. Delete or rename that key`);
      if (folder?.needsRepair)
        await this.#withDrafts(steps, (drafts) => folder.repair(files, drafts));
      if (Buffer.isBuffer(content) ? this.#hasFile(content) : folder?.has(content)) return false;
      if (steps.check !== undefined) await this.#check(files, steps.check);
      await this.#withDrafts(steps, async (drafts) => {
        const publish = Buffer.isBuffer(content)
          ? this.#prepareFile(content, drafts)
          : folder?.prepare(content, drafts);
        if (steps.isReloaded) this.needsReload = true;
        await publish?.();
      });
      return true;
    } catch (error) {
      if (error instanceof CommandError) throw error;
      // A draft's name differs each time, and means nothing to the reader.
      const cause = messageOf(error).replaceAll(/(?<=\.synod-)[\da-f]+(?:\.new-\w+)?/g, '*');
      throw new CommandError(EXIT.failed, `cannot write ${this.path}: ${cause.trim()}`);
    }
  }

  #hasFile(content: Buffer): boolean {
    const stat = fs.statSync(this.#real, { throwIfNoEntry: false });
    if (stat === undefined) return false;
    const hasMode = this.#mode === undefined || (stat.mode & PERMISSIONS) === this.#mode;
    return hasMode && fs.readFileSync(this.#real).equals(content);
  }

  #prepareFile(content: Buffer, drafts: Drafts): () => Promise<void> {
    const draft = path.join(drafts.work, 'draft');
    const like = fs.statSync(this.#real, { throwIfNoEntry: false });
    const mode = this.#mode ?? (like?.mode ?? OWNER_ONLY) & PERMISSIONS;
    drafts.write([{ path: draft, content, old: like && this.#real, like, mode }]);
    return async () => {
      await fs.promises.rename(draft, this.#real);
      syncFolder(this.#parent);
    };
  }

  async #check(
    files: ReadonlyMap<string, Buffer>,
    check: (copy: string) => Promise<void>,
  ): Promise<void> {
    const trial = fs.mkdtempSync(this.#trialPrefix());
    try {
      const mode = this.#mode ?? fs.statSync(this.#real, { throwIfNoEntry: false })?.mode;
      await check(writeTrial(trial, this.#real, files, mode ?? OWNER_ONLY));
    } finally {
      removeEntry(trial);
    }
  }

  /** A container with a read-only root can still write to /dev/shm. */
  #trialPrefix(): string {
    const temporary = [tmpdir(), '/dev/shm'].find(isWritable) ?? tmpdir();
    return path.resolve(temporary, `.synod-${hashOf(this.#real)}.new-`);
  }

  /** The work folder is made beside the output, to inherit the group and the default ACL there. */
  async #withDrafts({ note }: Steps, use: (drafts: Drafts) => unknown): Promise<void> {
    const work = movedUp(fs.mkdtempSync(path.join(this.#parent, `${this.#tag}new-`)));
    const drafts = new Drafts(work, this.#mode !== undefined);
    try {
      await use(drafts);
      for (const text of drafts.notes) note?.(`${this.path}: ${text}`);
    } finally {
      removeEntry(work);
    }
  }

  #tidy(): void {
    for (const prefix of [...this.#places(`${this.#tag}new-`), this.#trialPrefix()])
      for (const entry of entriesOf(path.dirname(prefix)))
        if (entry.startsWith(prefix) && isOwn(entry)) removeEntry(entry);
    // The reload marks and drafts of version 0.8.0 end in the output's name.
    for (const entry of entriesOf(this.#parent)) {
      const [, kind, of] = /^\.synod-(reload|[\da-f]{8})-(.*)$/s.exec(path.basename(entry)) ?? [];
      if (of !== path.basename(this.path) || fs.lstatSync(entry).isDirectory()) continue;
      if (kind === 'reload') this.needsReload = true;
      removeEntry(entry);
    }
  }

  #reloadMarks(): string[] {
    // In a shared folder such as /tmp, anybody could have made one.
    return this.#places(`${this.#tag}reload`).filter(
      (mark) =>
        fs.existsSync(mark) &&
        (isOwn(mark) || (fs.statSync(path.dirname(mark)).mode & STICKY) === 0),
    );
  }

  #places(name: string): string[] {
    return [...new Set([this.#parent, path.dirname(this.#parent)])].map((place) =>
      path.join(place, name),
    );
  }
}

function isOwn(entry: string): boolean {
  return fs.lstatSync(entry).uid === process.getuid?.();
}

/** Moves it out of reach of a pattern such as `conf.d/*`, unless a mount or a right forbids that. */
function movedUp(entry: string): string {
  const above = path.join(entry, '../..', path.basename(entry));
  try {
    fs.renameSync(entry, above);
    return above;
  } catch {
    return entry;
  }
}

function isWritable(folder: string): boolean {
  try {
    fs.accessSync(folder, fs.constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}
