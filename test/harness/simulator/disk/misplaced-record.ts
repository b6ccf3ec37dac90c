/**
 * A write that went to the wrong place: a record replaces another one of the same log, or of the
 * log of another replica. The record itself is intact, so a checksum only finds the error if it
 * covers where the record belongs.
 */
import type { Entry } from '../../../../src/storage/database/database.ts';
import { asBuffer } from '../../../../src/storage/database/bytes.ts';
import type { SortedByteMap } from '../../memory-storage/sorted-byte-map.ts';
import type { Random } from '../random.ts';

/** Half of the misplaced records hit one of the last ones, which a restart needs. */
const LATE = 0.5;
const LATE_RECORDS = 8;
/** The share that come from another replica's log. */
const OF_ANOTHER = 0.5;

/** Returns whether a record was replaced. `other` is the content of another replica's log. */
export function misplaceRecord(log: SortedByteMap, other: SortedByteMap, random: Random): boolean {
  const least = random.chance(LATE) ? Math.max(0, log.size - LATE_RECORDS) : 0;
  const place = log.at(random.between(least, log.size - 1));
  const source = random.chance(OF_ANOTHER) ? other : log;
  const share = random.next();
  if (place === undefined) return false;
  const found = recordsLike(place, source);
  const record = found[Math.floor(share * found.length)];
  if (record === undefined) return false;
  log.apply([{ key: place[0], value: record[1] }]);
  return true;
}

/** Records of the same kind: a slot replaces a slot, and a promise replaces a promise. */
function recordsLike([key, value]: Entry, source: SortedByteMap): readonly Entry[] {
  const found: Entry[] = [];
  for (let at = 0; at < source.size; at += 1) {
    const entry = source.at(at);
    if (entry === undefined || entry[0].length !== key.length || entry[0][0] !== key[0]) continue;
    if (!asBuffer(entry[1]).equals(value)) found.push(entry);
  }
  return found;
}
