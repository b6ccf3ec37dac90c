/** Serves a transaction that only gets keys as a read, which costs no slot of the log. */
import { mayPropose } from '../../api/access/rights.ts';
import { RESULT_BYTES } from '../../api/admission/memory-estimates.ts';
import { loadLeases } from '../../api/item-leases.ts';
import { type Item, readItem } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { resultBytesOf } from '../../kv/transactions/apply-transaction.ts';
import { MAX_RESULT_BYTES, type Transaction } from '../../kv/transactions/transaction.ts';
import type { StoreReader } from '../../storage/state/state.ts';
import type { HttpExchange } from '../exchange.ts';
import { readWith } from '../request/consistency.ts';
import { prefersLeader } from '../request/prefer-header.ts';
import { write, type WriteOptions } from '../request/write.ts';
import { whenRoom, writeWhenRoom } from '../response/backpressure.ts';
import { type Done, notDone } from '../response/outcome.ts';

/** They are read in one turn of the event loop. */
const MAX_GETS = 1_000;

/** Any other transaction goes through the log, and so does one that will be refused. */
export function readOrWrite(
  exchange: HttpExchange,
  operation: Transaction,
  wanted: WriteOptions,
  done: (answer: Done) => void,
): void {
  const { caller, context, headers } = exchange;
  const { deadlineMs, note, trace } = wanted;
  const { capacity, defaultConsistency: consistency, replica } = context;
  const needsSlot = trace || (headers.idempotencyKey ?? headers.fence ?? note) !== undefined;
  const keys = needsSlot ? undefined : keysToGet(operation);
  if (keys === undefined) return writeWhenRoom(exchange, operation, wanted, done);
  const right = mayPropose({ operation, fence: undefined });
  const storedBytes = keys.reduce((sum, key) => sum + (replica.store?.recordBytes(key) ?? 0), 0);
  if (!caller.has(right) || storedBytes > MAX_RESULT_BYTES)
    return writeWhenRoom(exchange, operation, wanted, done);
  const finish = (answer: Done): void => capacity.turns.soon(() => done(answer));
  const requiresLeader = prefersLeader(exchange);
  const options = { consistency, keys, deadlineMs, maxStalenessMs: Infinity, requiresLeader };
  whenRoom(exchange, { bytes: RESULT_BYTES, deadlineMs }, () =>
    readWith(exchange, options, ({ revision, store }) => {
      const entries = caller.has(right) ? entriesOf(store, keys) : undefined;
      if (entries === undefined) return write(exchange, operation, wanted, finish);
      const results = entries.map(({ item = null, key }) => ({ type: 'got', key, item }) as const);
      loadLeases(store, entries, (error) => {
        if (error !== undefined) exchange.refuse(notDone('notReady'));
        else finish({ type: 'transaction', succeeded: true, revision, results });
      });
    }),
  );
}

function keysToGet({ guards, otherwise, whenMet }: Transaction): readonly Key[] | undefined {
  if (guards.length > 0 || otherwise !== undefined || whenMet.length > MAX_GETS) return undefined;
  const keys = whenMet.flatMap((action) => (action.type === 'get' ? action.key : []));
  return keys.length > 0 && keys.length === whenMet.length ? keys : undefined;
}

/** `undefined` if they exceed the limit of a result. */
function entriesOf(store: StoreReader, keys: readonly Key[]) {
  const entries: { readonly key: Key; readonly item: Item | undefined }[] = [];
  let bytes = 0;
  for (const key of keys) {
    const item = store.item(key);
    bytes += resultBytesOf(key, item);
    if (bytes > MAX_RESULT_BYTES) return undefined;
    entries.push({ key, item: item && readItem(item) });
  }
  return entries;
}
