/** An object store in memory that can be slow, full, down or locked, and can lose responses. */
import {
  collect,
  type Content,
  type ObjectStore,
  StoreError,
} from '../../../../src/backup/stores/object-store.ts';
import type { ByteStream } from '../../../../src/recovery/backup-streams.ts';

/** Carries one request of a process to the destination, and its response back. */
export type Carrier = <Result>(request: () => Result) => Promise<Result>;

/** Is told what a process has done to the destination. */
export interface StoreWatcher {
  stored(name: string, content: Buffer): void;
  removes(name: string): void;
}

export class Destination {
  readonly objects = new Map<string, Buffer>();
  /** Like a bucket under a lock, it refuses to replace an object. Otherwise it is like a folder. */
  readonly isLocked: boolean;
  isFull = false;

  constructor(isLocked: boolean) {
    this.isLocked = isLocked;
  }

  open(carry: Carrier = async (request) => request(), watcher?: StoreWatcher): ObjectStore {
    const { objects } = this;
    const put = (name: string, content: Buffer): void => {
      if (this.isFull) throw new StoreError('full', 'the destination is full');
      if (this.isLocked && objects.has(name)) throw new StoreError('refused', `${name} is locked`);
      objects.set(name, content);
      watcher?.stored(name, content);
    };
    return {
      mayKeepVersions: this.isLocked,
      locate: (name) => name,
      has: (name) => carry(() => objects.has(name)),
      async *read(name) {
        const content = await carry(() => objects.get(name));
        if (content === undefined) throw new StoreError('missing', `${name} is missing`);
        yield content;
      },
      write: async (name, content) => {
        const bytes = await bytesOf(content);
        await carry(() => put(name, bytes));
      },
      create: (name, content) => carry(() => void (objects.has(name) || put(name, content))),
      async *list(prefix, after = '') {
        yield* await carry(() => {
          const names = [...objects.keys()].filter(
            (name) => name.startsWith(prefix) && name > after,
          );
          return names.toSorted().map((name) => ({ name, bytes: objects.get(name)?.length ?? 0 }));
        });
      },
      folders: () =>
        carry(() => [
          ...new Set([...objects.keys()].flatMap((name) => name.split('/', 2).slice(0, -1))),
        ]),
      files: () =>
        carry(() =>
          [...objects].flatMap(([name, { length }]) =>
            name.includes('/') ? [] : { name, bytes: length },
          ),
        ),
      remove: (name) =>
        carry(() => {
          if (objects.has(name)) watcher?.removes(name);
          objects.delete(name);
        }),
    };
  }
}

export async function bytesOf(content: Content): Promise<Buffer> {
  return Buffer.isBuffer(content) ? content : Buffer.concat(await collect(content));
}

export async function* streamOf(bytes: Buffer): ByteStream {
  yield bytes;
}
