/** Converts store changes to etcd watch events. */
import type { ChangedItem } from '../../storage/state/state.ts';
import { bytesOf, keyValueOf } from '../keys.ts';
import { EVENT_TYPE, type Outgoing } from '../protocol/messages.ts';

/** Upper bound on the protobuf overhead of a `KeyValue`: its integers and field tags. */
const KEY_VALUE_BYTES = 56;
/** Upper bound on the protobuf size of a watch response without its events. */
const RESPONSE_BYTES = 64;

export function eventOf(change: ChangedItem, withPrev: boolean): Outgoing<'Event'> {
  const { before, item, key, revision } = change;
  const prev = withPrev && before !== undefined ? keyValueOf(key, before) : undefined;
  if (item !== undefined) return { kv: keyValueOf(key, item), prev_kv: prev };
  const kv = { key: bytesOf(key), mod_revision: revision };
  return { type: EVENT_TYPE.DELETE, kv, prev_kv: prev };
}

/** Upper bound on an event's size in protobuf. */
function bytesOfEvent({ kv, prev_kv: prev }: Outgoing<'Event'>): number {
  return bytesOfKeyValue(kv) + bytesOfKeyValue(prev);
}

function bytesOfKeyValue(kv: Outgoing<'KeyValue'> | undefined): number {
  return kv === undefined ? 0 : KEY_VALUE_BYTES + (kv.key?.length ?? 0) + (kv.value?.length ?? 0);
}

/** Splits events at revision boundaries. Only a single-revision batch may exceed `maxBytes`. */
export function batchesOf(
  events: readonly Outgoing<'Event'>[],
  maxBytes: number,
): readonly (readonly Outgoing<'Event'>[])[] {
  if (events[0]?.kv?.mod_revision === events.at(-1)?.kv?.mod_revision) return [events];
  const batches: Outgoing<'Event'>[][] = [];
  // Where the current batch and the current revision start, as an event index and a byte offset.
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

/** Splits watch events into responses of at most `maxBytes`. Only a lone event may exceed that. */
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
