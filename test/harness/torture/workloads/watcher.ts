/**
 * A client that watches keys. It follows a stream for a while, and then continues at another
 * replica from the place where that stream ended. A stream of the etcd port may continue one of
 * `/v1`, and the other way round.
 */
import { z } from 'zod';
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { EtcdApi } from '../../etcd-wire/wire.ts';
import {
  openResponse,
  type OpenAnswer,
  type Opened,
  type ReplicaClient,
  type Request,
  WrongResponse,
} from '../client.ts';
import { endingOfWrite, jsonOf, LOCAL } from './responses.ts';
import { followAtPort } from './port-watch.ts';
import {
  positionAfter,
  type Stay,
  type WatchCall,
  type Watched,
  type WatchResult,
} from './watch-position.ts';
import { WatchReader, type WatchEvent, type WatchFormat } from './watch-stream.ts';
import type { Worker } from './worker.ts';

export interface WatcherOptions {
  readonly name: string;
  readonly watched: Watched;
  readonly format: WatchFormat;
  readonly wantsPrev: boolean;
}

const ACCEPT = { events: 'text/event-stream', lines: 'application/x-ndjson' } as const;
/** The share of requests that name the revision in the header instead of the query. */
const BY_HEADER = 0.5;
const LOCALLY = 0.25;
/** The share of streams of the etcd port that start anew, with new changes only. */
const ANEW = 0.15;
/** The server must ignore the parameter if there is a header. */
const IGNORED_SINCE = 0;

const compactedSchema = z.looseObject({ oldestRevision: z.number() });

export class Watcher {
  readonly options: WatcherOptions;
  readonly #worker: Worker;
  /** The revision to continue from; `null` for new changes only. */
  #place: number | null = null;
  #last: ReplicaClient | undefined;

  constructor(worker: Worker, options: WatcherOptions) {
    this.#worker = worker;
    this.options = options;
  }

  /** Sets the start if the watcher has no place yet. */
  beginAt(place: number): void {
    this.#place ??= place;
  }

  /** Follows streams until the run is over. */
  async run(longestMs: number): Promise<void> {
    const { context } = this.#worker;
    while (!context.isOver()) {
      const until = context.pause(context.random.next() * longestMs);
      const result = await this.follow({ until, isEnough: () => false });
      if (result === undefined) await this.#worker.pause();
    }
  }

  /** Follows one stream from its request to its end; `undefined` if there was no stream. */
  follow(stay: Stay): Promise<WatchResult | undefined> {
    this.#worker.drawApi();
    const { via } = this.#worker;
    return via === undefined ? this.#followAtV1(stay) : this.#followAtPort(stay, via);
  }

  async #followAtPort(stay: Stay, via: EtcdApi): Promise<WatchResult | undefined> {
    const { context } = this.#worker;
    const { name, wantsPrev, watched } = this.options;
    const since = !context.isOver() && context.random.chance(ANEW) ? null : this.#place;
    const call: WatchCall = { ...watched, since, ...(wantsPrev ? { prev: true } : {}), etcd: true };
    const port = this.#worker.portOf(via, this.#another());
    const end = this.#worker.begin({ f: 'watch', key: name, value: call }, port);
    const result = await followAtPort(port, { call, stay, nowUs: () => context.recorder.nowUs() });
    if ('type' in result) {
      end(endingOfWrite(result));
      return undefined;
    }
    this.#place = positionAfter(call, result);
    end({ type: 'ok', value: result });
    return result;
  }

  async #followAtV1(stay: Stay): Promise<WatchResult | undefined> {
    const replica = this.#another();
    const call = this.#call();
    const end = this.#worker.begin({ f: 'watch', key: this.options.name, value: call }, replica);
    const opened = await openResponse(replica, this.#request(call));
    switch (opened.type) {
      case 'open': {
        const result = await this.#read(opened, call, stay);
        this.#place = positionAfter(call, result);
        end({ type: 'ok', value: result });
        return result;
      }
      case 'refused':
        this.#place = oldestOf(opened);
        end({ type: 'fail', error: opened.code });
        return undefined;
      case 'fail':
        end({ type: 'fail', error: opened.why });
        return undefined;
      case 'unknown':
        end({ type: 'info', error: opened.why });
        return undefined;
      default:
        return unreachable(opened);
    }
  }

  async #read(open: OpenAnswer, call: WatchCall, stay: Stay): Promise<WatchResult> {
    const reader = new WatchReader(call.lines === true ? 'lines' : 'events');
    const events: WatchEvent[] = [];
    let ended: WatchResult['ended'] = 'cut';
    const endInTime = async (): Promise<void> => {
      await stay.until;
      ended = 'end';
      open.close();
    };
    void endInTime();
    try {
      for await (const chunk of open.chunks) {
        const came = reader.read(chunk);
        events.push(...came.map((event) => this.#timed(event)));
        if (came.some((event) => stay.isEnough(event))) {
          ended = 'end';
          break;
        }
      }
    } catch (error) {
      if (error instanceof WrongResponse) throw error;
    }
    open.close();
    const result = { events, ended: events.at(-1)?.event === 'reset' ? 'reset' : ended } as const;
    return call.since === null ? { ...result, from: fromOf(open) } : result;
  }

  /** Adds the time to an expiry, because only an expiry can be too early. */
  #timed(event: WatchEvent): WatchEvent {
    if (event.event !== 'expire') return event;
    return { ...event, time: this.#worker.context.recorder.nowUs() };
  }

  /** Another replica than before, if possible. */
  #another(): ReplicaClient {
    const { context } = this.#worker;
    const others = context.clients().filter((client) => client !== this.#last);
    this.#last = context.random.pick(others.length > 0 ? others : context.clients());
    return this.#last;
  }

  #call(): WatchCall {
    const { format, wantsPrev, watched } = this.options;
    return {
      ...watched,
      since: this.#place,
      ...(wantsPrev ? { prev: true } : {}),
      ...(format === 'lines' ? { lines: true } : {}),
    };
  }

  #request({ since }: WatchCall): Request {
    const { random } = this.#worker.context;
    const { format, wantsPrev, watched } = this.options;
    const byHeader = random.chance(BY_HEADER);
    const place = byHeader ? IGNORED_SINCE : since;
    const parts = [
      ...Object.entries(watched).map(([name, text]) => `${name}=${encodeURIComponent(text)}`),
      ...(wantsPrev ? ['prev'] : []),
      ...(since === null ? [] : [`since=${place}`, ...(random.chance(LOCALLY) ? [LOCAL] : [])]),
    ];
    const resumed = since !== null && byHeader ? { 'last-event-id': String(since) } : {};
    const headers = { accept: ACCEPT[format], ...resumed };
    return { method: 'GET', path: `/v1/watch?${parts.join('&')}`, headers };
  }
}

/** The oldest available revision. A watch may be refused only because its history is deleted. */
function oldestOf({ code, body }: Extract<Opened, { type: 'refused' }>): number {
  const refusal = compactedSchema.safeParse(jsonOf(body));
  if (code === 'compacted' && refusal.success) return refusal.data.oldestRevision;
  throw new WrongResponse(`a watch was refused: ${body}`);
}

function fromOf({ headers }: OpenAnswer): number {
  return Number(headers['synod-revision']);
}
