/**
 * The files of a database in memory. They behave as badly as files.ts allows. Like the database,
 * they have no clock and no randomness of their own.
 */
import type {
  FileDone,
  FileRange,
  Files,
  ListDone,
  ReadDone,
} from '../../../src/storage/database/files.ts';
import { DamagedStateError } from '../../../src/storage/database/storage-error.ts';

/** Operation kinds for fault injection: a write or sync, a blocking read, or an async read. */
export type Operation = 'write' | 'get' | 'scan';

export interface FileOperation {
  readonly type: Exclude<keyof Files, 'readNow'>;
  /** The file that the operation changes or syncs. */
  readonly name?: string;
}

export interface MemoryDisk {
  /** Runs a completion later, unless there is a crash first. */
  complete(operation: FileOperation, run: () => void): void;
  fail(operation: Operation): Error | undefined;
}

export interface FilesCrash {
  /**
   * Returns an integer below its argument, to decide which unsynced data survives the crash. If
   * absent, none survives.
   */
  readonly choose?: ((below: number) => number) | undefined;
  /** Simulates a process crash without power loss: unsynced data survives but stays unsynced. */
  readonly keepsPower?: boolean;
}

/** File contents, keyed by file name. */
export type FileContents = ReadonlyMap<string, Buffer>;

interface Write {
  readonly position: number;
  readonly bytes: Buffer;
}

interface MemoryFile {
  visible: Content;
  /** The file's synced content. Undefined until the first sync. */
  durable: Content | undefined;
  unsynced: Write[];
}

/** Maximum number of pieces in a torn write. Each is kept, lost or corrupted independently. */
const MAX_PIECES = 4;
const FATES = ['kept', 'kept', 'lost', 'lost', 'zeros', 'garbage'] as const;

export class MemoryFiles implements Files {
  readonly #disk: MemoryDisk;
  readonly #files = new Map<string, MemoryFile>();
  /** The effects of operations in progress. A crash may let any of them happen. */
  readonly #underWay = new Set<(share: number) => void>();
  #failedSync: Error | undefined;

  constructor(disk: MemoryDisk) {
    this.#disk = disk;
  }

