/** Reads the changes of a range of revisions for a request, one small page in each turn. */
import type { KeyRange } from '../../kv/key-range.ts';
import type { ChangedItem, Changes, StoreReader } from '../../storage/state/state.ts';
import type { HttpExchange } from '../exchange.ts';
import { type Credits, readCredits } from '../keys/authors.ts';
import { Problem } from '../problem.ts';
import { compacted, notDone } from '../response/outcome.ts';

/** Selects the changes to a key range in the revisions (`after`, `upTo`]. */
export interface ChangeWindow {
  readonly range: KeyRange;
  readonly after: number;
  readonly upTo: number;
  readonly withBefore?: boolean;
}

/** Small pages keep each turn of the event loop short, whatever the size of the values. */
const PAGE = { limit: 512, maxBytes: 512 * 1024 } as const;
const WHOLE_CHANGES_WITH_BEFORE = 16;

/** Throws a `Problem` if the history, the store or the client is gone. */
export async function* changePages(
  exchange: HttpExchange,
  store: StoreReader,
  { after, range, upTo, withBefore = false }: ChangeWindow,
): AsyncIterable<{ readonly changes: readonly ChangedItem[]; readonly upTo: number }> {
  const wholeChanges = withBefore ? WHOLE_CHANGES_WITH_BEFORE : PAGE.limit;
  let cursor: number | undefined;
  for (let reached = after; reached < upTo;) {
    const query = { after: reached, upTo, cursor, range, withBefore, wholeChanges, ...PAGE };
    const page = await readPage<Changes>(exchange, store, (done) => store.changes(query, done));
    if (page.type === 'compacted') throw compacted(page.oldestRevision);
    [reached, cursor] = [Math.min(page.upTo, upTo), page.cursor];
    yield { changes: page.changes.filter(({ revision }) => revision <= upTo), upTo: reached };
  }
}

/** Reads authors and notes like `readCredits`, as one page. Throws like `changePages`. */
export async function creditsOf(
  exchange: HttpExchange,
  store: StoreReader,
  revisions: ReadonlyMap<number, boolean>,
): Promise<Credits> {
  return readPage(exchange, store, (done) => readCredits(exchange.caller, store, revisions, done));
}

async function readPage<Page>(
  { context, response }: HttpExchange,
  store: StoreReader,
  read: (done: (error: Error | undefined, page: Page) => void) => void,
): Promise<Page> {
  const { capacity } = context;
  const expectOpen = (): void => {
    if (response.destroyed || store !== context.replica.store) throw notDone('notReady');
  };
  await new Promise<void>((resolve) => capacity.turns.later(() => capacity.beginPage(resolve)));
  const page = await settled<Page>((done) => {
    expectOpen();
    read(done);
  }).finally(() => capacity.endPage());
  expectOpen();
  return page;
}

export function timeOf(revision: number, { timeline }: StoreReader): Date | undefined {
  const wallMs = timeline.wallMsOf(revision);
  return wallMs === undefined ? undefined : new Date(wallMs);
}

/** Ends a request whose read of the history has failed. A response that has begun is cut off. */
export function failRead(exchange: HttpExchange, err: unknown): void {
  const isExpected = err instanceof Problem;
  if (!isExpected) exchange.context.logger?.error({ err }, 'the history could not be read');
  if (exchange.response.headersSent) exchange.response.destroy();
  else exchange.refuse(isExpected ? err : new Problem('internal', 'the store could not be read'));
}

export function settled<Result>(
  start: (done: (error: Error | undefined, result: Result) => void) => void,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    start((error, result) => (error === undefined ? resolve(result) : reject(error)));
  });
}
