/**
 * Reads from LevelDB's MANIFEST which files belong to a database. The directory may contain others.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ByteReader, FormatError } from './byte-reader.ts';
import { maskedCrc32c } from './crc32c.ts';
import {
  BLOCK_BYTES,
  FIRST,
  FULL,
  HEADER_BYTES,
  LAST,
  LENGTH_AT,
  MIDDLE,
  TYPE_AT,
} from './journal-format.ts';

export interface LiveTable {
  readonly number: number;
  /** The table's size in bytes. Anything beyond it in the file is ignored. */
  readonly size: number;
}

/** Valid content of the CURRENT file. LevelDB reports anything else as damage or a lost file. */
const NAME = /^(MANIFEST-\d+)\n$/;
const TAGS = {
  comparator: 1,
  logNumber: 2,
  nextFile: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedFile: 6,
  newFile: 7,
  previousLogNumber: 9,
} as const;

export interface Manifest {
  readonly tables: readonly LiveTable[];
  /** File number of the oldest journal (write-ahead log) not yet flushed to an SSTable. */
  readonly journalsFrom: number;
}

/** Reads the MANIFEST. Returns `undefined` if there is no database or LevelDB will reject it. */
export async function readManifest(path: string): Promise<Manifest | undefined> {
  try {
    const [, name] = NAME.exec(await readFile(join(path, 'CURRENT'), 'latin1')) ?? [];
    if (name === undefined) return undefined;
    const manifest = await readFile(join(path, name));
    const live: Live = { tables: new Map(), journalsFrom: 0 };
    for (const record of recordsOf(manifest)) applyEdit(record, live);
    return { tables: [...live.tables.values()], journalsFrom: live.journalsFrom };
  } catch (error) {
    if (error instanceof FormatError || isMissing(error)) return undefined;
    throw error;
  }
}

export function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT';
}

/** A truncated record at the end was never durable, so it is skipped. */
function* recordsOf(file: Buffer): Generator<Buffer> {
  let parts: Buffer[] = [];
  let at = 0;
  while (at + HEADER_BYTES <= file.length) {
    if (BLOCK_BYTES - (at % BLOCK_BYTES) < HEADER_BYTES) {
      at += BLOCK_BYTES - (at % BLOCK_BYTES);
      continue;
    }
    const end = at + HEADER_BYTES + file.readUInt16LE(at + LENGTH_AT);
    if (end > file.length) return;
    if (maskedCrc32c(file, at + TYPE_AT, end) !== file.readUInt32LE(at)) {
      throw new FormatError(`a record at ${at} is damaged`);
    }
    const type = file.readUInt8(at + TYPE_AT);
    const part = file.subarray(at + HEADER_BYTES, end);
    at = end;
    parts = type === FULL || type === FIRST ? [part] : [...parts, part];
    if (type === FULL || type === LAST) yield Buffer.concat(parts);
    else if (type !== FIRST && type !== MIDDLE) throw new FormatError(`a record of type ${type}`);
  }
}

interface Live {
  readonly tables: Map<number, LiveTable>;
  journalsFrom: number;
}

function applyEdit(record: Buffer, live: Live): void {
  const reader = new ByteReader(record);
  while (!reader.isAtEnd) {
    const tag = reader.varint();
    switch (tag) {
      case TAGS.comparator:
        reader.string();
        break;
      case TAGS.logNumber:
        live.journalsFrom = reader.varint();
        break;
      case TAGS.nextFile:
      case TAGS.lastSequence:
      case TAGS.previousLogNumber:
        reader.varint();
        break;
      case TAGS.compactPointer:
        reader.varint();
        reader.string();
        break;
      case TAGS.deletedFile:
        reader.varint();
        live.tables.delete(reader.varint());
        break;
      case TAGS.newFile: {
        reader.varint();
        const table = { number: reader.varint(), size: reader.varint() };
        live.tables.set(table.number, table);
        reader.string();
        reader.string();
        break;
      }
      default:
        throw new FormatError(`an edit with tag ${tag}`);
    }
  }
}
