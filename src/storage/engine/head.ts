/**
 * The record that says what the engine's files hold. A flush replaces it after it has synced them.
 * So whatever a file has beyond it is the torn end of a flush, and whatever is wrong before that
 * is damage. It is a line of JSON, followed by the state's meta record.
 */
import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { asBuffer } from '../database/bytes.ts';
import type { Database, DatabaseWrite } from '../database/database.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import {
  EMPTY_META,
  openRecord,
  parseMeta,
  sealRecord,
  type StateIdentity,
  type StateMeta,
  writeMeta,
} from '../state/state-meta.ts';
import type { Size } from '../state/state.ts';
import { type Checkpoint, NO_CHECKPOINT } from './checkpoint.ts';
import { EMPTY_SUM } from './contents.ts';
import type { Segment } from './segments.ts';

export interface Head {
  readonly identity: StateIdentity;
  /** Names the snapshot from which this state was filled, if there was one. */
  readonly source?: string | undefined;
  readonly meta: StateMeta;
  /** The place of the next record. */
  readonly end: number;
  readonly segments: readonly Segment[];
  readonly checkpoint: Checkpoint;
  /** How many marks of the history the database has. */
  readonly marks: number;
  readonly size: Size;
  /** Present while the engine is being filled and is not a state yet. The importer's own words. */
  readonly progress?: string | undefined;
}

export const HEAD_KEY: Buffer = Buffer.from('e');
export const HEAD_NAME = "the state's head";

const count = z.int().nonnegative();
const schema = z.strictObject({
  source: z.string().optional(),
  end: count,
  segments: z.array(
    z.strictObject({
      place: count,
      length: count,
      liveBytes: count,
      lastRevision: count,
      lastSuperseded: count,
    }),
  ),
  checkpoint: z.strictObject({ number: count, from: count, bytes: count }),
  marks: count,
  size: z.strictObject({ keys: count, bytes: count }),
  progress: z.string().optional(),
});

/**
 * Replicas, and the states that one replica has one after another, write similar records to the same
 * places, in files of the same names. This tells them apart.
 */
export function saltOf({ identity, source = '' }: Pick<Head, 'identity' | 'source'>): number {
  return crc32(`${identity.clusterId} ${identity.replicaId} ${identity.incarnation}${source}`) | 0;
}

export function emptyHead(identity: StateIdentity, source?: string): Head {
  const meta = { ...EMPTY_META, contentSum: EMPTY_SUM };
  const size = { keys: 0, bytes: 0 };
  return {
    identity,
    source,
    meta,
    end: 0,
    segments: [],
    checkpoint: NO_CHECKPOINT,
    marks: 0,
    size,
  };
}

export function headWrite({ identity, meta, ...layout }: Head): DatabaseWrite {
  const line = Buffer.from(`${JSON.stringify(layout)}\n`);
  const content = Buffer.concat([line, writeMeta(identity, meta).value ?? Buffer.of()]);
  return { key: HEAD_KEY, value: sealRecord(HEAD_KEY, content) };
}

/** Accepts the state of any replica. Throws a `StorageError`. */
export function readHead(database: Pick<Database, 'get'>): Head | undefined {
  const stored = database.get(HEAD_KEY);
  if (stored === undefined) return undefined;
  const content = asBuffer(openRecord(HEAD_KEY, stored, HEAD_NAME));
  const lineEnd = content.indexOf('\n');
  const parsed = schema.safeParse(JSON.parse(content.toString('utf8', 0, lineEnd)));
  if (!parsed.success) throw new DamagedStateError(HEAD_NAME, z.prettifyError(parsed.error));
  return { ...parsed.data, ...parseMeta(content.subarray(lineEnd + 1)) };
}
