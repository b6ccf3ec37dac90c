/**
 * Receives a state from a peer into a database of its own, which is not this replica's state yet.
 * Each chunk is verified and written in one synced batch with the progress so far, so a transfer
 * continues after a crash where it stopped. When everything has arrived it is read once more. Only
 * then is the meta record written, without which a database is not a state. It names this replica,
 * and the snapshot's slot as the state's base.
 */
import { z } from 'zod';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { type Level, levelOf } from '../../paxos/cluster-level.ts';
import { asBuffer } from '../database/bytes.ts';
import { ContentSum } from './content-sum.ts';
import type { Database, DatabaseWrite, Entry } from '../database/database.ts';
import { scanRange } from '../database/scans.ts';
import {
  bytesOf,
  decodeRecords,
  firstDigest,
  nextDigest,
  type SnapshotChunk,
  type SnapshotTotals,
} from './snapshot-chunk.ts';
import { META_KEY, openRecord, sealRecord } from './state-meta.ts';
import { parseMeta, type StateIdentity, type StateMeta, writeMeta } from './state-meta.ts';
import {
  checkStateRecord,
  END_OF_STATE,
  FIRST_OF_STATE,
  isCurrentItem,
  PROGRESS_KEY,
} from '../old-state/state-records.ts';
import { StorageError } from '../database/storage-error.ts';

export interface SnapshotSource {
  readonly from: ReplicaId;
  readonly id: string;
  readonly slot: Slot;
}

/** `refused`: this chunk, or something before it, is wrong. Start over. */
export type Added = 'more' | 'complete' | 'refused';

type AddDone = (error: Error | undefined, added: Added) => void;

export class Staging {
  readonly database: Database;
  readonly #identity: StateIdentity;
  #progress: SnapshotProgress;
  /** The meta record, once the last chunk has arrived. */
  #meta: StateMeta | undefined;

  constructor(database: Database, identity: StateIdentity, progress: SnapshotProgress) {
    this.database = database;
    this.#identity = identity;
    this.#progress = progress;
  }

  /** The durable part of the transfer. */
  get progress(): SnapshotProgress {
    return this.#progress;
  }

