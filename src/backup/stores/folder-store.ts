/** Objects as files. Each is written in `.partial/`, fsynced, and then moved into place. */
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { link, mkdir, readdir, rename, rm, rmdir, stat, utimes } from 'node:fs/promises';
import path from 'node:path';
import { makeDurableDirectory } from '../../runtime/durable-directory.ts';
import { streamDurableFile } from '../../runtime/durable-file.ts';
import type { ByteStream } from '../../recovery/backup-streams.ts';
import {
  type Content,
  filesAmong,
  foldersAmong,
  listInOrder,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from './object-store.ts';

const PARTIAL = '.partial';
/** A writer touches its partial file this often, even while it waits for content. */
const TOUCH_MS = 5_000;
/** A partial file that was seen unchanged for this long was left by a crash. NFS caches for 60 s. */
const ABANDONED_MS = 120_000;
const REFUSALS = new Set(['EACCES', 'EEXIST', 'EISDIR', 'ENOTDIR', 'EPERM', 'EROFS']);

interface Sighting {
  readonly version: string;
  /** On the monotonic clock. */
  readonly sinceMs: number;
}

export class FolderStore implements ObjectStore {
  readonly mayKeepVersions = false;
  readonly #root: string;
  #partials = new Map<string, Sighting>();

  constructor(root: string) {
    this.#root = root;
  }

  locate(name: string): string {
    return path.join(this.#root, name);
  }

  async has(name: string): Promise<boolean> {
    return (await this.#ifPresent(name, stat(this.locate(name)))) !== undefined;
  }

  async *read(name: string): ByteStream {
    try {
      yield* createReadStream(this.locate(name));
    } catch (error) {
      throw this.#failure('read', name, error);
    }
  }

  write(name: string, content: Content): Promise<void> {
    return this.#write(name, content, rename);
  }

  create(name: string, content: Buffer): Promise<void> {
    return this.#write(name, content, (partial, file) =>
      link(partial, file).catch(async () => {
        // Fall back to a rename, because some network file systems have no hard links.
        if (!(await this.has(name))) await rename(partial, file);
      }),
    );
  }

  list(prefix: string, after?: string): AsyncIterable<StoredObject> {
    return listInOrder((start) => this.#entriesIn(start), prefix, after);
  }

  async folders(): Promise<readonly string[]> {
    return foldersAmong(await this.#entriesIn(''));
  }

  async files(): Promise<readonly StoredObject[]> {
    return filesAmong(await this.#entriesIn(''));
  }

  async #entriesIn(prefix: string): Promise<readonly StoredObject[]> {
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
    const entries = await this.#ifPresent(
      folder,
      readdir(this.locate(folder), { withFileTypes: true }),
    );
    const found = (entries ?? []).map(async (entry) => {
      const name = folder + entry.name;
      if (entry.isDirectory()) return [{ name: `${name}/`, bytes: 0 }];
      if (!name.startsWith(prefix)) return [];
      // Another process may have deleted the file meanwhile.
      const stats = await this.#ifPresent(name, stat(this.locate(name)));
      return stats === undefined ? [] : [{ name, bytes: stats.size }];
    });
    return (await Promise.all(found)).flat();
  }

  async remove(name: string): Promise<void> {
    const file = this.locate(name);
    await rm(file, { force: true }).catch((error: unknown) => {
      throw this.#failure('delete', name, error);
    });
    // Remove the parent folder if it is now empty. Otherwise `rmdir` fails harmlessly.
    if (name.includes('/')) await rmdir(path.dirname(file)).catch(() => undefined);
  }

  async #write(
    name: string,
    content: Content,
    move: (from: string, to: string) => Promise<void>,
  ): Promise<void> {
    const [file, partial] = [this.locate(name), this.locate(`${PARTIAL}/${randomUUID()}`)];
    const touching = setInterval(() => {
      utimes(partial, new Date(), new Date()).catch(() => undefined);
    }, TOUCH_MS).unref();
    try {
      await this.#removeAbandoned();
      await mkdir(path.dirname(partial), { recursive: true, mode: 0o700 });
      const beforeMove = (): void => makeDurableDirectory(path.dirname(file));
      await streamDurableFile(file, content, { beforeMove, draft: partial, move });
    } catch (error) {
      throw this.#failure('write', name, error);
    } finally {
      clearInterval(touching);
    }
  }

  /** Never compares a file's time with a clock, since either may be wrong. Needs no free space. */
  async #removeAbandoned(): Promise<void> {
    const nowMs = performance.now();
    const partials = new Map<string, Sighting>();
    for await (const { name } of this.list(`${PARTIAL}/`)) {
      const found = await this.#ifPresent(name, stat(this.locate(name)));
      const version = `${found?.size} ${found?.mtimeMs}`;
      const known = this.#partials.get(name);
      const sinceMs = known?.version === version ? known.sinceMs : performance.now();
      if (nowMs - sinceMs > ABANDONED_MS) await rm(this.locate(name), { force: true });
      else partials.set(name, { version, sinceMs });
    }
    this.#partials = partials;
  }

  #ifPresent<Result>(name: string, read: Promise<Result>): Promise<Result | undefined> {
    return read.catch((error: unknown) => {
      if (codeOf(error) === 'ENOENT') return undefined;
      throw this.#failure('read', name, error);
    });
  }

  #failure(verb: string, name: string, error: unknown): unknown {
    if (!(error instanceof Error && 'syscall' in error)) return error;
    const code = codeOf(error);
    const message = `cannot ${verb} ${this.locate(name)}: ${error.message.split(',')[0]}`;
    // A rename fails if another process has just cleaned up the partial file, or the empty folder.
    if (code === 'ENOENT')
      return new StoreError(error.syscall === 'rename' ? 'unavailable' : 'missing', message);
    if (code === 'ENOSPC' || code === 'EDQUOT') return new StoreError('full', message);
    if (code === 'EIO' && verb === 'read') return new StoreError('unreadable', message);
    const hints =
      code === 'EROFS' ? ["under systemd, add the folder to the unit's ReadWritePaths="] : [];
    return new StoreError(REFUSALS.has(code) ? 'refused' : 'unavailable', message, ...hints);
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}
