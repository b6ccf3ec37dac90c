/**
 * Binary encoding of a record in a segment. Numbers without a size are varints, as in kv/bytes.ts.
 *
 *   header   length (4)  check (4)  digest (8)  role (1)  size of the links (1)  links
 *            [authorship: see authorship-block.ts]
 *   link     distance back  length  distance in revisions  level (1)
 *   content  shape (1)  revision  createRevision  key
 *            and unless the key is deleted:  version  [lease or expiry]  content type  value
 *
 * The content is the same on every replica. The digest is its XXH64, which is both its checksum and
 * its contribution to the state checksum. The header is replica-specific. `check` covers the header
 * together with the record's offset and the state's salt (manifest.ts). So a record that is read
 * from the wrong offset, or that belongs to another replica or to an earlier state, is refused.
 */
import type { Authorship } from '../../kv/authorship.ts';
import { countLength } from '../../kv/bytes.ts';
import { type Item, withLifetime } from '../../kv/item.ts';
import { type Key, MAX_KEY_BYTES } from '../../kv/key.ts';
import type { Lifetime } from '../../kv/lifetime.ts';
import { isSystemKey, systemKey, unprefixed } from '../../kv/system-records.ts';
import { missing } from '../../runtime/assert.ts';
import { writeByteString } from '../database/bytes.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import { xxh64 } from '../xxh64.ts';
import { blockLength, blockLengthAt, readBlock, writeBlock } from './authorship-block.ts';
import type { IndexEntry, Jump } from './index/index-entry.ts';

/** A byte range in the segments. `offset` counts all bytes ever appended before it. */
export interface Span {
  readonly offset: number;
  readonly length: number;
}

/** Record flags. `CHANGE` marks a watch event; relocated records and imported items lack it. */
export const CHANGE = 1;
export const EXPIRED = 2;
/** Record flag: the key was deleted and recreated, so it has versions before `createRevision`. */
export const REBORN = 4;
/** Record flag: the header says who made the revision (author-reads.ts). */
export const AUTHORED = 8;

/** One version of a key. If `item` is undefined, the key was deleted at this revision. */
export interface Content {
  readonly key: Key;
  readonly revision: number;
  readonly createRevision: number;
  /** The item, whose value is a view of the read buffer, not a copy. */
  readonly item: Item | undefined;
}

export interface StoredRecord extends Span, Content {
  readonly role: number;
  /** Links to the key's previous record, then skip links to older ones (see `linksAfter`). */
  readonly links: readonly Jump[];
  readonly digestLow: number;
  readonly digestHigh: number;
  /** The buffer that contains the record, starting at index `at`. */
  readonly bytes: Buffer;
  readonly at: number;
}

export const DIGEST_BYTES = 8;
const CHECK_AT = 4;
const DIGEST_AT = 8;
const ROLE_AT = 16;
const LINK_BYTES_AT = 17;
export const HEADER_BYTES = 18;

/** Bit flags in the first byte of a record's content (`shape` in the format above). */
const SYSTEM = 1;
const DELETED = 2;
const LEASED = 4;
const TIMED = 8;

/** Content types that are stored as an index into this list. Part of the disk format. */
const NUMBERED_TYPES: readonly string[] = [
  '',
  'application/octet-stream',
  'application/json',
  'text/plain',
];

const MAX_LEVEL = 7;
const LEVEL_BITS = 4;
const MAX_COUNT_BYTES = countLength(Number.MAX_SAFE_INTEGER);
const MAX_OVERHEAD_BYTES =
  HEADER_BYTES + (MAX_LEVEL + 1) * (3 * MAX_COUNT_BYTES + 1) + 1 + 6 * MAX_COUNT_BYTES;
export const NO_LINKS: readonly Jump[] = [];

const digest = new Int32Array(2);

/**
 * Computes the back links for the record that supersedes `before`. They form a skip list over a
 * key's versions. A record's level is derived from its digest: one in 16 has level 1 or more, one
 * in 256 level 2 or more, and so on. A record links to its predecessor, and to each earlier record
 * whose level exceeds all later ones. Finding one version in a million takes about 80 reads.
 */
export function linksAfter(before: IndexEntry, oldestRevision: number): readonly Jump[] {
  const { digestLow, length, offset, revision } = before;
  const zeros = digestLow === 0 ? 32 : 31 - Math.clz32(digestLow & -digestLow);
  const level = Math.min(MAX_LEVEL, Math.floor(zeros / LEVEL_BITS));
  const links = [{ offset, length, revision, level }];
  for (const jump of before.jumps) {
    if (jump.level > level && jump.revision > oldestRevision) links.push(jump);
  }
  return links;
}

