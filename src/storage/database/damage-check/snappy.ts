/**
 * Decompresses snappy's raw format, which LevelDB uses for blocks: literals, and copies of earlier
 * output. The input may be damaged, which rules out snappyjs: it accepts output of the wrong
 * length, and loops forever on some literal lengths.
 */
import { ByteReader, FormatError } from './byte-reader.ts';

/** Maximum output size. Generous, because a whole SSTable is normally 2 MiB. */
const MAX_BYTES = 256 * 1024 * 1024;
/** Longest literal whose length fits in its tag. Longer ones use 1 to 4 extra length bytes. */
const LONGEST_SHORT_LITERAL = 60;

/** Decompresses one block. Throws a `FormatError` if it is malformed. */
export function decompressSnappy(bytes: Buffer): Buffer {
  const reader = new ByteReader(bytes);
  const length = reader.varint();
  if (length > MAX_BYTES) throw new FormatError(`a block of ${length} bytes`);
  const output = Buffer.alloc(length);
  let at = 0;
  while (!reader.isAtEnd) {
    const tag = reader.take(1).readUInt8();
    if ((tag & 3) === 0) {
      const literal = reader.take(literalLength(tag >>> 2, reader));
      if (literal.length > length - at) throw new FormatError('more bytes than its header says');
      at += literal.copy(output, at);
    } else {
      at = copyBack(output, at, copyOf(tag, reader));
    }
  }
  if (at !== length) throw new FormatError(`${at} bytes instead of ${length}`);
  return output;
}

interface Copy {
  readonly length: number;
  readonly offset: number;
}

function literalLength(short: number, reader: ByteReader): number {
  if (short < LONGEST_SHORT_LITERAL) return short + 1;
  const width = short - LONGEST_SHORT_LITERAL + 1;
  return reader.take(width).readUIntLE(0, width) + 1;
}

function copyOf(tag: number, reader: ByteReader): Copy {
  switch (tag & 3) {
    case 1:
      return {
        length: 4 + ((tag >>> 2) & 7),
        offset: ((tag >>> 5) << 8) + reader.take(1).readUInt8(),
      };
    case 2:
      return { length: (tag >>> 2) + 1, offset: reader.take(2).readUInt16LE() };
    default:
      return { length: (tag >>> 2) + 1, offset: reader.take(4).readUInt32LE() };
  }
}

/** Copies byte by byte, because the source may overlap the bytes being written. */
function copyBack(output: Buffer, start: number, { length, offset }: Copy): number {
  if (offset === 0 || offset > start || length > output.length - start) {
    throw new FormatError('a copy from outside the output');
  }
  for (let at = start; at < start + length; at += 1) output[at] = output[at - offset] ?? 0;
  return start + length;
}
