/**
 * Checks whether the SSTables of a LevelDB database can be read, before LevelDB opens them. As
 * built by the `level` package, LevelDB does not verify the checksums of the blocks that it reads.
 * If the structure of a block is damaged, one of its assertions fails and kills the process, again
 * at every start.
 *
 * By default an uncompressed block with a wrong checksum passes if its structure is intact, because
 * usually only values differ and our records have checksums of their own. That suits the acceptor's
 * log, where a single record can be repaired. But a damaged key may hide a record or expose an
 * older one. The strict check therefore verifies every checksum; it is for data that can be fetched
 * again as a whole.
 */
import { open, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isMediaError } from '../storage-error.ts';
import { areInOrder, type BlockEntry, entriesOf } from './table-block.ts';
import { ByteReader, FormatError } from './byte-reader.ts';
import { maskedCrc32c } from './crc32c.ts';
import { findJournalGap } from './damaged-journals.ts';
import { isMissing, type LiveTable, readManifest } from './manifest.ts';
import { decompressSnappy } from './snappy.ts';

interface BlockHandle {
  readonly offset: number;
  readonly size: number;
}

interface FoundTable {
  readonly name: string;
  readonly bytes: Buffer;
}

/** Damage to an SSTable: to one data block, or to the whole SSTable if `block` is absent. */
interface Damage {
  readonly text: string;
  readonly block?: BlockHandle;
  /** Whether the damaged block's structure is intact, so that LevelDB can still parse it. */
  readonly isReadable?: boolean;
}

export interface TableCheck {
  /** A description of the first damage found in the SSTables, or `undefined` if there is none. */
  readonly damage: string | undefined;
  /** Whether all SSTables were checked, and no checksum was wrong. */
  readonly isIntact: boolean;
}

/** An SSTable data block, whose keys lie between the keys of two index entries. */
interface DataBlock {
  readonly handle: BlockHandle;
  readonly after: Buffer | undefined;
  readonly upTo: Buffer;
}

const FOOTER_BYTES = 48;
const MAGIC_AT = 40;
const MAGIC = 0xdb_47_75_24_8b_80_fb_57n;
/** Size of the trailer after each block: the compression type and the checksum. */
const TRAILER_BYTES = 5;
const RAW = 0;
const SNAPPY = 1;
const NAME_DIGITS = 6;
const TABLE = /^\d+\.(?:ldb|sst)$/;

export interface TableCheckOptions {
  /** Skips the SSTable check if the SSTables total more than this many bytes. */
  readonly maxTotalBytes?: number | undefined;
  /**
   * Reports every wrong checksum, even in a block with intact structure, and gaps in the journals.
   */
  readonly isStrict?: boolean | undefined;
}

/**
 * Checks all SSTables in the directory, prefetching the next while checking one. LevelDB detects
 * missing SSTables and checks its other files on open. A media error is reported as damage; any
 * other error rejects.
 */
export async function checkTables(
  path: string,
  options: TableCheckOptions = {},
): Promise<TableCheck> {
  try {
    return await checkFiles(path, options);
  } catch (error) {
    if (!isMediaError(error)) throw error;
    return { damage: `a file in ${path} cannot be read: ${error.message}`, isIntact: false };
  }
}

async function checkFiles(
  path: string,
  { isStrict = false, maxTotalBytes = Number.POSITIVE_INFINITY }: TableCheckOptions,
): Promise<TableCheck> {
  // Always check the journals: on a read error, LevelDB skips the rest of a journal and deletes it.
  const hole = await findJournalGap(path);
  if (isStrict && hole !== undefined) return { damage: hole, isIntact: false };
  const { tables } = (await readManifest(path)) ?? { tables: [] };
  if (tables.reduce((bytes, { size }) => bytes + size, 0) > maxTotalBytes) {
    return { damage: undefined, isIntact: false };
  }
  let isIntact = true;
  for await (const { name, bytes, size } of readAhead(path, tables)) {
    const damages = damagesIn(bytes, size);
    const damage = damages.find(({ isReadable }) => isStrict || isReadable !== true);
    if (damage !== undefined) return { damage: `${name}: ${damage.text}`, isIntact: false };
    isIntact &&= damages.length === 0;
  }
  return { damage: undefined, isIntact };
}

/**
 * Prepares a database copy for LevelDB's repair, which takes every SSTable in the directory:
 * empties damaged blocks, and deletes SSTables with a damaged index. Returns a description of each
 * removal.
 */
export async function removeDamage(path: string): Promise<readonly string[]> {
  const removed: string[] = [];
  const reader = new TableReader(path);
  for (const name of (await readdir(path)).filter((one) => TABLE.test(one))) {
    const bytes = await reader.readFile(name);
    const damages = damagesIn(bytes, bytes.length).filter(({ isReadable }) => isReadable !== true);
    if (damages.length === 0) continue;
    removed.push(...damages.map(({ text }) => `${name}: ${text}`));
    const blocks = damages.flatMap(({ block }) => block ?? []);
    if (blocks.length < damages.length) {
      await rm(join(path, name));
    } else {
      for (const block of blocks) makeEmpty(bytes, block);
      await writeFile(join(path, name), bytes);
    }
  }
  return removed;
}