/** Selects the skip links to keep in the index, for the key's next record to inherit. */
function jumpsOf(links: readonly Jump[]): readonly Jump[] {
  if (links[0]?.level !== 0) return links;
  return links.length === 1 ? NO_LINKS : links.slice(1);
}

/** Builds the index entry for a key's newest record. */
export function entryOf(record: StoredRecord): IndexEntry {
  const { item } = record;
  return {
    offset: record.offset,
    length: record.length,
    valueBytes: item === undefined ? 0 : item.value.length,
    revision: record.revision,
    createRevision: record.createRevision,
    version: item === undefined ? 0 : item.version,
    digestLow: record.digestLow,
    digestHigh: record.digestHigh,
    isDeleted: item === undefined,
    isReborn: (record.role & REBORN) !== 0,
    lifetime: item?.lifetime,
    jumps: jumpsOf(record.links),
  };
}

/** Upper bound on the encoded size of a record with this content. */
export function maxLength({ item, key }: Content, authorship?: Authorship): number {
  const itemBytes = item === undefined ? 0 : item.contentType.length + item.value.length;
  return MAX_OVERHEAD_BYTES + key.length + itemBytes + (authorship ? blockLength(authorship) : 0);
}

/** Buffer space and offset reserved for the next record. */
export interface Reservation {
  readonly bytes: Buffer;
  readonly at: number;
  readonly offset: number;
  readonly salt: number;
}

export function writeRecord(
  { at, bytes, offset, salt }: Reservation,
  content: Content,
  flags: number,
  links: readonly Jump[],
  authorship?: Authorship,
): StoredRecord {
  const { createRevision, item, key, revision } = content;
  const role = authorship === undefined ? flags : flags | AUTHORED;
  let contentAt = at + HEADER_BYTES;
  for (const link of links) {
    contentAt = writeCount(bytes, contentAt, offset - link.offset);
    contentAt = writeCount(bytes, contentAt, link.length);
    contentAt = writeCount(bytes, contentAt, revision - link.revision);
    contentAt = writeCount(bytes, contentAt, link.level);
  }
  bytes[at + LINK_BYTES_AT] = contentAt - at - HEADER_BYTES;
  if (authorship !== undefined) contentAt = writeBlock(bytes, contentAt, authorship);
  const end = writeContent(bytes, contentAt, content);
  const length = end - at;
  xxh64(bytes, contentAt, end, digest);
  const digestLow = digest[0] ?? 0;
  const digestHigh = digest[1] ?? 0;
  writeWord(bytes, at, length);
  writeWord(bytes, at + DIGEST_AT, digestLow);
  writeWord(bytes, at + DIGEST_AT + 4, digestHigh);
  bytes[at + ROLE_AT] = role;
  writeWord(bytes, at + CHECK_AT, checkOf(bytes, at, contentAt, offset, salt));
  // oxfmt-ignore
  return { offset, length, key, revision, createRevision, item, role, links, digestLow, digestHigh, bytes, at };
}

function writeContent(bytes: Buffer, from: number, content: Content): number {
  const { createRevision, item, key, revision } = content;
  const lifetime = item?.lifetime;
  const limit = lifetime === undefined ? 0 : lifetime.type === 'lease' ? LEASED : TIMED;
  bytes[from] = (isSystemKey(key) ? SYSTEM : 0) | (item === undefined ? DELETED : limit);
  const name = unprefixed(key);
  let at = writeCount(bytes, writeCount(bytes, from + 1, revision), createRevision);
  at = writeByteString(bytes, name, writeCount(bytes, at, name.length));
  if (item === undefined) return at;
  at = writeCount(bytes, at, item.version);
  if (lifetime !== undefined) {
    at = writeCount(bytes, at, lifetime.type === 'lease' ? lifetime.lease : lifetime.untilMs);
  }
  const { contentType, value } = item;
  const number = NUMBERED_TYPES.indexOf(contentType);
  at = writeCount(bytes, at, number < 0 ? NUMBERED_TYPES.length + contentType.length : number);
  if (number < 0) at = writeByteString(bytes, contentType, at);
  bytes.set(value, at);
  return at + value.length;
}