  /** The cluster's level at the snapshot's slot, once everything has arrived. */
  get level(): Level {
    return levelOf(this.#meta?.membership ?? {});
  }

  /** Starts a transfer with what the sender announced in its first answer. */
  begin({ from, id, slot }: SnapshotSource): void {
    this.#progress = { ...NO_PROGRESS, from, id, slot, digest: firstDigest(id, slot) };
  }

  /** The chunk is durable when `done` is called without an error. */
  add(chunk: SnapshotChunk, done: AddDone): void {
    const entries = this.#verified(chunk);
    if (entries === undefined) return done(undefined, 'refused');
    const isLast = chunk.totals !== undefined;
    const meta = isLast ? this.#metaOf(entries.at(-1)) : undefined;
    if (isLast && meta === undefined) return done(undefined, 'refused');
    const progress = this.#after(chunk, entries);
    if (chunk.totals !== undefined && !isSame(chunk.totals, progress)) {
      return done(undefined, 'refused');
    }
    const writes = entries.filter(([key]) => !META_KEY.equals(key)).map(writeOf);
    // The progress is not stored for the last chunk, because its meta record is not written as it
    // is. After a crash that chunk is fetched again.
    if (!isLast) writes.push(progressWrite(this.#identity, progress));
    this.database.write(writes, { sync: true }, (error) => {
      if (error !== undefined) return done(error, 'refused');
      this.#progress = progress;
      if (meta === undefined) return done(undefined, 'more');
      this.#meta = meta;
      done(undefined, 'complete');
    });
  }

  /** Reads and verifies everything, and turns the database into a state. */
  finish(done: (error: Error | undefined, isWhole: boolean) => void): void {
    const meta = this.#meta;
    if (meta === undefined) return done(undefined, false);
    const found = { records: 1, bytes: this.#progress.metaBytes };
    const sum = new ContentSum();
    const take = (entry: Entry): boolean => {
      checkStateRecord(entry);
      if (isCurrentItem(entry[0])) sum.add(...entry);
      found.records += 1;
      found.bytes += bytesOf([entry]);
      return true;
    };
    const all = { gte: FIRST_OF_STATE, lt: END_OF_STATE };
    scanRange(this.database, all, take, (error) => {
      if (error instanceof StorageError) return done(undefined, false);
      if (error !== undefined) return done(error, false);
      const isWhole = isSame(found, this.#progress) && sum.hex === meta.contentSum;
      if (isWhole) this.#writeMeta(meta, done);
      else done(undefined, false);
    });
  }

  #writeMeta(meta: StateMeta, done: (error: Error | undefined, isWhole: boolean) => void): void {
    const own = writeMeta(this.#identity, { ...meta, base: meta.appliedUpTo });
    const { key } = progressWrite(this.#identity, NO_PROGRESS);
    this.database.write([own, { key }], { sync: true }, (error) => {
      done(error, error === undefined);
    });
  }

  /**
   * The chunk's records, if it is the next one, its digest matches, and all records are valid and
   * in order.
   */
  #verified({ digest, index, records }: SnapshotChunk): readonly Entry[] | undefined {
    const { chunks, digest: before } = this.#progress;
    if (index !== chunks || nextDigest(before, records) !== digest) return undefined;
    const entries = decodeRecords(records);
    if (entries === undefined || entries.length === 0) return undefined;
    try {
      let after = asBuffer(this.#progress.after);
      for (const [key, value] of entries) {
        if (after.compare(key) >= 0) return undefined;
        if (!META_KEY.equals(key)) checkStateRecord([key, value]);
        after = asBuffer(key);
      }
      return entries;
    } catch (error) {
      if (error instanceof StorageError) return undefined;
      throw error;
    }
  }

  /** The last record, if it is a meta record of the same cluster and of the announced slot. */
  #metaOf(entry: Entry | undefined): StateMeta | undefined {
    if (entry === undefined || !META_KEY.equals(entry[0])) return undefined;
    try {
      const { identity, meta } = parseMeta(entry[1]);
      const isExpected = identity.clusterId === this.#identity.clusterId;
      return isExpected && meta.appliedUpTo === this.#progress.slot ? meta : undefined;
    } catch (error) {
      if (error instanceof StorageError) return undefined;
      throw error;
    }
  }

  #after({ digest }: SnapshotChunk, entries: readonly Entry[]): SnapshotProgress {
    const { bytes, chunks, records } = this.#progress;
    const [key, value] = entries.at(-1) ?? [];
    const isMeta = key !== undefined && META_KEY.equals(key);
    return {
      ...this.#progress,
      chunks: chunks + 1,
      records: records + entries.length,
      bytes: bytes + bytesOf(entries),
      metaBytes: isMeta ? key.length + (value?.length ?? 0) : 0,
      digest,
      after: key ?? this.#progress.after,
    };
  }
}

/** Continues an earlier transfer if there is one. A damaged progress record counts as none. */
export function openStaging(database: Database, identity: StateIdentity): Staging {
  return new Staging(database, identity, readProgress(database, identity) ?? NO_PROGRESS);
}

function isSame(one: SnapshotTotals, other: SnapshotTotals): boolean {
  return one.records === other.records && one.bytes === other.bytes;
}

function writeOf([key, value]: Entry): DatabaseWrite {
  return { key, value };
}

/** How far a transfer has got. Stored as one record of the staging database with each chunk. */
export interface SnapshotProgress {
  /** The sender, its name for the snapshot, and the snapshot's slot. */
  readonly from: ReplicaId;
  readonly id: string;
  readonly slot: Slot;
  readonly chunks: number;
  readonly records: number;
  readonly bytes: number;
  /** Size of the sender's meta record, once it has arrived. That record is not stored as it is. */
  readonly metaBytes: number;
  readonly digest: string;
  /** The last key that arrived. */
  readonly after: Uint8Array;
}

const NO_PROGRESS: SnapshotProgress = {
  from: 0,
  id: '',
  slot: 0,
  chunks: 0,
  records: 0,
  bytes: 0,
  metaBytes: 0,
  digest: '',
  after: new Uint8Array(0),
};

const count = z.int().nonnegative();
const schema = z.strictObject({
  clusterId: z.string(),
  replicaId: count,
  incarnation: z.string(),
  from: count,
  id: z.string(),
  slot: count,
  chunks: count,
  records: count,
  bytes: count,
  metaBytes: count,
  digest: z.string(),
  after: z.string(),
});

function progressWrite(identity: StateIdentity, progress: SnapshotProgress): DatabaseWrite {
  const { clusterId, replicaId, incarnation } = identity;
  const after = Buffer.from(progress.after).toString('hex');
  const json = JSON.stringify({ clusterId, replicaId, incarnation, ...progress, after });
  return { key: PROGRESS_KEY, value: sealRecord(PROGRESS_KEY, Buffer.from(json)) };
}

/** `undefined` if there is none, or if it is damaged or belongs to another replica. */
function readProgress(database: Database, identity: StateIdentity): SnapshotProgress | undefined {
  try {
    const stored = database.get(PROGRESS_KEY);
    if (stored === undefined) return undefined;
    const json: unknown = JSON.parse(openRecord(PROGRESS_KEY, stored, 'the progress').toString());
    const { clusterId, replicaId, incarnation, after, ...progress } = schema.parse(json);
    const isOurs =
      clusterId === identity.clusterId &&
      replicaId === identity.replicaId &&
      incarnation === identity.incarnation;
    return isOurs ? { ...progress, after: Buffer.from(after, 'hex') } : undefined;
  } catch (error) {
    if (error instanceof StorageError || error instanceof z.ZodError) return undefined;
    throw error;
  }
}
