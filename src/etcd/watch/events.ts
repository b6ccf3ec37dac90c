/** Changes of the store as etcd's events. */
import type { ChangedItem } from '../../storage/state/change-reader.ts';
import { bytesOf, keyValueOf } from '../keys.ts';
import { EVENT_TYPE, type Sent } from '../protocol/messages.ts';

/** At least what the numbers and field tags of a key and its value take in the binary format. */
const KEY_VALUE_BYTES = 56;
/** The same for the rest of an answer. */
const ANSWER_BYTES = 64;

export function eventOf(change: ChangedItem, withPrev: boolean): Sent<'Event'> {
  const { before, item, key, revision } = change;
  const prev = withPrev && before !== undefined ? keyValueOf(key, before) : undefined;
  if (item !== undefined) return { kv: keyValueOf(key, item), prev_kv: prev };
  const kv = { key: bytesOf(key), mod_revision: revision };
  return { type: EVENT_TYPE.DELETE, kv, prev_kv: prev };
}

/** An upper bound of the size in the binary format. */
function bytesOfEvent({ kv, prev_kv: prev }: Sent<'Event'>): number {
  return bytesOfKeyValue(kv) + bytesOfKeyValue(prev);
}

function bytesOfKeyValue(kv: Sent<'KeyValue'> | undefined): number {
  return kv === undefined ? 0 : KEY_VALUE_BYTES + (kv.key?.length ?? 0) + (kv.value?.length ?? 0);
}

/** Each fragment fits into an answer of `maxBytes`, unless it is a single event. */
export function fragmentsOf(
  events: readonly Sent<'Event'>[],
  maxBytes: number,
): readonly (readonly Sent<'Event'>[])[] {
  const fragments: Sent<'Event'>[][] = [];
  let room = 0;
  for (const event of events) {
    const bytes = bytesOfEvent(event);
    if (bytes > room) {
      fragments.push([]);
      room = maxBytes - ANSWER_BYTES;
    }
    fragments.at(-1)?.push(event);
    room -= bytes;
  }
  return fragments;
}