  /** The length of each file, as reads see it. */
  get sizes(): ReadonlyMap<string, number> {
    return new Map([...this.#files].map(([name, { visible }]) => [name, visible.length]));
  }

  list(done: ListDone): void {
    const error = this.#disk.fail('scan');
    this.#disk.complete({ type: 'list' }, () =>
      done(error, error === undefined ? this.sizes : new Map()),
    );
  }

  write(name: string, position: number, parts: readonly Uint8Array[], done: FileDone): void {
    const bytes = Buffer.concat(parts);
    const error = this.#disk.fail('write');
    const effect = (share: number): void => {
      const file = this.#files.get(name) ?? this.#create(name);
      const write = { position, bytes: bytes.subarray(0, Math.floor(share * bytes.length)) };
      file.visible.write(write);
      file.unsynced.push(write);
    };
    this.#start({ type: 'write', name }, effect, () => {
      effect(error === undefined ? 1 : 0.5);
      done(error);
    });
  }

  sync(name: string, done: FileDone): void {
    const file = this.#files.get(name);
    const writes = new Set(file?.unsynced);
    const failure = this.#disk.fail('write');
    this.#disk.complete({ type: 'sync', name }, () => {
      const error = this.#syncError(failure) ?? (file === undefined ? missing(name) : undefined);
      if (file !== undefined && error === undefined) makeDurable(file, writes);
      done(error);
    });
  }

  /** Reads at completion time, so a file that was removed after the call counts as missing. */
  read(ranges: readonly FileRange[], done: ReadDone): void {
    const error = this.#disk.fail('scan');
    this.#disk.complete({ type: 'read' }, () => {
      done(error, error === undefined ? ranges.map((range) => this.#read(range)) : []);
    });
  }

  readNow(range: FileRange): Buffer {
    const error = this.#disk.fail('get');
    if (error !== undefined) throw error;
    return this.#read(range);
  }

  truncate(name: string, length: number, done: FileDone): void {
    const failure = this.#disk.fail('write');
    const effect = (): void => {
      const file = this.#files.get(name);
      if (file === undefined) return;
      file.visible.resize(length);
      file.durable = new Content(file.visible.bytes);
      file.unsynced = [];
    };
    this.#start({ type: 'truncate', name }, effect, () => {
      const error = this.#syncError(failure) ?? (this.#files.has(name) ? undefined : missing(name));
      if (error === undefined) effect();
      done(error);
    });
  }

  remove(name: string, done: FileDone): void {
    const failure = this.#disk.fail('write');
    const effect = (): void => void this.#files.delete(name);
    this.#start({ type: 'remove', name }, effect, () => {
      const error = this.#syncError(failure);
      if (error === undefined) effect();
      done(error);
    });
  }

  /** Simulates the effect of a crash on the files. Called by `MemoryDatabase.crash`. */
  crash({ choose, keepsPower = false }: FilesCrash): void {
    for (const effect of this.#underWay) {
      if (choose?.(2) === 1) effect(Math.min(1, choose(200) / 100));
    }
    this.#underWay.clear();
    this.close();
    if (keepsPower) return;
    for (const [name, file] of this.#files) {
      if (file.durable === undefined && (choose === undefined || choose(3) === 0)) {
        this.#files.delete(name);
      } else if (file.durable === undefined || file.unsynced.length > 0) {
        const left = file.durable ?? new Content();
        if (choose !== undefined) for (const write of file.unsynced) tear(write, left, choose);
        this.#files.set(name, fileOf(left.bytes));
      }
    }
  }

  /** Forgets a failed sync, as reopening real files would. */
  close(): void {
    this.#failedSync = undefined;
  }

  /** Copies the file contents that would survive a worst-case power failure now. */
  durableCopy(): Map<string, Buffer> {
    const copy = new Map<string, Buffer>();
    for (const [name, { durable }] of this.#files) {
      if (durable !== undefined) copy.set(name, Buffer.from(durable.bytes));
    }
    return copy;
  }

  /** Replaces all files with an older copy, or with nothing. Call it after a crash. */
  replace(copy: FileContents = new Map()): void {
    this.close();
    this.#underWay.clear();
    this.#files.clear();
    for (const [name, bytes] of copy) this.#files.set(name, fileOf(bytes));
  }

  /** Simulates silent corruption by overwriting bytes of a file. The file keeps its length. */
  damage(name: string, position: number, bytes: Uint8Array): void {
    const file = this.#files.get(name);
    for (const content of [file?.visible, file?.durable]) {
      const target = content?.bytes.subarray(position);
      target?.set(bytes.subarray(0, target.length));
    }
  }

  /** Simulates data loss: truncates a file, or deletes it if `length` is undefined. */
  shorten(name: string, length: number | undefined): void {
    const file = this.#files.get(name);
    if (length === undefined) this.#files.delete(name);
    else
      for (const one of [file?.visible, file?.durable]) one?.resize(Math.min(one.length, length));
  }

  #create(name: string): MemoryFile {
    const file = { visible: new Content(), durable: undefined, unsynced: [] };
    this.#files.set(name, file);
    return file;
  }

  #read({ name, position, length }: FileRange): Buffer {
    const bytes = this.#files.get(name)?.visible.bytes.subarray(position, position + length);
    return bytes === undefined ? Buffer.alloc(0) : Buffer.from(bytes);
  }

  #start(operation: FileOperation, effect: (share: number) => void, complete: () => void): void {
    this.#underWay.add(effect);
    this.#disk.complete(operation, () => {
      this.#underWay.delete(effect);
      complete();
    });
  }

  #syncError(failure: Error | undefined): Error | undefined {
    this.#failedSync ??= failure;
    return this.#failedSync;
  }
}

function missing(name: string): DamagedStateError {
  return new DamagedStateError(`the state's file ${name}`, 'it is missing');
}

function fileOf(bytes: Buffer): MemoryFile {
  return { visible: new Content(bytes), durable: new Content(bytes), unsynced: [] };
}

function makeDurable(file: MemoryFile, writes: ReadonlySet<Write>): void {
  file.durable ??= new Content();
  for (const write of file.unsynced) if (writes.has(write)) file.durable.write(write);
  file.unsynced = file.unsynced.filter((write) => !writes.has(write));
}

/** Simulates a torn write: applies to `content` the pieces that a power cut leaves behind. */
function tear(write: Write, content: Content, choose: (below: number) => number): void {
  const { length } = write.bytes;
  for (let pieces = 1 + choose(MAX_PIECES), from = 0; pieces > 0; pieces -= 1) {
    const to = pieces === 1 ? length : from + choose(length - from + 1);
    const bytes = Buffer.from(write.bytes.subarray(from, to));
    const fate = FATES[choose(FATES.length)];
    if (fate === 'zeros') bytes.fill(0);
    if (fate === 'garbage') bytes.fill(Uint8Array.from({ length: 7 }, () => choose(256)));
    if (fate !== 'lost') content.write({ position: write.position + from, bytes });
    from = to;
  }
}

/** A growable byte buffer with amortized appends. */
class Content {
  #buffer: Buffer;
  length: number;

  constructor(bytes: Uint8Array = new Uint8Array()) {
    this.#buffer = Buffer.from(bytes);
    this.length = bytes.length;
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.length);
  }

  write({ position, bytes }: Write): void {
    if (bytes.length === 0) return;
    this.resize(Math.max(this.length, position + bytes.length));
    this.#buffer.set(bytes, position);
  }

  /** Truncates the content, or extends it with zeros. */
  resize(length: number): void {
    if (length > this.#buffer.length) this.#buffer = Buffer.concat([this.bytes], 2 * length);
    else if (length > this.length) this.#buffer.fill(0, this.length, length);
    this.length = length;
  }
}
