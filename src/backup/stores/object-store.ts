/** Where backups and archives are kept: a folder, or a path in an S3 bucket. */
import { CommandError, EXIT } from '../../process/exit-status.ts';
import type { ByteStream } from '../../storage/state/backup-streams.ts';

export type Content = Buffer | AsyncIterable<Buffer>;

/** Names are relative, with `/` between folders. A failure of the store is a `StoreError`. */
export interface ObjectStore {
  /** The path or URL of an object, for messages. */
  locate(name: string): string;
  has(name: string): Promise<boolean>;
  read(name: string): ByteStream;
  /** Writes atomically and durably. If `content` throws, nothing changes. */
  write(name: string, content: Content): Promise<void>;
  /** Writes an object unless it exists. */
  create(name: string, content: Buffer): Promise<void>;
  /** Yields the names that begin with `prefix` and sort after `after`, in order. */
  list(prefix: string, after?: string): AsyncIterable<string>;
  remove(name: string): Promise<void>;
}

export class StoreError extends CommandError {
  /**
   * The kind of failure. `missing` and `unreadable` concern one object. `refused` needs an
   * operator's action, such as fixing credentials. `unavailable` may be transient.
   */
  readonly kind: 'missing' | 'unreadable' | 'refused' | 'unavailable';

  constructor(kind: StoreError['kind'], message: string, ...hints: readonly string[]) {
    super(kind === 'unavailable' ? EXIT.notDone : EXIT.failed, message, hints);
    this.kind = kind;
  }
}

export function isMissing(error: unknown): boolean {
  return error instanceof StoreError && error.kind === 'missing';
}

/**
 * Implements `list` folder by folder, because neither a file system nor every S3 server lists in
 * order. `namesIn` gives the whole names in one folder; those of subfolders end with a slash.
 */
export async function* listInOrder(
  namesIn: (prefix: string) => Promise<readonly string[]>,
  prefix: string,
  after = '',
): AsyncIterable<string> {
  const names = (await namesIn(prefix)).filter((name) => name > prefix && name.startsWith(prefix));
  for (const name of [...new Set(names)].toSorted()) {
    if (name.endsWith('/')) {
      if (name > after || after.startsWith(name)) yield* listInOrder(namesIn, name, after);
    } else if (name > after) yield name;
  }
}

export async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}
