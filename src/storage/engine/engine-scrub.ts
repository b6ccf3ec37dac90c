/**
 * Reads and verifies everything that the manifest lists. Each record's checksum covers its offset,
 * and the manifest has each file's length, so missing data is always detected.
 */
import { oneAtATime } from '../../runtime/scratch.ts';
import type { Database } from '../database/database.ts';
import type { WatchScan } from '../database/scans.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import type { ScrubPass } from '../state/state.ts';
import { readFrame } from './checkpoint.ts';
import type { Flusher } from './flusher.ts';
import { MANIFEST_NAME, readManifest } from './manifest.ts';
import { readEarlyCut, readRevisionSpans } from './history.ts';
import { readDeletionsRecord } from './old-deletions.ts';
import type { Readers } from './readers.ts';
import { type Segment, segmentName, type Segments } from './segments.ts';
import { resultOf, type Task } from './task.ts';
import { scrubTimers } from './timer-records.ts';

interface ScrubParts {
  readonly database: Database;
  readonly segments: Segments;
  readonly readers: Readers;
  readonly flusher: Pick<Flusher, 'manifest'>;
}

interface Piece {
  readonly bytes: number;
  readonly isLast: boolean;
}

const ignore = (): void => undefined;

/** One scrub pass over the engine. It pins no files, and skips those removed while it runs. */
export class EngineScrub implements ScrubPass {
  readonly #parts: ScrubParts;
  readonly #watchRead: WatchScan | undefined;
  /** Offset at which the scrub stops. Later records were written after it began. */
  readonly #end: number;
  readonly #checkpointNumber: number;
  readonly #allocate = oneAtATime();
  #offset = 0;
  #position = 0;

  constructor(parts: ScrubParts, watchRead?: WatchScan) {
    this.#parts = parts;
    this.#watchRead = watchRead;
    this.#end = parts.flusher.manifest.end;
    this.#checkpointNumber = parts.flusher.manifest.checkpoint.number;
  }

  read(maxBytes: number, done: (error: Error | undefined, piece: Piece) => void): void {
    this.#parts.readers.run(
      this.#piece(maxBytes),
      (outcome) => {
        if ('error' in outcome) done(outcome.error, { bytes: 0, isLast: true });
        else done(undefined, outcome.result);
      },
      this.#watchRead,
    );
  }

  close(): void {}

  *#piece(maxBytes: number): Task<Piece> {
    const { database, flusher, segments } = this.#parts;
    const { manifest } = flusher;
    const segment = manifest.segments.find(({ length, offset }) => offset + length > this.#offset);
    const from = Math.max(this.#offset, segment?.offset ?? this.#end);
    if (segment !== undefined && from < this.#end) {
      const end = Math.min(this.#end, segment.offset + segment.length);
      this.#offset = yield* segments.scan(from, end, maxBytes, ignore, this.#allocate);
      return { bytes: this.#offset - from, isLast: false };
    }
    const position = this.#position;
    if (
      manifest.checkpoint.number === this.#checkpointNumber &&
      position < manifest.checkpoint.bytes
    ) {
      this.#position = yield* readFrame(manifest.checkpoint, position, ignore);
      return { bytes: this.#position - position, isLast: false };
    }
    yield* readRevisionSpans(database);
    yield* scrubTimers(database);
    readEarlyCut(database);
    readDeletionsRecord(database);
    // Check the directory listing too, because a deleted file stays readable while it is open.
    checkFiles(manifest.segments, yield* resultOf((done) => database.files.list(done)));
    if (readManifest(database) === undefined)
      throw new DamagedStateError(MANIFEST_NAME, 'it is missing');
    return { bytes: 0, isLast: true };
  }
}

/** Throws a `DamagedStateError` if a segment file is missing or too short. */
export function checkFiles(
  segments: readonly Segment[],
  bytesByName: ReadonlyMap<string, number>,
): void {
  for (const segment of segments) {
    const name = segmentName(segment);
    const bytes = bytesByName.get(name);
    if (bytes !== undefined && bytes >= segment.length) continue;
    const problem = bytes === undefined ? 'it is missing' : 'it is truncated';
    throw new DamagedStateError(`the state's file ${name}`, problem);
  }
}