/** Reads a record's length field without verifying it. Needs `HEADER_BYTES` of input. */
export function lengthAt(bytes: Buffer, at: number): number {
  return readWord(bytes, at) >>> 0;
}

/** Reads a record's revision without verifying it. Only for records that never left memory. */
export function revisionAt(bytes: Buffer, at: number): number {
  return new Cursor(bytes, contentStart(bytes, at) + 1).count();
}

/** Decodes a record and verifies both checksums. Throws a `DamagedStateError`. */
export function readRecord(bytes: Buffer, at: number, offset: number, salt: number): StoredRecord {
  const length = lengthAt(bytes, at);
  const contentAt = contentStart(bytes, at);
  const end = at + length;
  if (end > bytes.length || contentAt >= end) throw damagedRecord(offset, 'its length is wrong');
  if (readWord(bytes, at + CHECK_AT) !== checkOf(bytes, at, contentAt, offset, salt)) {
    throw damagedRecord(offset, 'its header is damaged, or it is from another offset or state');
  }
  if (!hasDigest(bytes, at + DIGEST_AT, contentAt, end)) {
    throw damagedRecord(offset, 'its checksum is wrong');
  }
  const { createRevision, item, key, revision } = readContent(bytes, contentAt, end);
  const links = readLinks(bytes, at, offset, revision);
  const role = bytes[at + ROLE_AT] ?? missing('the role of a verified record');
  const digestLow = readWord(bytes, at + DIGEST_AT);
  const digestHigh = readWord(bytes, at + DIGEST_AT + 4);
  // oxfmt-ignore
  return { offset, length, key, revision, createRevision, item, role, links, digestLow, digestHigh, bytes, at };
}

/** Whether `at` is the start of a record with a valid header that fits within the buffer. */
export function hasHeader(bytes: Buffer, at: number, offset: number, salt: number): boolean {
  const contentAt = contentStart(bytes, at);
  const end = at + lengthAt(bytes, at);
  if (end > bytes.length || contentAt >= end) return false;
  return readWord(bytes, at + CHECK_AT) === checkOf(bytes, at, contentAt, offset, salt);
}

/**
 * Salvages two fields from a record with damaged content: its key, which may itself be damaged, and
 * its predecessor's offset, which comes from the verified header.
 */
export function readRemains(
  bytes: Buffer,
  at: number,
  offset: number,
  salt: number,
): { readonly key: Key; readonly before: number | undefined } | undefined {
  if (!hasHeader(bytes, at, offset, salt)) return undefined;
  const contentAt = contentStart(bytes, at);
  const [link] = readLinks(bytes, at, offset, 0);
  const cursor = new Cursor(bytes, contentAt);
  const [shape = 0, , , length = 0] = Array.from({ length: 4 }, () => cursor.count());
  const isWithin = length <= MAX_KEY_BYTES && cursor.at + length <= at + lengthAt(bytes, at);
  return isWithin ? { key: keyOf(shape, cursor.string(length)), before: link?.offset } : undefined;
}

function keyOf(shape: number, name: string): Key {
  return (shape & SYSTEM) === 0 ? name : systemKey(name);
}

function readLinks(bytes: Buffer, at: number, offset: number, revision: number): readonly Jump[] {
  const end = linksEnd(bytes, at);
  if (end === at + HEADER_BYTES) return NO_LINKS;
  const cursor = new Cursor(bytes, at + HEADER_BYTES);
  const links: Jump[] = [];
  while (cursor.at < end) {
    links.push({
      offset: offset - cursor.count(),
      length: cursor.count(),
      revision: revision - cursor.count(),
      level: cursor.count(),
    });
  }
  return links;
}

/** Decodes a record's content. The caller must have verified its digest. */
export function readContent(bytes: Buffer, from: number, end: number): Content {
  const cursor = new Cursor(bytes, from);
  const shape = cursor.count();
  const revision = cursor.count();
  const createRevision = cursor.count();
  const key = keyOf(shape, cursor.string(cursor.count()));
  if ((shape & DELETED) !== 0) return { key, revision, createRevision, item: undefined };
  const version = cursor.count();
  let lifetime: Lifetime | undefined;
  if ((shape & LEASED) !== 0) lifetime = { type: 'lease', lease: cursor.count() };
  else if ((shape & TIMED) !== 0) lifetime = { type: 'until', untilMs: cursor.count() };
  const number = cursor.count();
  const contentType = NUMBERED_TYPES[number] ?? cursor.string(number - NUMBERED_TYPES.length);
  const value = new Uint8Array(bytes.buffer, bytes.byteOffset + cursor.at, end - cursor.at);
  const lasting = { value, contentType, createRevision, revision, version };
  const item = lifetime === undefined ? lasting : withLifetime(lasting, lifetime);
  return { key, revision, createRevision, item };
}

