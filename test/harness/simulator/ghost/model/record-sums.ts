/**
 * What the engine's head must say after each slot: the sum of the digests of all items, system items
 * too. The content of a record is encoded here once more, from its description in
 * storage/engine/record.ts.
 */
import type { Item } from '../../../../../src/kv/item.ts';
import { isSystemKey, unprefixed } from '../../../../../src/kv/system-records.ts';
import type { Slot } from '../../../../../src/paxos/command.ts';
import type { StateChange } from '../../../../../src/storage/state/state.ts';
import { xxh64 } from '../../../../../src/storage/xxh64.ts';

export interface RecordSum {
  /** In 16 hexadecimal digits. */
  readonly digests: string;
  /** The number of items, and the size of their contents. */
  readonly items: number;
  readonly bytes: number;
  /** The size of the longest content so far. */
  readonly longestBytes: number;
}

const NUMBERED_TYPES = ['', 'application/octet-stream', 'application/json', 'text/plain'];
const SHAPES = { system: 1, lease: 4, until: 8 } as const;

export class RecordSums {
  readonly #items = new Map<string, { readonly digest: bigint; readonly bytes: number }>();
  readonly #sums: RecordSum[] = [{ digests: hexOf(0n), items: 0, bytes: 0, longestBytes: 0 }];
  /** The revision of each write so far. */
  readonly #revisions: number[] = [];

  /** Call for every slot that any replica applies, once it is known to be right. */
  applied({ revisions, slot }: StateChange): void {
    if (slot !== this.#sums.length) return;
    let { longestBytes = 0 } = this.#sums.at(-1) ?? {};
    for (const { revision, writes } of revisions) {
      for (const { item, key } of writes) {
        this.#revisions.push(revision);
        this.#items.delete(key);
        if (item === undefined) continue;
        const content = contentOf(key, item);
        this.#items.set(key, { digest: digestOf(content), bytes: content.length });
        longestBytes = Math.max(longestBytes, content.length);
      }
    }
    let [sum, bytes] = [0n, 0];
    for (const item of this.#items.values()) [sum, bytes] = [sum + item.digest, bytes + item.bytes];
    this.#sums.push({ digests: hexOf(sum), items: this.#items.size, bytes, longestBytes });
  }

  after(slot: Slot): RecordSum | undefined {
    return this.#sums[slot];
  }

  /** The number of writes above one revision, up to another. */
  writesBetween(after: number, upTo: number): number {
    const endOf = (last: number): number => this.#revisions.findLastIndex((one) => one <= last);
    return endOf(upTo) - endOf(after);
  }
}

function contentOf(key: string, item: Item): Uint8Array {
  const { contentType, createRevision, lifetime, revision, value, version } = item;
  const name = unprefixed(key);
  const shape = (isSystemKey(key) ? SHAPES.system : 0) + (lifetime ? SHAPES[lifetime.type] : 0);
  const limit = lifetime?.type === 'lease' ? lifetime.lease : lifetime?.untilMs;
  const type = NUMBERED_TYPES.indexOf(contentType);
  return Uint8Array.from([
    ...[shape, revision, createRevision, name.length].flatMap(countOf),
    ...bytesOf(name),
    ...(limit === undefined ? [version] : [version, limit]).flatMap(countOf),
    ...countOf(type < 0 ? NUMBERED_TYPES.length + contentType.length : type),
    ...(type < 0 ? bytesOf(contentType) : []),
    ...value,
  ]);
}

/** Seven bits in each byte, the lowest first. */
function countOf(count: number): number[] {
  return count < 128 ? [count] : [128 + (count % 128), ...countOf(Math.floor(count / 128))];
}

function bytesOf(text: string): number[] {
  return Array.from({ length: text.length }, (_, at) => text.charCodeAt(at));
}

function digestOf(content: Uint8Array): bigint {
  const words = new Int32Array(2);
  xxh64(content, 0, content.length, words);
  const [low = 0, high = 0] = words;
  return (BigInt(high) << 32n) + BigInt(low >>> 0);
}

function hexOf(sum: bigint): string {
  return BigInt.asUintN(64, sum).toString(16).padStart(16, '0');
}
