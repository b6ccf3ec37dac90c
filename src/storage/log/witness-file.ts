/**
 * The witness file, which stores the number of the acceptor log's last durable batch (witness.ts).
 *
 * The file has two halves, one page each, which are written alternately. A torn write therefore
 * leaves the other half intact. The half with the higher number wins. Each half holds
 *
 *   0    `synod-w1`
 *   8    the batch's sequence number, 8 bytes, big-endian
 *   16   16 bytes of SHA-256 over the data directory's id and the preceding bytes
 *
 * A `ChosenMark` follows, with a checksum of its own. Old files lack it.
 *
 * Writes run in a worker thread, one at a time with a pause after each, so the cost under load is
 * not noticeable. Only the latest number that arrived meanwhile is written next. A killed process
 * can lose the numbers of the last pause; `close` loses none.
 */
import { hash } from 'node:crypto';
import { closeSync, fsyncSync, openSync, readSync, rmSync, write, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Incarnation } from '../../paxos/membership.ts';
import { readUint64, UINT64_BYTES, writeUint64 } from '../database/bytes.ts';
import { syncDirectory } from '../../runtime/durable-directory.ts';
import { isMediaError, StorageError } from '../database/storage-error.ts';
import type { ChosenMark, Witness } from './witness.ts';

const OWNER_ONLY = 0o600;
const MAGIC = Buffer.from('synod-w1', 'latin1');
const SEQUENCE_AT = MAGIC.length;
const CHECKSUM_AT = SEQUENCE_AT + UINT64_BYTES;
const CHECKSUM_BYTES = 16;
const HALF_BYTES = CHECKSUM_AT + CHECKSUM_BYTES;
const MARK_BYTES = UINT64_BYTES + 2 * CHECKSUM_BYTES;
/** Each half of the witness file has its own page, so that no disk write touches both. */
const PAGE_BYTES = 4096;
/** Pause between writes to the witness file, each of which costs about 30 us of CPU time. */
const PAUSE_MS = 20;

export interface WitnessFileOptions {
  readonly incarnation: Incarnation;
  /** Called when a write fails. The process must exit. */
  readonly onFailed: (error: Error) => void;
}

/**
 * Opens the witness file, creating it durably if needed. A file with a bad sector is replaced,
 * because writes to that sector would fail too. Throws on any other disk failure.
 */
export function openWitnessFile(path: string, options: WitnessFileOptions): WitnessFile {
  const { file, isNew } = openOrCreate(path);
  const halves = isNew ? [] : [readHalf(file, 0), readHalf(file, 1)];
  if (!halves.includes(undefined)) return new WitnessFile(file, options, halves);
  closeSync(file);
  rmSync(path);
  return new WitnessFile(create(path), options, halves);
}

export class WitnessFile implements Witness {
  readonly found: number | undefined;
  readonly foundChosen: readonly ChosenMark[];
  readonly #file: number;
  readonly #options: WitnessFileOptions;
  readonly #half = Buffer.alloc(HALF_BYTES + MARK_BYTES);
  /** Which half of the witness file is written next. */
  #next: 0 | 1;
  #highest: number;
  /** Whether there is news for the next write. */
  #isDirty = false;
  #state: 'idle' | 'planned' | 'writing' | 'pausing' | 'failed' | 'closed' = 'idle';
  #pause: NodeJS.Timeout | undefined;
  #onIdle: (() => void) | undefined;

  /** Do not construct a witness file directly; use `openWitnessFile`. */
  constructor(file: number, options: WitnessFileOptions, halves: readonly (Buffer | undefined)[]) {
    this.#file = file;
    this.#options = options;
    const [first, second] = halves.map((half) => half && sequenceIn(half, options.incarnation));
    this.foundChosen = halves.flatMap((half) => (half && markIn(half, options.incarnation)) ?? []);
    this.found = first === undefined && second === undefined ? undefined : max(first, second);
    this.#highest = max(first, second);
    this.#next = (first ?? -1) > (second ?? -1) ? 1 : 0;
  }

  /** Whether the witness file had no sequence number when opened, and none was recorded since. */
  get isBlank(): boolean {
    return this.found === undefined && this.#highest === 0;
  }

