/**
 * Streams `GET /v1/kv` as NDJSON: all items at one revision, one per line, with backpressure. If
 * the scan fails, the connection is aborted, so a stream that ends normally is always complete.
 */
import type { ScanStop } from '../../api/range-scan.ts';
import type { Key } from '../../kv/key.ts';
import { passes, type RevisionFilter } from '../../kv/list-selection.ts';
import type { ItemPage } from '../../host/api.ts';
import { jsonKey } from '../request/key-encoding.ts';
import type { HttpExchange } from '../exchange.ts';
import { jsonItem } from '../keys/item-json.ts';
import { UTF8_TYPES } from '../route-spec.ts';
import { Problem } from '../problem.ts';
import { detailForNames, problemOf, scanOf } from './range-reads.ts';

interface StreamedList {
  readonly start: Key;
  /** Exclusive end of the range; `undefined` means no upper bound. */
  readonly end: Key | undefined;
  readonly revision: number;
  /** Maximum number of lines to send; `undefined` for no limit. */
  readonly limit: number | undefined;
  readonly keysOnly: boolean;
  readonly filter: RevisionFilter | undefined;
  readonly headers: readonly string[];
}

export function streamList(exchange: HttpExchange, list: StreamedList): void {
  const { context } = exchange;
  if (context.listStreams >= context.limits.listStreams) {
    context.onLimit('listStreams', 'client');
    exchange.refuse(
      new Problem(
        'overloaded',
        `${context.limits.listStreams} lists are already being streamed, the limit ` +
          '(`listStreams`): try again later',
      ),
    );
    return;
  }
  context.listStreams += 1;
  new ListStream(exchange, list).start();
}

class ListStream {
  readonly #exchange: HttpExchange;
  readonly #list: StreamedList;
  #left: number;
  #hasBegun = false;
  /** Backpressure: the response must drain before the next page is read. */
  #isFull = false;
  #isOver = false;

  constructor(exchange: HttpExchange, list: StreamedList) {
    this.#exchange = exchange;
    this.#list = list;
    this.#left = list.limit ?? Number.POSITIVE_INFINITY;
  }

  start(): void {
    const { end, filter, keysOnly, revision, start } = this.#list;
    const { caller, context, response } = this.#exchange;
    caller.needsReadable({ start, end });
    const detail = detailForNames(filter === undefined ? {} : { filter });
    const keptIn = context.unsent.shareOf(response);
    scanOf(this.#exchange, { rules: caller.rules }).walk(
      {
        start,
        end,
        revision,
        keptIn,
        detailOf: keysOnly ? () => detail : undefined,
        pageLimit: () => (filter === undefined ? this.#left : Infinity),
        take: (page) => this.#write(page),
        afterPage: (resume) => {
          keptIn.release();
          if (!this.#isFull) return resume();
          response.once('drain', () => {
            context.unsent.release(response);
            resume();
          });
        },
      },
      (stop) => this.#end(stop),
    );
  }

  /** Sends one page. Returns the next key to scan, or `undefined` to stop. */
  #write(page: ItemPage): Key | undefined {
    const { context, response } = this.#exchange;
    if (!this.#hasBegun) this.#begin();
    if (response.destroyed) {
      this.#leave();
      return undefined;
    }
    const { filter } = this.#list;
    const passed = page.entries.filter(({ item }) => filter === undefined || passes(item, filter));
    const entries = passed.slice(0, this.#left);
    this.#left -= entries.length;
    const next = this.#left > 0 ? page.next : undefined;
    const text = entries.map((entry) => `${this.#line(entry)}\n`).join('');
    const isTaken = text === '' || this.#exchange.write(text);
    if (!isTaken) context.unsent.hold(response, text.length);
    this.#isFull = !isTaken && next !== undefined;
    return next;
  }

  #line({ item, key }: ItemPage['entries'][number]): string {
    return this.#list.keysOnly ? jsonKey(key) : jsonItem(key, item, this.#exchange.context.ttlOf);
  }

  #begin(): void {
    const { headers, revision } = this.#list;
    this.#hasBegun = true;
    this.#exchange.response.once('close', () => this.#leave());
    this.#exchange.beginStream(revision, ['Content-Type', UTF8_TYPES.lines, ...headers]);
  }

  /** Ends the stream. A failed scan sends an error, or disconnects if the response has begun. */
  #end(stop: ScanStop | undefined): void {
    const { context, response } = this.#exchange;
    if (this.#isOver) return;
    if (stop === undefined) return void response.end();
    const problem = problemOf(this.#exchange, stop);
    if (this.#hasBegun) return void response.destroy();
    this.#isOver = true;
    context.listStreams -= 1;
    this.#exchange.refuse(problem);
  }

  #leave(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#exchange.context.listStreams -= 1;
    this.#exchange.endStream();
  }
}
