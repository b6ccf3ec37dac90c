/**
 * `GET /v1/kv` as `application/x-ndjson`: all items at one revision, one a line, as fast as the
 * client reads them. If the list fails, the connection is cut off instead of ended, so that a
 * client that sees the end of the stream has the complete list.
 */
import type { RangeScan } from '../../api/range-scan.ts';
import type { Key } from '../../kv/key.ts';
import { passes, type RevisionFilter } from '../../kv/list-selection.ts';
import type { ItemPage } from '../../host/api.ts';
import { jsonKey } from '../request/key-encoding.ts';
import type { HttpExchange } from '../exchange.ts';
import { jsonItem } from '../keys/item-json.ts';
import { NDJSON } from '../route-spec.ts';
import { Problem } from '../problem.ts';
import { problemOf, scanOf } from './store-walk.ts';

interface StreamedList {
  readonly start: Key;
  /** Exclusive; `undefined` means the end of all keys. */
  readonly end: Key | undefined;
  readonly revision: number;
  /** The most lines; `undefined` for no limit. */
  readonly limit: number | undefined;
  readonly keysOnly: boolean;
  readonly filter: RevisionFilter | undefined;
  readonly fields: readonly string[];
}

export function streamList(exchange: HttpExchange, list: StreamedList): void {
  const { context } = exchange;
  if (context.listStreams >= context.limits.listStreams) {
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
  readonly #scan: RangeScan;
  #left: number;
  #hasBegun = false;
  #isOver = false;

  constructor(exchange: HttpExchange, list: StreamedList) {
    this.#exchange = exchange;
    this.#list = list;
    this.#scan = scanOf(exchange, { rules: exchange.caller.rules });
    this.#left = list.limit ?? Number.POSITIVE_INFINITY;
  }

  start(): void {
    this.#read(this.#list.start);
  }

  #read(start: Key): void {
    const { end, filter, revision } = this.#list;
    const { context, response } = this.#exchange;
    const limit = filter === undefined ? this.#left : undefined;
    const keptIn = context.unsent.shareOf(response);
    this.#scan.page({ start, end, revision, limit, keptIn }, (page) => {
      if (this.#isOver) return;
      if (page.type === 'page') this.#write(page);
      else this.#break(problemOf(this.#exchange, page));
      keptIn.release();
    });
  }

  #write(page: ItemPage): void {
    const { context, response } = this.#exchange;
    if (!this.#hasBegun) this.#begin();
    if (response.destroyed) return this.#leave();
    const { filter } = this.#list;
    const passed = page.entries.filter(({ item }) => filter === undefined || passes(item, filter));
    const entries = passed.slice(0, this.#left);
    this.#left -= entries.length;
    const next = this.#left > 0 ? page.next : undefined;
    const text = entries.map((entry) => `${this.#line(entry)}\n`).join('');
    const isTaken = text === '' || response.write(text);
    if (!isTaken) context.unsent.hold(response, text.length);
    if (next === undefined) response.end();
    else if (isTaken) context.capacity.turns.later(() => this.#goOn(next));
    else response.once('drain', () => this.#goOn(next));
  }

  #goOn(start: Key): void {
    this.#exchange.context.unsent.release(this.#exchange.response);
    if (!this.#isOver) this.#read(start);
  }

  #line({ item, key }: ItemPage['entries'][number]): string {
    return this.#list.keysOnly ? jsonKey(key) : jsonItem(key, item, this.#exchange.context.ttlOf);
  }

  #begin(): void {
    const { fields, revision } = this.#list;
    this.#hasBegun = true;
    this.#exchange.response.once('close', () => this.#leave());
    this.#exchange.beginStream(revision, ['Content-Type', NDJSON, ...fields]);
  }

  /** Sends a problem if nothing was sent yet. Otherwise it cuts off the connection. */
  #break(problem: Problem): void {
    if (this.#hasBegun) {
      this.#exchange.response.destroy();
      return;
    }
    this.#isOver = true;
    this.#exchange.context.listStreams -= 1;
    this.#exchange.refuse(problem);
  }

  #leave(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#exchange.context.listStreams -= 1;
    this.#exchange.endStream();
  }
}
