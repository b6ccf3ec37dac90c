/**
 * A change list records what one flush changed, in order of revision. A revision may span lists.
 *
 *   cluster time of the flush (8 bytes)
 *   for each change: revision (8)  length of the superseded item (4)  shape (1)  key size (2)  key
 *                    [revision of the superseded item (8)]
 *
 *   shape: bit 0 the key had an item before, bit 1 it has none now, bit 2 it is a system key,
 *   bit 3 it expired, bit 4 the superseded item is large (long-items.ts), so its revision follows
 */
import type { Key } from '../../kv/key.ts';
import { systemKey } from '../../kv/system-records.ts';
import { readUint64, UINT32_BYTES, UINT64_BYTES } from '../../storage/database/bytes.ts';
import type { Entry } from '../../storage/database/database.ts';
import { openRecord } from '../../storage/state/state-meta.ts';

/** What happened to one key at one revision. */
export interface Change {
  readonly revision: number;
  readonly key: Key;
  readonly isDeleted: boolean;
  readonly isExpired: boolean;
  /** Cluster time of the flush: an upper bound on the time of the change. */
  readonly timeMs: number;
}

const TIME_BYTES = 8;
const SHAPE_AT = UINT64_BYTES + UINT32_BYTES;
const LENGTH_AT = SHAPE_AT + 1;
const NAME_AT = LENGTH_AT + 2;
const DELETES = 2;
const SYSTEM = 4;
const EXPIRES = 8;
const LONG = 16;

/** Throws a `DamagedStateError`. */
export function changesIn([recordKey, value]: Entry): readonly Change[] {
  const content = openRecord(recordKey, value, 'a list of changes');
  const timeMs = content.readDoubleBE(0);
  const changes: Change[] = [];
  for (let at = TIME_BYTES; at < content.length;) {
    const shape = content.readUInt8(at + SHAPE_AT);
    const nameEnd = at + NAME_AT + content.readUInt16BE(at + LENGTH_AT);
    const name = content.toString('latin1', at + NAME_AT, nameEnd);
    changes.push({
      revision: readUint64(content, at),
      key: (shape & SYSTEM) === 0 ? name : systemKey(name),
      isDeleted: (shape & DELETES) !== 0,
      isExpired: (shape & EXPIRES) !== 0,
      timeMs,
    });
    at = nameEnd + ((shape & LONG) === 0 ? 0 : UINT64_BYTES);
  }
  return changes;
}
