/** Where backups and archives are kept: a folder, or a path in an S3 bucket. */
import type { ByteStream } from '../../recovery/backup-streams.ts';

export type Content = Buffer | AsyncIterable<Buffer>;

export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
}

/** Names are relative, with `/` between folders. A failure of the store is a `StoreError`. */
export interface ObjectStore {
  /** Whether a replaced object may be kept as a version. A server can cap or forbid that. */
  readonly mayKeepVersions: boolean;
  /** The path or URL of an object, for messages. */
  locate(name: string): string;
  has(name: string): Promise<boolean>;
  read(name: string): ByteStream;
  /** Writes atomically and durably. If `content` throws, nothing changes. */
  write(name: string, content: Content): Promise<void>;
  /** Writes an object unless it exists. */
  create(name: string, content: Buffer): Promise<void>;
  /** Yields the objects whose names begin with `prefix` and sort after `after`, in order. */
  list(prefix: string, after?: string): AsyncIterable<StoredObject>;
  /** The names of the folders at the top. */
  folders(): Promise<readonly string[]>;
  /** The objects at the top. */
  files(): Promise<readonly StoredObject[]>;
  remove(name: string): Promise<void>;
}

export class StoreError extends Error {
  override readonly name = 'StoreError';
  /**
   * The kind of failure. `missing` and `unreadable` concern one object. `refused` needs an
   * operator's action, such as fixing credentials. `unavailable` may be transient, and `full` lasts
   * until something is deleted. `misconfigured` means that the location or a variable is invalid.
   */
  readonly kind: 'missing' | 'unreadable' | 'refused' | 'unavailable' | 'full' | 'misconfigured';
  /** What to do about it. */
  readonly hints: readonly string[];

  constructor(kind: StoreError['kind'], message: string, ...hints: readonly string[]) {
    super(message);
    this.kind = kind;
    this.hints = hints;
  }
}

export function isMissing(error: unknown): boolean {
  return error instanceof StoreError && error.kind === 'missing';
}

/**
 * Implements `list` folder by folder, because neither a file system nor every S3 server lists in
 * order. `entriesIn` lists one folder, with whole names; those of subfolders end with a slash.
 */
export async function* listInOrder(
  entriesIn: (prefix: string) => Promise<readonly StoredObject[]>,
  prefix: string,
  after = '',
): AsyncIterable<StoredObject> {
  const entries = new Map((await entriesIn(prefix)).map(({ bytes, name }) => [name, bytes]));
  for (const [name, bytes] of [...entries].toSorted(([one], [other]) => (one < other ? -1 : 1))) {
    if (name === prefix || !name.startsWith(prefix)) continue;
    if (name.endsWith('/')) {
      if (name > after || after.startsWith(name)) yield* listInOrder(entriesIn, name, after);
    } else if (name > after) yield { name, bytes };
  }
}

export function foldersAmong(entries: readonly StoredObject[]): readonly string[] {
  return entries.flatMap(({ name }) => (name.endsWith('/') ? name.slice(0, -1) : []));
}

export function filesAmong(entries: readonly StoredObject[]): readonly StoredObject[] {
  return entries.filter(({ name }) => !name.endsWith('/'));
}

export async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}
