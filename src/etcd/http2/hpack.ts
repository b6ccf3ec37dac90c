/**
 * HPACK header compression (RFC 7541). The decoder supports all of it. The encoder uses no tables
 * or Huffman coding, so an encoded header block can be cached and reused on any connection.
 */
import { type Field, fieldOf } from './fields.ts';
import { ConnectionError, NO_BYTES } from './frames.ts';
import { decodeHuffman } from './huffman.ts';
import { HTTP2_LIMITS } from './limits.ts';

/** The HPACK static table (RFC 7541, appendix A). */
const STATIC_TABLE: readonly Field[] = (
  ':authority|:method=GET|:method=POST|:path=/|:path=/index.html|:scheme=http|:scheme=https|' +
  ':status=200|:status=204|:status=206|:status=304|:status=400|:status=404|:status=500|' +
  'accept-charset|accept-encoding=gzip, deflate|accept-language|accept-ranges|accept|' +
  'access-control-allow-origin|age|allow|authorization|cache-control|content-disposition|' +
  'content-encoding|content-language|content-length|content-location|content-range|content-type|' +
  'cookie|date|etag|expect|expires|from|host|if-match|if-modified-since|if-none-match|if-range|' +
  'if-unmodified-since|last-modified|link|location|max-forwards|proxy-authenticate|' +
  'proxy-authorization|range|referer|refresh|retry-after|server|set-cookie|' +
  'strict-transport-security|transfer-encoding|user-agent|vary|via|www-authenticate'
)
  .split('|')
  .map((entry) => entry.split('='))
  .map(([name = '', value = '']) => fieldOf(name, value));

/** Bit prefixes of field encodings (RFC 7541, 6.1 to 6.3). No prefix means an unindexed literal. */
const INDEXED = 0x80;
const ADDED = 0x40;
const TABLE_SIZE = 0x20;
const HUFFMAN = 0x80;
/** HPACK integers are capped at four 7-bit continuation bytes, enough for any size we accept. */
const INTEGER_BITS = 28;

/** A table size update to 0. It starts a header block to say that we use no dynamic table. */
export const EMPTY_TABLE = Buffer.of(TABLE_SIZE);

export class HpackDecoder {
  /** Incremented when the dynamic table changes, which invalidates cached header blocks. */
  version = 0;
  /** The dynamic table, newest entry first. */
  readonly #table: Field[] = [];
  #tableBytes = 0;
  #maxTableBytes: number = HTTP2_LIMITS.tableBytes;
  #block = NO_BYTES;
  #at = 0;

  decode(block: Buffer): readonly Field[] {
    const fields: Field[] = [];
    this.#block = block;
    this.#at = 0;
    while (this.#at < block.length) {
      const first = block[this.#at] ?? 0;
      if (first >= INDEXED) fields.push(this.#entry(this.#integer(7)));
      else if (first >= ADDED) fields.push(this.#add(this.#literal(6)));
      else if (first < TABLE_SIZE) fields.push(this.#literal(4));
      else if (fields.length === 0) this.#resize(this.#integer(5));
      else throw malformed('changes the size of the table after a field');
    }
    this.#block = NO_BYTES;
    return fields;
  }

  #entry(index: number): Field {
    const { length } = STATIC_TABLE;
    const field = index > length ? this.#table[index - length - 1] : STATIC_TABLE[index - 1];
    if (field === undefined) throw malformed(`names entry ${index}, which the table lacks`);
    return field;
  }

  #literal(prefixBits: number): Field {
    const index = this.#integer(prefixBits);
    const name = index === 0 ? this.#string() : this.#entry(index).name;
    return fieldOf(name, this.#string());
  }

  #add(field: Field): Field {
    this.#table.unshift(field);
    this.#tableBytes += field.bytes;
    this.#resize(this.#maxTableBytes);
    return field;
  }

  #resize(bytes: number): void {
    const { tableBytes } = HTTP2_LIMITS;
    if (bytes > tableBytes) throw malformed(`asks for a table of more than ${tableBytes} bytes`);
    this.version += 1;
    this.#maxTableBytes = bytes;
    while (this.#tableBytes > bytes) this.#tableBytes -= this.#table.pop()?.bytes ?? 0;
  }

  #string(): string {
    const isHuffman = (this.#block[this.#at] ?? 0) >= HUFFMAN;
    const length = this.#integer(7);
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#block.length) throw malformed('ends inside a field');
    if (isHuffman) return decodeHuffman(this.#block, start, this.#at);
    return this.#block.toString('latin1', start, this.#at);
  }

  #integer(prefixBits: number): number {
    const full = (1 << prefixBits) - 1;
    let value = this.#byte() & full;
    if (value < full) return value;
    for (let shift = 0; shift < INTEGER_BITS; shift += 7) {
      const byte = this.#byte();
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw malformed('has an integer that is too long');
  }

  #byte(): number {
    const byte = this.#block[this.#at++];
    if (byte === undefined) throw malformed('ends inside a field');
    return byte;
  }
}

function malformed(what: string): ConnectionError {
  return new ConnectionError('compression', `a header block ${what}`);
}

/** Encodes a header block. Names must be lower case, and all strings Latin-1. */
export function encodeHeaders(headers: Readonly<Record<string, string | number>>): Buffer {
  const encoded = Object.entries(headers).map(([name, value]) => encodeField(name, `${value}`));
  return Buffer.from(encoded.join(''), 'latin1');
}

function encodeField(name: string, value: string): string {
  const index = 1 + STATIC_TABLE.findIndex((entry) => entry.name === name);
  if (STATIC_TABLE[index - 1]?.value === value) return String.fromCodePoint(INDEXED + index);
  return encodeInteger(index, 4) + (index === 0 ? encodeString(name) : '') + encodeString(value);
}

function encodeString(text: string): string {
  return encodeInteger(text.length, 7) + text;
}

function encodeInteger(value: number, prefixBits: number): string {
  const full = (1 << prefixBits) - 1;
  if (value < full) return String.fromCodePoint(value);
  const bytes = [full];
  let rest = value - full;
  for (; rest >= 0x80; rest >>= 7) bytes.push(0x80 | (rest & 0x7f));
  return String.fromCodePoint(...bytes, rest);
}
