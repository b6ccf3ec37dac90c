/** What a bad disk does to the files of a state. */
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { MemoryFiles } from '../../memory-storage/memory-files.ts';
import { HEADER_BYTES } from '../../../../src/storage/engine/record.ts';
import { isSameBytes } from '../ghost/proposals.ts';
import type { Random } from '../random.ts';

type Contents = ReadonlyMap<string, Uint8Array>;

const KINDS = [
  'bit',
  'lostBlock',
  'misplacedBlock',
  'misplacedRecord',
  'misplacedRecord',
  'lostEnd',
  'lostFile',
] as const;
const MAX_BLOCK_BYTES = 200;

export type FileDamage = { readonly name: string; readonly kind: (typeof KINDS)[number] } & (
  | { readonly type: 'overwrite'; readonly position: number; readonly bytes: Uint8Array }
  /** Without a length, the file is gone. */
  | { readonly type: 'shorten'; readonly length: number | undefined }
);

/**
 * Returns `undefined` if there is nothing to damage. A misplaced part comes from these files or from
 * `others`, those of another state.
 */
export function damageFile(
  files: MemoryFiles,
  others: MemoryFiles,
  random: Random,
): FileDamage | undefined {
  const damage = drawDamage(files.durableCopy(), others.durableCopy(), random);
  if (damage?.type === 'shorten') files.shorten(damage.name, damage.length);
  if (damage?.type === 'overwrite') files.damage(damage.name, damage.position, damage.bytes);
  return damage;
}

function drawDamage(files: Contents, others: Contents, random: Random): FileDamage | undefined {
  const filled = [...files].filter(([, bytes]) => bytes.length > 0);
  if (filled.length === 0) return undefined;
  const [name, bytes] = random.pick(filled);
  const kind = random.pick(KINDS);
  const position = random.between(0, bytes.length - 1);
  const length = random.between(1, MAX_BLOCK_BYTES);
  const sources = [...filled, ...others];
  const [, source] = random.pick(sources);
  const overwrite = { type: 'overwrite', name, kind, position } as const;
  switch (kind) {
    case 'bit':
      return { ...overwrite, bytes: Uint8Array.of((bytes[position] ?? 0) ^ (1 << (length % 8))) };
    case 'lostBlock':
      return { ...overwrite, bytes: new Uint8Array(length) };
    case 'misplacedBlock':
      return {
        ...overwrite,
        bytes: source.subarray(random.between(0, source.length)).subarray(0, length),
      };
    case 'misplacedRecord':
      return misplaceRecord(recordsIn(filled), recordsIn(sources), random);
    case 'lostEnd':
      return { type: 'shorten', name, kind, length: position };
    case 'lostFile':
      return { type: 'shorten', name, kind, length: undefined };
    default:
      return unreachable(kind);
  }
}

interface PlacedRecord {
  readonly name: string;
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** An intact record takes the place of another one of its length, which no checksum can tell. */
function misplaceRecord(
  own: readonly PlacedRecord[],
  all: readonly PlacedRecord[],
  random: Random,
): FileDamage | undefined {
  for (const target of random.shuffle(own)) {
    const fitting = all.filter(({ bytes }) => {
      return bytes.length === target.bytes.length && !isSameBytes(bytes, target.bytes);
    });
    if (fitting.length === 0) continue;
    const { bytes } = random.pick(fitting);
    return { ...target, type: 'overwrite', kind: 'misplacedRecord', bytes };
  }
  return undefined;
}

function recordsIn(files: readonly (readonly [string, Uint8Array])[]): readonly PlacedRecord[] {
  const records: PlacedRecord[] = [];
  for (const [name, bytes] of files.filter(([one]) => one.endsWith('.segment'))) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let position = 0; position + HEADER_BYTES <= bytes.length;) {
      const length = Math.max(HEADER_BYTES, view.getUint32(position, true));
      records.push({ name, position, bytes: bytes.subarray(position, position + length) });
      position += length;
    }
  }
  return records;
}
