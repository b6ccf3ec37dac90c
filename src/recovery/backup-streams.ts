/** Backups as streams of bytes: reads one, verifies one, or makes one from a local state. */
import { assert } from '../runtime/assert.ts';
import type { Level } from '../paxos/cluster-level.ts';
import {
  type BackupHead,
  BackupWriter,
  checkBytes,
  readBackup,
} from '../storage/state/backup-file.ts';
import { ItemStream } from './item-stream.ts';
import type { StatePart } from '../storage/state/state-view.ts';
import type { Engine } from '../storage/engine/engine.ts';
import { lastLevelOf } from '../storage/directory/unused-numbers.ts';
import { SHORT_REVISIONS } from '../levels/applying-table.ts';

export type ByteStream = AsyncGenerator<Buffer, void, undefined>;

export interface OpenedBackup {
  readonly head: BackupHead;
  readonly level: Level;
  readonly content: ItemStream;
}

export interface CheckedBackup {
  readonly head: BackupHead;
  /** Number of client keys in the backup. */
  readonly keys: number;
}

const FRAME_BYTES = 256 * 1024;

/** Opens a backup, passes it to the `use` callback, and closes the stream afterwards. */
export async function withBackup<Result>(
  stream: ByteStream,
  use: (backup: OpenedBackup) => Promise<Result>,
): Promise<Result> {
  try {
    const { frames, head, level } = await readBackup(stream);
    return await use({ head, level, content: new ItemStream('backup', head.slot, frames) });
  } finally {
    await stream.return();
  }
}

/** Reads a backup's header. The returned stream still includes it. */
export async function peekHead(source: ByteStream): Promise<{ head: BackupHead; all: ByteStream }> {
  const read: Buffer[] = [];
  async function* tapped(): ByteStream {
    for (let next = await source.next(); next.done !== true; next = await source.next()) {
      read.push(next.value);
      yield next.value;
    }
  }
  async function* all(): ByteStream {
    yield* read;
    yield* source;
  }
  return { head: (await readBackup(tapped())).head, all: all() };
}

/** Finds a damaged or truncated backup at little cost, ahead of a reader that verifies it all. */
export async function checkChecksum(stream: ByteStream): Promise<void> {
  try {
    await checkBytes(stream);
  } finally {
    await stream.return();
  }
}

/** Verifies a whole backup. Rejects with a `StorageError` if it is damaged or incomplete. */
export function checkBackup(stream: ByteStream): Promise<CheckedBackup> {
  return withBackup(stream, async ({ content, head }) => {
    while ((await content.items.next()).done !== true);
    return { head, keys: content.keys };
  });
}

/**
 * Verifies a backup while streaming it to the `store` callback. If the backup is damaged, the
 * stream that `store` reads throws a `StorageError` instead of ending normally.
 */
export function checkWhileStoring(
  stream: ByteStream,
  store: (bytes: ByteStream, opened: OpenedBackup) => Promise<void>,
): Promise<CheckedBackup> {
  const read: Buffer[] = [];
  async function* tapped(): ByteStream {
    for await (const chunk of stream) {
      read.push(chunk);
      yield chunk;
    }
  }
  async function* checked({ items }: ItemStream): ByteStream {
    while ((await items.next()).done !== true) yield* read.splice(0);
    yield* read.splice(0);
  }
  return withBackup(tapped(), async (opened) => {
    await store(checked(opened.content), opened);
    return { head: opened.head, keys: opened.content.keys };
  });
}

/** Makes a backup of an engine, as of its last flush. `level` is as for `lastLevelOf`. */
export async function* backupOf(
  engine: Engine,
  { clock, clusterId, epoch }: Omit<BackupHead, 'slot' | 'revision'>,
  level: Level,
): ByteStream {
  const view = engine.openView(undefined, 'items');
  assert(view !== undefined, 'the state has been flushed');
  const writer = new BackupWriter();
  const read = (after: Uint8Array | undefined) =>
    new Promise<StatePart>((resolve, reject) => {
      view.read(after, FRAME_BYTES, (error, part) => (error ? reject(error) : resolve(part)));
    });
  try {
    const { revision, slot } = view;
    yield writer.head(
      { clusterId, epoch: Math.max(epoch, view.epoch), slot, revision, clock },
      // A restore must still see whether an earlier version could read this data.
      Math.max(SHORT_REVISIONS - 1, lastLevelOf(engine, level)),
    );
    let part = await read(undefined);
    for (; part.more; part = await read(part.entries.at(-1)?.[0]))
      yield writer.frame(part.entries, part.records);
    yield writer.lastFrame(part.entries);
  } finally {
    view.close();
  }
}