/** Yields each existing SSTable and prefetches the next. Its bytes are valid for one iteration. */
async function* readAhead(
  path: string,
  tables: readonly LiveTable[],
): AsyncGenerator<FoundTable & { readonly size: number }> {
  let [reader, other] = [new TableReader(path), new TableReader(path)];
  let reading = readNext(reader, tables[0]);
  try {
    for (const [at, { size }] of tables.entries()) {
      const found = await reading;
      [reader, other] = [other, reader];
      reading = readNext(reader, tables[at + 1]);
      if (found !== undefined) yield { ...found, size };
    }
  } finally {
    await Promise.allSettled([reading]);
  }
}

async function readNext(
  reader: TableReader,
  table: LiveTable | undefined,
): Promise<FoundTable | undefined> {
  return table === undefined ? undefined : reader.read(table);
}

/** Reads SSTables into a reused buffer, since allocating one costs more than the checksums. */
class TableReader {
  readonly #path: string;
  #buffer = Buffer.alloc(0);

  constructor(path: string) {
    this.#path = path;
  }

  /** Reads an SSTable, if its file exists. The returned bytes are valid until the next read. */
  async read({ number }: LiveTable): Promise<FoundTable | undefined> {
    const digits = String(number).padStart(NAME_DIGITS, '0');
    for (const name of [`${digits}.ldb`, `${digits}.sst`]) {
      try {
        return { name, bytes: await this.readFile(name) };
      } catch (error) {
        if (!isMissing(error)) throw error;
      }
    }
    return undefined;
  }

  /** Reads a file into the shared buffer. The returned bytes are valid until the next read. */
  async readFile(name: string): Promise<Buffer> {
    const file = await open(join(this.#path, name), 'r');
    try {
      const { size } = await file.stat();
      if (this.#buffer.length < size) this.#buffer = Buffer.allocUnsafe(size);
      let length = 0;
      while (length < size) {
        const { bytesRead } = await file.read(this.#buffer, length, size - length, length);
        if (bytesRead === 0) break;
        length += bytesRead;
      }
      return this.#buffer.subarray(0, length);
    } finally {
      await file.close();
    }
  }
}

function damagesIn(file: Buffer, size: number): readonly Damage[] {
  if (file.length < size) return [{ text: `it has ${file.length} bytes instead of ${size}` }];
  const table = file.subarray(0, size);
  try {
    return dataBlocksOf(table)
      .filter(({ handle }) => !isWhole(table, handle))
      .map((block) => {
        const { handle } = block;
        const isReadable = isWellFormed(table, block);
        return { text: textOf('a block', handle), block: handle, isReadable };
      });
  } catch (error) {
    if (error instanceof FormatError) return [{ text: error.message }];
    throw error;
  }
}

/** Throws a `FormatError` if the footer, the index or a filter is damaged. */
function dataBlocksOf(table: Buffer): readonly DataBlock[] {
  const footerAt = table.length - FOOTER_BYTES;
  if (footerAt < 0 || table.readBigUInt64LE(footerAt + MAGIC_AT) !== MAGIC) {
    throw new FormatError('it has no valid footer');
  }
  const footer = new ByteReader(table, footerAt, footerAt + MAGIC_AT);
  const [others, index] = [handleOf(footer), handleOf(footer)];
  for (const { value } of verifiedEntries(table, others)) {
    const handle = handleOf(new ByteReader(value));
    if (!isWhole(table, handle)) throw new FormatError(textOf('a filter', handle));
  }
  const entries = verifiedEntries(table, index);
  return entries.map(({ key, value }, at) => {
    return { handle: handleOf(new ByteReader(value)), after: entries[at - 1]?.key, upTo: key };
  });
}

/** Parses an index or metaindex block. Throws if its checksum is wrong. */
function verifiedEntries(table: Buffer, handle: BlockHandle): readonly BlockEntry[] {
  if (!isWhole(table, handle)) throw new FormatError(textOf('an index', handle));
  return entriesOf(contentOf(table, handle));
}

function isWellFormed(table: Buffer, { handle, after, upTo }: DataBlock): boolean {
  if (table[handle.offset + handle.size] !== RAW) return false;
  try {
    const keys = entriesOf(contentOf(table, handle)).map(({ key }) => key);
    const last = keys.at(-1);
    const isBelow = last !== undefined && (last.equals(upTo) || areInOrder([last, upTo]));
    return isBelow && areInOrder(after === undefined ? keys : [after, ...keys]);
  } catch (error) {
    if (error instanceof FormatError) return false;
    throw error;
  }
}

/** Empties a block by zeroing it and updating its checksum. */
function makeEmpty(table: Buffer, { offset, size }: BlockHandle): void {
  const typeAt = offset + size;
  table.fill(0, offset, typeAt + 1);
  table.writeUInt32LE(maskedCrc32c(table, offset, typeAt + 1), typeAt + 1);
}

function handleOf(reader: ByteReader): BlockHandle {
  return { offset: reader.varint(), size: reader.varint() };
}

function isWhole(table: Buffer, { offset, size }: BlockHandle): boolean {
  const typeAt = offset + size;
  if (typeAt + TRAILER_BYTES > table.length) throw new FormatError('a block beyond the end');
  return maskedCrc32c(table, offset, typeAt + 1) === table.readUInt32LE(typeAt + 1);
}

function contentOf(table: Buffer, { offset, size }: BlockHandle): Buffer {
  const bytes = table.subarray(offset, offset + size);
  const type = table[offset + size];
  if (type === RAW) return bytes;
  if (type === SNAPPY) return decompressSnappy(bytes);
  throw new FormatError(`a block of type ${type}`);
}

function textOf(what: string, { offset, size }: BlockHandle): string {
  return `${what} of ${size} bytes at ${offset} is damaged`;
}