export function authorshipIn({ at, bytes, role }: StoredRecord): Authorship | undefined {
  return (role & AUTHORED) === 0 ? undefined : readBlock(bytes, linksEnd(bytes, at));
}

/** The record's authorship as it is encoded; empty if it has none. */
export function authorshipBlock({ at, bytes }: StoredRecord): Buffer {
  return bytes.subarray(linksEnd(bytes, at), contentStart(bytes, at));
}

/** Extracts the replica-independent parts of a record: its digest and its content. */
export function portableParts({ at, bytes, length }: StoredRecord): readonly Buffer[] {
  const content = bytes.subarray(contentStart(bytes, at), at + length);
  return [bytes.subarray(at + DIGEST_AT, at + DIGEST_AT + DIGEST_BYTES), content];
}

/** Whether the digest at `digestAt` matches the bytes from `start` up to `end`. */
export function hasDigest(bytes: Buffer, digestAt: number, start: number, end: number): boolean {
  xxh64(bytes, start, end, digest);
  return digest[0] === readWord(bytes, digestAt) && digest[1] === readWord(bytes, digestAt + 4);
}

/** Fills the buffer's first 8 bytes with the digest of the rest. */
export function writeDigest(bytes: Buffer): void {
  xxh64(bytes, DIGEST_BYTES, bytes.length, digest);
  writeWord(bytes, 0, digest[0] ?? 0);
  writeWord(bytes, 4, digest[1] ?? 0);
}

export function damagedRecord(offset: number, problem: string): DamagedStateError {
  return new DamagedStateError(`the state's record at byte ${offset} of its segments`, problem);
}

/** The header may be damaged or cut off here. Bytes past the end read as 0, and fail its checks. */
function linksEnd(bytes: Buffer, at: number): number {
  return at + HEADER_BYTES + (bytes[at + LINK_BYTES_AT] ?? 0);
}

function contentStart(bytes: Buffer, at: number): number {
  const end = linksEnd(bytes, at);
  return ((bytes[at + ROLE_AT] ?? 0) & AUTHORED) === 0 ? end : end + blockLengthAt(bytes, end);
}

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** Header checksum (FNV-1a). For so few bytes it is cheaper than a call into WebAssembly. */
function checkOf(
  bytes: Buffer,
  at: number,
  contentAt: number,
  offset: number,
  salt: number,
): number {
  let check = Math.imul(FNV_OFFSET ^ offset, FNV_PRIME);
  check = Math.imul(check ^ salt, FNV_PRIME);
  check = Math.imul(check ^ (offset / 2 ** 32), FNV_PRIME);
  check = Math.imul(check ^ readWord(bytes, at), FNV_PRIME);
  for (let i = at + DIGEST_AT; i < contentAt; i += 1) {
    check = Math.imul(check ^ (bytes[i] ?? 0), FNV_PRIME);
  }
  return check;
}

function writeWord(bytes: Buffer, at: number, word: number): void {
  bytes[at] = word;
  bytes[at + 1] = word >> 8;
  bytes[at + 2] = word >> 16;
  bytes[at + 3] = word >> 24;
}

function readWord(bytes: Buffer, at: number): number {
  const low = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
  return low | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24);
}

const MORE = 0x80;

function writeCount(bytes: Buffer, from: number, count: number): number {
  let at = from;
  let rest = count;
  for (; rest >= MORE; rest = Math.floor(rest / MORE)) {
    bytes[at] = rest | MORE;
    at += 1;
  }
  bytes[at] = rest;
  return at + 1;
}

/** Reads a record's fields. Unlike `ByteReader` it validates nothing, relying on the checksum. */
class Cursor {
  readonly #bytes: Buffer;
  at: number;

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  count(): number {
    let count = 0;
    for (let scale = 1; ; scale *= MORE) {
      const byte = this.#bytes[this.at] ?? 0;
      this.at += 1;
      count += (byte & ~MORE) * scale;
      if (byte < MORE) return count;
    }
  }

  string(length: number): string {
    this.at += length;
    return this.#bytes.toString('latin1', this.at - length, this.at);
  }
}
