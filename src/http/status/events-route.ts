/**
 * `GET /v1/events`: streams this replica's live events, as server-sent events or NDJSON. Past
 * events are not kept, and clients that read too slowly are disconnected.
 */
import type { EventReader } from '../../host/event-feed.ts';
import type { TimedEvent } from '../../host/replica-events.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import { expectNoBody } from '../request/body.ts';
import { parseQuery } from '../request/query.ts';
import { EVENT_KINDS, happeningSchema } from './events.ts';
import { EventStream, formatOf, type StreamSource } from '../response/event-stream.ts';
import { eventText, type StreamFormat } from '../response/event-format.ts';
import { LOCAL_READ_PROBLEMS, type RouteSpec } from '../route-spec.ts';

export const EVENTS = {
  id: 'events',
  tag: 'Server',
  summary: 'Follow the events of a replica',
  description:
    'Elections, ballots, a sample of the messages, membership changes and snapshots, as ' +
    'server-sent events or as lines of JSON. They never contain a key or a value. Past events ' +
    'are not kept: each stream begins with `standing`, the current state of the replica.',
  access: 'readCluster',
  query: {
    kinds: {
      type: 'choices',
      values: EVENT_KINDS,
      description: 'Only events of these kinds, separated by commas; all kinds by default.',
    },
  },
  headers: ['Accept'],
  responses: {
    200: {
      description: 'The stream of events.',
      content: {
        'text/event-stream': { type: 'lines', schema: happeningSchema },
        'application/x-ndjson': { type: 'lines', schema: happeningSchema },
      },
    },
  },
  problems: LOCAL_READ_PROBLEMS,
  example: { endless: true },
} as const satisfies RouteSpec;

const NO_HEADERS: readonly string[] = [];

export function serveEvents(exchange: HttpExchange): void {
  const { context } = exchange;
  const query = parseQuery(exchange, EVENTS.query);
  const kinds = query.choices('kinds');
  expectNoBody(exchange);
  if (context.eventReaders.size >= context.limits.eventReaders) {
    context.onLimit('eventReaders', 'client');
    throw new Problem(
      'overloaded',
      `${context.limits.eventReaders} clients are already reading the events, the limit ` +
        '(`eventReaders`): try again later',
    );
  }
  const options = { format: formatOf(exchange), headers: NO_HEADERS, among: context.eventReaders };
  new EventStream(exchange, new ReplicaEvents(context.replica.events(), kinds), options).start();
}

class ReplicaEvents implements StreamSource {
  readonly #reader: EventReader;
  readonly #kinds: ReadonlySet<string> | undefined;

  /** `kinds` lists the event types to stream; `undefined` streams all of them. */
  constructor(reader: EventReader, kinds: readonly string[] | undefined) {
    this.#reader = reader;
    this.#kinds = kinds === undefined ? undefined : new Set(kinds);
  }

  pull(stream: EventStream): void {
    this.#reader.pull((events) => {
      if (stream.isOver) return;
      if (events === undefined) return stream.cut('untakenEvents');
      const selected = events.filter(({ event }) => this.#kinds?.has(event.type) ?? true);
      if (selected.length === 0) this.pull(stream);
      else stream.send(selected.map((event) => textOf(stream.format, event)).join(''));
    });
  }

  /** NDJSON has no comment syntax for keep-alives, so it gets a heartbeat event instead. */
  beat(format: StreamFormat): string {
    return format === 'lines' ? '{"event":"heartbeat"}\n' : '';
  }

  close(): void {
    this.#reader.close();
  }
}

function textOf(format: StreamFormat, { atMs, event }: TimedEvent): string {
  const { type, ...details } = event;
  const json = JSON.stringify({ event: type, at: new Date(atMs).toISOString(), ...details });
  return eventText(format, type, json);
}
