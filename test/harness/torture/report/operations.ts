/** Joins the events of a history to operations with a start and an end. */
import type { HistoryEvent } from '../../checkers/history.ts';
import { unreachable } from '../../../../src/kv/unreachable.ts';
import type { ENDINGS } from './page/payload.ts';

export interface ClientOperation {
  readonly workload: string;
  readonly process: number;
  readonly f: string;
  readonly key: string;
  readonly asked: unknown;
  readonly replica: number | undefined;
  readonly beginUs: number;
  ending: (typeof ENDINGS)[number];
  /** `undefined` while the operation is pending. */
  endUs: number | undefined;
  got: unknown;
  error: string | undefined;
}

/** Sorted by start time. */
export function operationsOf(
  histories: ReadonlyMap<string, readonly HistoryEvent[]>,
): readonly ClientOperation[] {
  const operations = [...histories].flatMap(([workload, events]) => paired(workload, events));
  return operations.toSorted((a, b) => a.beginUs - b.beginUs);
}

function paired(workload: string, events: readonly HistoryEvent[]): readonly ClientOperation[] {
  const operations: ClientOperation[] = [];
  const open = new Map<number, ClientOperation>();
  for (const event of events) {
    const before = open.get(event.process);
    if (event.type === 'invoke') {
      // The end of the previous operation is missing. It ended before this one, with unknown
      // outcome.
      if (before !== undefined) end(before, { ...event, type: 'info', value: before.asked });
      const operation = opened(workload, event);
      open.set(event.process, operation);
      operations.push(operation);
      continue;
    }
    open.delete(event.process);
    const operation = before ?? opened(workload, event);
    if (before === undefined) operations.push(operation);
    end(operation, event);
  }
  return operations;
}

function opened(workload: string, event: HistoryEvent): ClientOperation {
  const { process, f, key, value, time } = event;
  return {
    workload,
    process,
    f,
    key,
    asked: value,
    replica: replicaOf(event),
    beginUs: Math.round(time),
    ending: 'open',
    endUs: undefined,
    got: undefined,
    error: undefined,
  };
}

/** Only recorded events in memory name the replica. The lines of the file do not. */
function replicaOf(event: HistoryEvent): number | undefined {
  return 'replica' in event && typeof event.replica === 'number' ? event.replica : undefined;
}

function end(operation: ClientOperation, event: HistoryEvent): void {
  operation.ending = endingOf(event.type);
  operation.endUs = Math.max(Math.round(event.time), operation.beginUs);
  operation.got = event.value;
  operation.error = event.error;
}

function endingOf(type: HistoryEvent['type']): ClientOperation['ending'] {
  switch (type) {
    case 'ok':
      return 'ok';
    case 'fail':
      return 'failed';
    case 'info':
      return 'unknown';
    case 'invoke':
      return 'open';
    default:
      return unreachable(type);
  }
}