  note(sequence: number): void {
    if (sequence <= this.#highest) return;
    this.#highest = sequence;
    this.#writeSoon();
  }

  noteChosen({ after, upTo }: ChosenMark): void {
    after.copy(this.#half, writeUint64(this.#half, upTo, HALF_BYTES));
    this.#writeSoon();
  }

  #writeSoon(): void {
    this.#isDirty = true;
    if (this.#state !== 'idle') return;
    this.#state = 'planned';
    // The votes of the batch go first. Those that a replica counts itself take a turn of its loop,
    // which the caller has yet to schedule. No timer is involved, so the file is hardly later.
    queueMicrotask(() => setImmediate(() => this.#state === 'planned' && this.#write()));
  }

  /** Writes the latest sequence number, unless an earlier write failed, and closes the file. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        if (this.#isDirty && this.#state !== 'failed') this.#write();
        if (this.#state === 'writing') return;
        clearTimeout(this.#pause);
        this.#state = 'closed';
        closeSync(this.#file);
        resolve();
      };
      this.#onIdle = end;
      if (this.#state !== 'writing') end();
    });
  }

  #write(): void {
    this.#state = 'writing';
    this.#isDirty = false;
    // A copy, because the next mark may arrive during the write.
    const half = Buffer.from(this.#half);
    writeUint64(half, this.#highest, MAGIC.copy(half));
    for (const part of partsOf(half))
      checksumOf(part, this.#options.incarnation).copy(part, part.length - CHECKSUM_BYTES);
    const at = this.#next * PAGE_BYTES;
    this.#next = this.#next === 0 ? 1 : 0;
    write(this.#file, half, 0, half.length, at, (error, written) => {
      if (error === null && written === half.length) this.#onWritten();
      else this.#onFailed(error);
      this.#onIdle?.();
    });
  }

  #onWritten(): void {
    this.#state = 'pausing';
    this.#pause = setTimeout(() => {
      this.#state = 'idle';
      if (this.#isDirty) this.#write();
    }, PAUSE_MS);
    this.#pause.unref();
  }

  /** Reports a failed write and stops all further writes. */
  #onFailed(cause: Error | null): void {
    this.#state = 'failed';
    const detail = cause === null ? 'it was incomplete' : cause.message;
    this.#options.onFailed(new StorageError(`cannot write the witness: ${detail}`, { cause }));
  }
}

function openOrCreate(path: string): { readonly file: number; readonly isNew: boolean } {
  try {
    return { file: openSync(path, 'r+'), isNew: false };
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error;
    return { file: create(path), isNew: true };
  }
}

/** Creates both pages at once, so that later writes never change the length of the file. */
function create(path: string): number {
  const file = openSync(path, 'wx+', OWNER_ONLY);
  writeSync(file, Buffer.alloc(2 * PAGE_BYTES), 0, 2 * PAGE_BYTES, 0);
  fsyncSync(file);
  syncDirectory(dirname(path));
  return file;
}

/** Returns `undefined` for a bad sector. */
function readHalf(file: number, half: 0 | 1): Buffer | undefined {
  const bytes = Buffer.alloc(HALF_BYTES + MARK_BYTES);
  try {
    readSync(file, bytes, 0, bytes.length, half * PAGE_BYTES);
    return bytes;
  } catch (error) {
    if (isMediaError(error)) return undefined;
    throw error;
  }
}

function sequenceIn(half: Buffer, incarnation: Incarnation): number | undefined {
  return isIntact(partsOf(half)[0], incarnation) ? readUint64(half, SEQUENCE_AT) : undefined;
}

function markIn(half: Buffer, incarnation: Incarnation): ChosenMark | undefined {
  const [, mark] = partsOf(half);
  if (!isIntact(mark, incarnation)) return undefined;
  return { upTo: readUint64(mark, 0), after: mark.subarray(UINT64_BYTES, -CHECKSUM_BYTES) };
}

/** The sequence number and the mark. Each ends with its checksum. */
function partsOf(half: Buffer): readonly [Buffer, Buffer] {
  return [half.subarray(0, HALF_BYTES), half.subarray(HALF_BYTES)];
}

function isIntact(part: Buffer, incarnation: Incarnation): boolean {
  return checksumOf(part, incarnation).equals(part.subarray(-CHECKSUM_BYTES));
}

function checksumOf(part: Buffer, incarnation: Incarnation): Buffer {
  const bound = Buffer.concat([Buffer.from(incarnation, 'hex'), part.subarray(0, -CHECKSUM_BYTES)]);
  return hash('sha256', bound, 'buffer').subarray(0, CHECKSUM_BYTES);
}

function max(first = 0, second = 0): number {
  return Math.max(first, second);
}
