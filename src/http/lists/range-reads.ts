/** Runs range scans (api/range-scan.ts) for HTTP requests. */
import type { Deadline } from '../../api/admission/deadline.ts';
import { RangeScan, type ScanStop, type Walk } from '../../api/range-scan.ts';
import type { Rules } from '../../kv/access/rules.ts';
import type { ListOptions } from '../../kv/list-selection.ts';
import type { Detail } from '../../storage/state/state.ts';
import type { HttpExchange } from '../exchange.ts';
import { compacted, notDone } from '../response/outcome.ts';
import { Problem } from '../problem.ts';

export interface RangeRead extends Omit<Walk, 'keptIn' | 'keysOnly'> {
  /** The caller's access rules. The scan skips keys that they do not allow reading. */
  readonly rules?: Rules | undefined;
  readonly deadline: Deadline;
  /** Total bytes that the request retains from the scanned pages. Absent if it retains none. */
  keptBytes?(): number;
  /** Called when the scan is complete. Not called if the request is refused. */
  done(): void;
}

/** What it takes to filter and sort keys of which only the names are sent. */
export function detailForNames({ filter, order }: ListOptions): Detail {
  const by = order?.by ?? 'key';
  if (by === 'value') return 'item';
  return by === 'key' && filter === undefined ? 'name' : 'facts';
}

export function scanOf(
  { context: { capacity, replica }, response }: HttpExchange,
  { deadline, rules }: { readonly deadline?: Deadline; readonly rules?: Rules | undefined },
): RangeScan {
  const isAbandoned = (): boolean => response.destroyed;
  return new RangeScan({ capacity, replica, deadline, rules, withLeases: true, isAbandoned });
}

/** Scans the range, and sends an error response if the scan is aborted. */
export function readRange(exchange: HttpExchange, read: RangeRead): void {
  if (read.end !== undefined && read.start >= read.end) return read.done();
  const keptIn = read.keptBytes && exchange.context.unsent.shareOf(exchange.response);
  const take: Walk['take'] = (page) => {
    const next = read.take(page);
    keptIn?.keep((read.keptBytes?.() ?? 0) - keptIn.keptBytes);
    return next;
  };
  scanOf(exchange, read).walk({ ...read, keptIn, take }, (stop) => {
    if (stop === undefined) read.done();
    else exchange.refuse(problemOf(exchange, stop), read.revision);
  });
}

export function problemOf({ context }: HttpExchange, stop: ScanStop): Problem {
  if (stop.type === 'compacted') return compacted(stop.oldestRevision);
  if (stop.type === 'ahead' || stop.type === 'notReady') return notDone('notReady');
  if (stop.type !== 'unreadable') return notDone(stop.type === 'deadline' ? 'deadline' : 'closing');
  context.logger?.error({ err: stop.error }, 'a page of the store could not be read');
  return new Problem('internal', 'the store could not be read');
}
