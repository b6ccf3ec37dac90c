/** Keeps the descriptors of recently used files open, because opening costs more than a read. */
import { close, closeSync, constants, open, openSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Descriptor cache size: 16 GiB of full-size segments. Files in use may exceed this limit. */
const MAX_OPEN_FILES = 256;
const OWNER_ONLY = 0o600;

const openFile = promisify(open);
const closeFile = promisify(close);

export interface OpenFile {
  readonly descriptor: number;
  /**
   * Number of writes not yet fsynced. The file stays open meanwhile, because Linux may not report a
   * failed write to a descriptor that was opened after it.
   */
  unsyncedWrites: number;
  isNameDurable: boolean;
  users: number;
}

export class OpenFiles {
  readonly #folder: string;
  readonly #own: (operation: Promise<void>) => void;
  /** Open files in LRU order, least recently used first. */
  readonly #files = new Map<string, OpenFile>();
  /** Counts `forget` calls, so that a file removed while being opened is not cached. */
  #forgotten = 0;

  /** The `own` callback receives each background operation, so the caller can await it. */
  constructor(folder: string, own: (operation: Promise<void>) => void) {
    this.#folder = folder;
    this.#own = own;
  }

  /** Runs `work` on the open file. Rejects with ENOENT if it is missing and `creates` is false. */
  async use<T>(name: string, creates: boolean, work: (file: OpenFile) => Promise<T>): Promise<T> {
    const file = this.#take(name) ?? (await this.#open(name, creates));
    try {
      return await work(file);
    } finally {
      this.#release(name, file);
    }
  }

  useNow<T>(name: string, work: (file: OpenFile) => T): T {
    const file =
      this.#take(name) ?? this.#add(name, openSync(join(this.#folder, name), constants.O_RDWR));
    try {
      return work(file);
    } finally {
      this.#release(name, file);
    }
  }

  /** Evicts a file from the descriptor cache, and closes it once it is no longer in use. */
  forget(name: string): void {
    const file = this.#files.get(name);
    this.#forgotten += 1;
    this.#files.delete(name);
    if (file?.users === 0) this.#close(file.descriptor);
  }

  /** Closes all cached descriptors. No file may be in use. */
  closeAll(): void {
    for (const { descriptor } of this.#files.values()) closeSync(descriptor);
    this.#files.clear();
  }

  #take(name: string): OpenFile | undefined {
    const file = this.#files.get(name);
    if (file === undefined) return undefined;
    file.users += 1;
    this.#files.delete(name);
    this.#files.set(name, file);
    return file;
  }

  async #open(name: string, creates: boolean): Promise<OpenFile> {
    const flags = constants.O_RDWR | (creates ? constants.O_CREAT : 0);
    for (;;) {
      const forgotten = this.#forgotten;
      const descriptor = await openFile(join(this.#folder, name), flags, OWNER_ONLY);
      const other = this.#take(name);
      if (other === undefined && forgotten === this.#forgotten) return this.#add(name, descriptor);
      this.#close(descriptor);
      if (other !== undefined) return other;
    }
  }

  #add(name: string, descriptor: number): OpenFile {
    for (const [oldName, old] of this.#files) {
      if (this.#files.size < MAX_OPEN_FILES) break;
      if (old.users > 0 || old.unsyncedWrites > 0) continue;
      this.#files.delete(oldName);
      this.#close(old.descriptor);
    }
    const file = { descriptor, unsyncedWrites: 0, isNameDurable: false, users: 1 };
    this.#files.set(name, file);
    return file;
  }

  #release(name: string, file: OpenFile): void {
    file.users -= 1;
    if (file.users === 0 && this.#files.get(name) !== file) this.#close(file.descriptor);
  }

  /**
   * Closes a descriptor asynchronously, because freeing a deleted file's blocks is slow. Errors are
   * ignored: they cannot affect synced data, and the descriptor is released anyway.
   */
  #close(descriptor: number): void {
    this.#own(closeFile(descriptor).catch(() => undefined));
  }
}
