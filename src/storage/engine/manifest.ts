/**
 * The manifest lists the engine's files and their lengths. A flush replaces it after syncing them,
 * so bytes beyond a listed length are a torn write, and any error before it is damage. It is stored
 * as a line of JSON followed by the state's meta record.
 */
import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { missing } from '../../runtime/assert.ts';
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

export interface Manifest {
  readonly identity: StateIdentity;
  /** Identifies the snapshot that this state was imported from, if any. */
  readonly source?: string | undefined;
  readonly meta: StateMeta;
  /** The offset at which the next record will be appended. */
  readonly end: number;
  readonly segments: readonly Segment[];
  readonly checkpoint: Checkpoint;
  /** Number of history records in the database, one per run of changes (history.ts). */
  readonly spans: number;
  readonly size: Size;
  /** Progress marker in the importer's own format. Present only during an import. */
  readonly progress?: string | undefined;
}

export const MANIFEST_KEY: Buffer = Buffer.from('e');
export const MANIFEST_NAME = "the state's manifest";

const count = z.int().nonnegative();
/** The manifest's JSON schema. It stores `offset` as `place`, and `spans` as `marks`. */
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
 * The salt for record checksums. It tells apart different replicas, and successive states of one
 * replica, which write similar records at the same offsets in files of the same names.
 */
export function saltOf({ identity, source = '' }: Pick<Manifest, 'identity' | 'source'>): number {
  return crc32(`${identity.clusterId} ${identity.replicaId} ${identity.incarnation}${source}`) | 0;
}

export function emptyManifest(identity: StateIdentity, source?: string): Manifest {
  const meta = { ...EMPTY_META, contentSum: EMPTY_SUM };
  const size = { keys: 0, bytes: 0 };
  return {
    identity,
    source,
    meta,
    end: 0,
    segments: [],
    checkpoint: NO_CHECKPOINT,
    spans: 0,
    size,
  };
}

export function manifestWrite({ identity, meta, spans, ...rest }: Manifest): DatabaseWrite {
  const segments = rest.segments.map(({ offset, ...segment }) => ({ place: offset, ...segment }));
  const layout: z.input<typeof schema> = { ...rest, segments, marks: spans };
  const line = Buffer.from(`${JSON.stringify(layout)}\n`);
  const { value = missing('the meta record') } = writeMeta(identity, {
    ...meta,
    timers: undefined,
  });
  const content = Buffer.concat([line, value]);
  return { key: MANIFEST_KEY, value: sealRecord(MANIFEST_KEY, content) };
}

/** Reads the manifest without checking which replica owns it. Throws a `StorageError`. */
export function readManifest(database: Pick<Database, 'get'>): Manifest | undefined {
  const stored = database.get(MANIFEST_KEY);
  if (stored === undefined) return undefined;
  const content = asBuffer(openRecord(MANIFEST_KEY, stored, MANIFEST_NAME));
  const lineEnd = content.indexOf('\n');
  const parsed = schema.safeParse(JSON.parse(content.toString('utf8', 0, lineEnd)));
  if (!parsed.success) throw new DamagedStateError(MANIFEST_NAME, z.prettifyError(parsed.error));
  const { marks, ...layout } = parsed.data;
  const segments = layout.segments.map(({ place, ...segment }) => ({ offset: place, ...segment }));
  return { ...layout, segments, spans: marks, ...parseMeta(content.subarray(lineEnd + 1)) };
}
