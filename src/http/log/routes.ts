/** `GET /v1/log?from=&to=` and `GET /v1/log/{slot}`: read this replica's copy of the Paxos log. */
import type { FastifyInstance } from 'fastify';
import type { LogEntry, LogRange, LogResult } from '../../replica/log/log-entries.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { Slot } from '../../paxos/command.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import { expectNoBody } from '../request/body.ts';
import { parseWhole } from '../request/numbers-and-durations.ts';
import { invalid, MAX_WHOLE, parseQuery } from '../request/query.ts';
import { quoteBytes } from '../request/quoting.ts';
import { logEntrySchema, logPageSchema } from './schemas.ts';
import { respondInPieces, readPageWhenRoom } from '../response/backpressure.ts';
import { notDone } from '../response/outcome.ts';
import { withCommas } from '../response/json-pieces.ts';
import { jsonLogEntry, type LogView } from './log-json.ts';
import {
  jsonResponse,
  LOCAL_READ_PROBLEMS,
  type PathParameter,
  type RouteSpec,
} from '../route-spec.ts';
import { route } from '../router.ts';

export async function logRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/log', route(LOG, serveLog));
  app.get('/v1/log/*', route(SLOT, serveSlot));
}

const SLOT_IN_PATH: PathParameter = {
  name: 'slot',
  description: 'A position in the log.',
  schema: { type: 'integer', format: 'int64', minimum: 1, maximum: MAX_WHOLE },
};

const problems = [...LOCAL_READ_PROBLEMS, 'removed', 'compacted', 'internal'] as const;

const LOG = {
  id: 'readLog',
  tag: 'Log',
  summary: 'Read the log',
  description:
    'Slots of the log as this replica has them: at most `logItems` in one response. `from` ' +
    'and `to` are inclusive.',
  access: 'readCluster',
  query: {
    from: {
      type: 'whole',
      min: 1,
      max: MAX_WHOLE,
      description: 'The first slot; by default, the oldest that is kept.',
    },
    to: {
      type: 'whole',
      min: 1,
      max: MAX_WHOLE,
      description: 'The last slot; by default, the newest that is chosen.',
    },
  },
  headers: [],
  responses: {
    200: jsonResponse(logPageSchema, 'The slots.'),
  },
  problems,
  example: { query: '?from=1&to=3' },
} as const satisfies RouteSpec;

const SLOT = {
  id: 'readSlot',
  tag: 'Log',
  summary: 'Read one slot of the log',
  description: 'The slot as this replica has it.',
  access: 'readCluster',
  pathParameter: SLOT_IN_PATH,
  query: {},
  headers: [],
  responses: {
    200: jsonResponse(logEntrySchema, 'The slot.'),
  },
  problems: [...problems, 'slot_not_found'],
  example: { rest: '1' },
} as const satisfies RouteSpec;

/** Serves log slots `from` through `to`. If not all fit, `next` is the slot to resume at. */
function serveLog(exchange: HttpExchange): void {
  const range = parseRange(exchange);
  expectNoBody(exchange);
  const { logItems } = exchange.context.limits;
  const to = Math.min(range.to, range.from + logItems - 1);
  readLog(exchange, { ...range, to }, (entries) => {
    const last = entries.at(-1)?.slot;
    const next = last !== undefined && last < range.to ? last + 1 : null;
    const view = viewOf(exchange);
    const items = withCommas(entries, (entry) => jsonLogEntry(entry, view));
    respondInPieces(exchange, exchange.context.replica.revision, [
      '{"items":[',
      items,
      `],"next":${next}}`,
    ]);
  });
}

function serveSlot(exchange: HttpExchange): void {
  const { target, context } = exchange;
  parseQuery(exchange, SLOT.query);
  const slot = parseSlot(target.rest);
  expectNoBody(exchange);
  const range = { from: slot, to: slot, maxBytes: context.limits.listBytes };
  readLog(exchange, range, ([entry]) => {
    if (entry?.slot !== slot) {
      exchange.refuse(
        new Problem('slot_not_found', `this replica has accepted nothing in slot ${slot}`),
      );
    } else {
      respondInPieces(exchange, context.replica.revision, jsonLogEntry(entry, viewOf(exchange)));
    }
  });
}

function viewOf({ caller: { rules }, context }: HttpExchange): LogView {
  const { store } = context.replica;
  if (store === undefined) return { rules, compactedMs: Infinity };
  const { oldestRevision, timeline } = store;
  if (oldestRevision === 0) return { rules, compactedMs: undefined };
  // Until the next revision, the log has only writes that were refused.
  const beforeNextMs = timeline.madeByMs(oldestRevision + 1) - 1;
  return { rules, compactedMs: Math.max(timeline.madeByMs(oldestRevision), beforeNextMs) };
}

function parseSlot(rest: string): Slot {
  const slot = parseWhole(rest);
  if (slot === undefined || slot < 1)
    throw invalid('slot', `must be a whole number of at least 1, not ${quoteBytes(rest)}`);
  return slot;
}

function parseRange(exchange: HttpExchange): LogRange {
  const { limits } = exchange.context;
  const query = parseQuery(exchange, LOG.query);
  const from = query.whole('from');
  const to = query.whole('to');
  const { chosenUpTo, floor } = exchange.context.replica.status();
  const last = to ?? chosenUpTo;
  // Default to the oldest kept slot. If `to` is even older, start at `to` to report it as trimmed.
  const first = from ?? Math.min(floor + 1, to ?? floor + 1);
  if (to !== undefined && to < first) throw invalid('to', 'must not be below `from`');
  return { from: first, to: last, maxBytes: limits.listBytes };
}

/** Calls `done` with entries of the log, or refuses the request. */
export function readLog(
  exchange: HttpExchange,
  range: LogRange,
  done: (entries: readonly LogEntry[]) => void,
): void {
  // A removed replica never learns that a token was revoked, and the log has values.
  if (exchange.context.replica.isRemoved()) return exchange.refuse(notDone('removed'));
  if (range.to < range.from) {
    done([]);
    return;
  }
  const { limits, replica } = exchange.context;
  const take = (result: LogResult): void => {
    switch (result.type) {
      case 'entries':
        done(result.entries);
        return;
      case 'compacted': {
        const { oldestSlot } = result;
        const detail = `this part of the log is no longer kept: the oldest slot is ${oldestSlot}`;
        exchange.refuse(new Problem('compacted', detail, { extra: { oldestSlot } }));
        return;
      }
      case 'failed':
        exchange.context.logger?.error({ err: result.error }, 'the log could not be read');
        exchange.refuse(new Problem('internal', 'the log could not be read'));
        return;
      default:
        unreachable(result);
    }
  };
  readPageWhenRoom(exchange, limits.requestMs, (ended) =>
    replica.logEntries(range, (result) => ended(() => take(result))),
  );
}
