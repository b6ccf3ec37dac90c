/** Follows one watch through the etcd port, and words its responses as the events of a history. */
import { endOfPrefix, toBytes } from '../../etcd-wire/wire.ts';
import { WrongResponse } from '../client.ts';
import { type Failure, failureOf } from '../etcd/failures.ts';
import type { PortClient } from '../etcd/port-client.ts';
import type { KeyValue, Responses } from '../etcd/responses.ts';
import type { Stay, WatchCall, WatchResult } from './watch-position.ts';
import type { WatchEvent } from './watch-stream.ts';

export interface PortWatch {
  readonly call: WatchCall;
  readonly stay: Stay;
  readonly nowUs: () => number;
}

type WatchResponse = Responses['watch'];

const PROGRESS = { message: { progress_request: {} }, everyMs: 300 };

/** Returns a failure if the watch was not created. */
export async function followAtPort(
  port: PortClient,
  watch: PortWatch,
): Promise<WatchResult | Failure> {
  const { call, stay } = watch;
  const leaving = new AbortController();
  void stay.until.then(() => leaving.abort());
  const exchange = { message: requestOf(call), signal: leaving.signal, repeated: PROGRESS };
  const events: WatchEvent[] = [];
  let from: number | undefined;
  let failure: Failure = { type: 'unknown', why: 'the stream ended without a response' };
  try {
    for await (const response of port.stream({ rpc: 'watch', ...exchange })) {
      if (response.created !== (from === undefined)) {
        throw new WrongResponse(
          `only the first response must say created: ${JSON.stringify(response)}`,
        );
      }
      from ??= response.header.revision;
      const came = eventsOf(response, watch);
      events.push(...came);
      if (!response.canceled && !came.some((event) => stay.isEnough(event))) continue;
      leaving.abort();
      break;
    }
  } catch (error) {
    failure = failureOf(error);
  }
  if (from === undefined) return failure;
  const isReset = events.at(-1)?.event === 'reset';
  const ended = isReset ? 'reset' : leaving.signal.aborted ? 'end' : 'cut';
  return call.since === null ? { events, ended, from } : { events, ended };
}

function requestOf(call: WatchCall): object {
  const range =
    'key' in call
      ? { key: toBytes(call.key) }
      : { key: toBytes(call.prefix), range_end: endOfPrefix(call.prefix) };
  const start = call.since === null ? {} : { start_revision: call.since + 1 };
  const options = { prev_kv: call.prev === true, progress_notify: true };
  return { create_request: { ...range, ...start, ...options } };
}

/**
 * The last event of each revision in a response gets an `id`. So the checker notices a revision
 * that is split over two responses.
 */
function eventsOf(response: WatchResponse, watch: PortWatch): readonly WatchEvent[] {
  const { canceled, compact_revision: lowest, created, events, header } = response;
  if (canceled && lowest === 0) throw new WrongResponse(`canceled: ${response.cancel_reason}`);
  if (canceled) return [{ event: 'reset', oldestRevision: lowest - 1 }];
  if (events.length === 0) return created ? [] : [{ event: 'bookmark', revision: header.revision }];
  return events.map((event, index) => {
    const revision = event.kv.mod_revision;
    const isLast = events[index + 1]?.kv.mod_revision !== revision;
    return { ...eventOf(event, watch), ...(isLast ? { id: revision } : {}) };
  });
}

/** A delete gets its time, because it may be an expiry. */
function eventOf(event: WatchResponse['events'][number], { call, nowUs }: PortWatch): WatchEvent {
  const { kv, prev_kv: before } = event;
  const prev = call.prev === true ? { prev: before === undefined ? null : contentOf(before) } : {};
  const common = { key: kv.key, revision: kv.mod_revision, ...prev };
  if (event.type === 'DELETE') return { event: 'delete', ...common, time: nowUs() };
  return { event: 'put', ...common, ...contentOf(kv), createRevision: kv.create_revision };
}

function contentOf({ mod_revision: revision, value, version }: KeyValue) {
  return { value, revision, version };
}
