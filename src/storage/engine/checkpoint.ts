/**
 * A checkpoint is an on-disk copy of the key index, so that startup need not read every segment. It
 * is written page by page while the index changes, so it is not a consistent snapshot. That is
 * safe: startup replays all records from the offset at which the checkpoint was begun, and each of
 * them replaces the whole entry of its key.
 *
 *   frame  digest (8)  number (8)  position in the file (8)  length (4)  pages
 *   page   length (4)  bytes (index/key-index.ts)
 */
import type { Key } from '../../kv/key.ts';
import { readUint64, UINT32_BYTES, UINT64_BYTES, writeUint64 } from '../database/bytes.ts';
import type { Files } from '../database/files.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import type { KeyIndex } from './index/key-index.ts';
import { DIGEST_BYTES, hasDigest, writeDigest } from './record.ts';
import { NEXT_TURN, type Task } from './task.ts';

export interface Checkpoint {
  /** Sequence number of the checkpoint, one higher than the previous one. */
  readonly number: number;
  /** Offset where replay starts. The checkpoint may lack the records from there on. */
  readonly from: number;
  readonly bytes: number;
}

/** The checkpoint of an empty index, which needs no file. */
export const NO_CHECKPOINT: Checkpoint = { number: 0, from: 0, bytes: 0 };

const POSITION_AT = DIGEST_BYTES + UINT64_BYTES;
const LENGTH_AT = POSITION_AT + UINT64_BYTES;
const PAGES_AT = LENGTH_AT + UINT32_BYTES;
/** Target size of a checkpoint frame, which is built or verified in one event loop turn. */
const FRAME_BYTES = 512 * 1024;
/** Index pages to copy per event loop turn. */
const TURN_PAGES = 32;

export function checkpointName({ number }: Checkpoint): string {
  return `${number}.checkpoint`;
}

export class CheckpointWriter implements Checkpoint {
  readonly number: number;
  readonly from: number;
  bytes = 0;
  readonly #files: Files;
  readonly #index: KeyIndex;
  #after: Key | undefined;

  constructor(files: Files, index: KeyIndex, { from, number }: Omit<Checkpoint, 'bytes'>) {
    this.number = number;
    this.#files = files;
    this.#index = index;
    this.from = from;
  }

  /** Writes and fsyncs about `maxBytes` of the checkpoint. Returns whether it is complete. */
  *write(maxBytes: number): Task<boolean> {
    const name = checkpointName(this);
    const before = this.bytes;
    let frame: Buffer | undefined;
    do {
      frame = yield* this.#nextFrame(Math.min(FRAME_BYTES, maxBytes));
      if (frame === undefined) break;
      const parts = [frame];
      yield (done) => this.#files.write(name, this.bytes, parts, done);
      this.bytes += frame.length;
    } while (this.bytes - before < maxBytes);
    // Fsync the checkpoint as it grows: one large fsync at the end would stall Paxos log writes.
    if (this.bytes > before) yield (done) => this.#files.sync(name, done);
    return frame === undefined;
  }

  *#nextFrame(maxBytes: number): Task<Buffer | undefined> {
    const pages: Uint8Array[] = [];
    let length = PAGES_AT;
    do {
      if (pages.length > 0 && pages.length % TURN_PAGES === 0) yield NEXT_TURN;
      const page = this.#index.exportPage(this.#after);
      if (page === undefined) break;
      pages.push(page.bytes);
      length += UINT32_BYTES + page.bytes.length;
      this.#after = page.last;
    } while (length < maxBytes);
    if (pages.length === 0) return undefined;
    const frame = Buffer.allocUnsafe(length);
    writeUint64(frame, this.bytes, writeUint64(frame, this.number, DIGEST_BYTES));
    let at = frame.writeUInt32BE(length, LENGTH_AT);
    for (const page of pages) {
      at = frame.writeUInt32BE(page.length, at);
      frame.set(page, at);
      at += page.length;
    }
    writeDigest(frame);
    return frame;
  }
}

/** Verifies the frame at this position and visits its pages. Returns the position after it. */
export function* readFrame(
  checkpoint: Checkpoint,
  position: number,
  visit: (page: Uint8Array) => void,
): Task<number> {
  const name = checkpointName(checkpoint);
  const damaged = (problem: string): DamagedStateError =>
    new DamagedStateError(`byte ${position} of the state's file ${name}`, problem);
  const [header] = yield [{ name, position, length: PAGES_AT }];
  if (header?.length !== PAGES_AT) throw damaged('the file is truncated');
  const length = header.readUInt32BE(LENGTH_AT);
  if (length <= PAGES_AT || position + length > checkpoint.bytes)
    throw damaged('a frame length is invalid');
  const [frame] = yield [{ name, position, length }];
  if (frame?.length !== length) throw damaged('the file is truncated');
  if (!hasDigest(frame, 0, DIGEST_BYTES, length)) throw damaged('its checksum is wrong');
  const isOurs = readUint64(frame, DIGEST_BYTES) === checkpoint.number;
  if (!isOurs || readUint64(frame, POSITION_AT) !== position) throw damaged('misplaced frame');
  for (let at = PAGES_AT; at < length;) {
    const end = at + UINT32_BYTES + frame.readUInt32BE(at);
    visit(frame.subarray(at + UINT32_BYTES, end));
    at = end;
  }
  return position + length;
}
