/** Changes of the store as etcd's events. */
import type { ChangedItem } from '../../storage/state/state.ts';
import { bytesOf, keyValueOf } from '../keys.ts';
import { EVENT_TYPE, type Outgoing } from '../protocol/messages.ts';

/** At least what the numbers and field tags of a key and its value take in the binary format. */
const KEY_VALUE_BYTES = 56;
/** The same for the rest of a response. */
const RESPONSE_BYTES = 64;

export function eventOf(change: ChangedItem, withPrev: boolean): Outgoing<'Event'> {
  const { before, item, key, revision } = change;
  const prev = withPrev && before !== undefined ? keyValueOf(key, before) : undefined;
  if (item !== undefined) return { kv: keyValueOf(key, item), prev_kv: prev };
  const kv = { key: bytesOf(key), mod_revision: revision };
  return { type: EVENT_TYPE.DELETE, kv, prev_kv: prev };
}

/** An upper bound of the size in the binary format. */
function bytesOfEvent({ kv, prev_kv: prev }: Outgoing<'Event'>): number {
  return bytesOfKeyValue(kv) + bytesOfKeyValue(prev);
}

function bytesOfKeyValue(kv: Outgoing<'KeyValue'> | undefined): number {
  return kv === undefined ? 0 : KEY_VALUE_BYTES + (kv.key?.length ?? 0) + (kv.value?.length ?? 0);
}

/** Divides events between revisions. Each batch fits into `maxBytes`, unless it is one revision. */
export function batchesOf(
  events: readonly Outgoing<'Event'>[],
  maxBytes: number,
): readonly (readonly Outgoing<'Event'>[])[] {
  if (events[0]?.kv?.mod_revision === events.at(-1)?.kv?.mod_revision) return [events];
  const batches: Outgoing<'Event'>[][] = [];
  // The first event of the open batch and of the current revision, and the bytes before each.
  let batch = { at: 0, bytes: 0 };
  let revision = batch;
  let bytes = 0;
  for (const [at, event] of events.entries()) {
    if (event.kv?.mod_revision !== events[revision.at]?.kv?.mod_revision) revision = { at, bytes };
    bytes += bytesOfEvent(event);
    if (revision === batch || RESPONSE_BYTES + bytes - batch.bytes <= maxBytes) continue;
    batches.push(events.slice(batch.at, revision.at));
    batch = revision;
  }
  return [...batches, events.slice(batch.at)];
}

/** Each fragment fits into a response of `maxBytes`, unless it is a single event. */
export function fragmentsOf(
  events: readonly Outgoing<'Event'>[],
  maxBytes: number,
): readonly (readonly Outgoing<'Event'>[])[] {
  const fragments: Outgoing<'Event'>[][] = [];
  let room = 0;
  for (const event of events) {
    const bytes = bytesOfEvent(event);
    if (bytes > room) {
      fragments.push([]);
      room = maxBytes - RESPONSE_BYTES;
    }
    fragments.at(-1)?.push(event);
    room -= bytes;
  }
  return fragments;
}
