/** The range scan (api/range-scan.ts) for a request of this port. */
import type { Deadline } from '../../api/deadline.ts';
import { RangeScan, type ScanStop, type Visitor } from '../../api/range-scan.ts';
import type { Rules } from '../../kv/access/rules.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import type { HttpExchange } from '../exchange.ts';
import { compacted, notDone } from '../response/outcome.ts';
import { Problem } from '../problem.ts';

export interface Walk extends KeyRange, Omit<Visitor, 'done'> {
  readonly revision: number;
  /** Leaves out the keys that these rules hide; `undefined` reads all of them. */
  readonly rules?: Rules | undefined;
  readonly deadline: Deadline;
  /** The size of all that the request has kept of its pages. Absent if it keeps nothing. */
  keptBytes?(): number;
  /** Not called if the request is refused. */
  done(): void;
}

export function scanOf(
  { context: { capacity, replica }, response }: HttpExchange,
  { deadline, rules }: { readonly deadline?: Deadline; readonly rules?: Rules | undefined },
): RangeScan {
  const isAbandoned = (): boolean => response.destroyed;
  return new RangeScan({ capacity, replica, deadline, rules, isAbandoned });
}

export function walk(exchange: HttpExchange, steps: Walk): void {
  const { end, revision, start } = steps;
  const keptIn = steps.keptBytes && exchange.context.unsent.shareOf(exchange.response);
  scanOf(exchange, steps).walk(
    { start, end, revision, keptIn },
    {
      ...steps,
      take: (page) => {
        const next = steps.take(page);
        keptIn?.keep((steps.keptBytes?.() ?? 0) - keptIn.keptBytes);
        return next;
      },
      done: (stop) => {
        if (stop === undefined) steps.done();
        else exchange.refuse(problemOf(exchange, stop), revision);
      },
    },
  );
}

export function problemOf({ context }: HttpExchange, stop: ScanStop): Problem {
  if (stop.type === 'compacted') return compacted(stop.oldestRevision);
  if (stop.type === 'ahead') return notDone('notReady');
  if (stop.type !== 'unreadable') return notDone(stop.type === 'deadline' ? 'deadline' : 'closing');
  context.logger?.error({ err: stop.error }, 'a page of the store could not be read');
  return new Problem('internal', 'the store could not be read');
}
