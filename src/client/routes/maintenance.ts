/** `client.maintenance`: the health, figures, log, events and backups of one replica. */
import { argument, kind, NUMBER, options, TEXT, WHOLE } from '../arguments.ts';
import { serverEventsIn } from '../event-stream.ts';
import { isObject, type JsonObject } from '../json.ts';
import { CALL } from '../options.ts';
import type { CallOptions } from '../requests.ts';
import type { BufferedResponse, StreamedResponse } from '../responses.ts';
import { type Ballot, get, jsonBody, returning, route } from './call.ts';

export interface Health {
  readonly ready: boolean;
  /** Why it is not ready. */
  readonly reasons: readonly string[];
  readonly warnings: readonly string[];
}

/** The times are `null` without requests. */
export interface RequestFigures {
  readonly count: number;
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

export interface Traffic {
  readonly reads: RequestFigures;
  readonly writes: RequestFigures;
  /** The oldest first. */
  readonly spans: readonly {
    /** How long ago it ended. */
    readonly agoMs: number;
    readonly lengthMs: number;
    readonly reads: RequestFigures;
    readonly writes: RequestFigures;
  }[];
}

export interface LogLevel {
  readonly replica: number;
  readonly level: string;
}

export interface LogEntry {
  readonly slot: number;
  readonly epoch: number;
  readonly ballot: Ballot;
  readonly state: 'accepted' | 'chosen' | 'applied';
  readonly command: {
    readonly type: 'batch' | 'noop' | 'stop';
    /** When it was proposed, by the time of the cluster. */
    readonly timeMs: number;
    /** Those of clients: `op` and its arguments. */
    readonly commands: readonly JsonObject[];
  };
  /** The replicas that are known to have accepted it. */
  readonly acceptedBy: readonly number[];
}

export interface LogPage {
  readonly items: readonly LogEntry[];
  /** The `from` of the next page. */
  readonly next: number | null;
}

export interface LogOptions extends CallOptions {
  /** Both are inclusive. By default, the oldest slot that is kept and the newest that is chosen. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
}

/** Its other fields depend on `event`. */
export interface ReplicaEvent extends JsonObject {
  readonly event: string;
  /** By the wall clock of the replica, in ISO 8601. */
  readonly at: string;
}

/** Ends when its replica stops. Throws if the connection breaks or falls silent. */
export interface ReplicaEvents extends AsyncIterable<ReplicaEvent> {
  readonly endpoint: string;
}

const PLAIN = [options(CALL)];
const KINDS = kind('an array of strings', (all) => Array.isArray(all) && all.every(TEXT.accepts));

export const MAINTENANCE = {
  /** Resolves if a replica's process is running. Needs no token. */
  live: route(PLAIN, (options?: CallOptions) => ({
    ...get('/livez', options),
    parse: (): void => undefined,
  })),
  /** A replica that is not ready is reported, not skipped. */
  health: route(PLAIN, (options?: CallOptions) => ({
    ...get('/readyz', options, { verbose: true }),
    expectedStatus: 503,
    parse: healthOf,
  })),
  /** In the text format of Prometheus. */
  metrics: route(PLAIN, (options?: CallOptions) => ({
    ...get('/metrics', options),
    parse: ({ text }: BufferedResponse) => text,
  })),
  /** Every limit by its name, which ends in the unit. */
  limits: route(PLAIN, (options?: CallOptions) =>
    returning<Readonly<Record<string, number>>>('valueBytes', get('/v1/limits', options)),
  ),
  /** The reads and writes of the last 15 minutes. */
  traffic: route(PLAIN, (options?: CallOptions) =>
    returning<Traffic>('spans', get('/v1/traffic', options)),
  ),
  logLevel: route(PLAIN, (options?: CallOptions) =>
    returning<LogLevel>('level', get('/v1/log-level', options)),
  ),
  /** At the replica that responds, until it restarts or gets SIGHUP. */
  setLogLevel: route(
    [argument('the level', TEXT), ...PLAIN],
    (level: string, options?: CallOptions) =>
      returning<LogLevel>('level', {
        ...get('/v1/log-level', options),
        method: 'PUT',
        ...jsonBody({ level }),
      }),
  ),
  openApi: route(PLAIN, (options?: CallOptions) =>
    returning<JsonObject>('openapi', get('/openapi.json', options)),
  ),
  /** A page of the log. */
  log: route([options({ from: NUMBER, to: NUMBER, ...CALL })], (options: LogOptions = {}) =>
    returning<LogPage>('items', get('/v1/log', options, { from: options.from, to: options.to })),
  ),
  logEntry: route([argument('the slot', WHOLE), ...PLAIN], (slot: number, options?: CallOptions) =>
    returning<LogEntry>('command', get(`/v1/log/${slot}`, options)),
  ),
  /** What happens from now on; past events are not kept. The first is the replica's state. */
  events: route(
    [options({ kinds: KINDS, ...CALL })],
    (options?: CallOptions & { readonly kinds?: readonly string[] | undefined }) => ({
      ...get('/v1/events', options, { kinds: options?.kinds?.join(',') }),
      headers: { accept: 'text/event-stream' },
      follow: replicaEventsIn,
    }),
  ),
  /** A backup. Only a whole one ends without an error. */
  snapshot: route(PLAIN, (options?: CallOptions) => ({
    ...get('/v1/snapshot', options),
    follow: (response: StreamedResponse) => response,
  })),
};

/** A 503 may have another cause, such as overload. Then its `detail` is the reason. */
function healthOf(response: BufferedResponse): Health {
  const json = response.json();
  const { detail, ready, reasons = [detail], warnings = [] } = isObject(json) ? json : {};
  return { ready: ready === true, reasons: stringsIn(reasons), warnings: stringsIn(warnings) };
}

function stringsIn(list: unknown): readonly string[] {
  return Array.isArray(list) ? list.filter((one) => typeof one === 'string') : [];
}

function replicaEventsIn(response: StreamedResponse): ReplicaEvents {
  return {
    endpoint: response.endpoint,
    async *[Symbol.asyncIterator]() {
      for await (const { data, event } of serverEventsIn(response)) {
        if (event !== undefined) yield JSON.parse(data);
      }
    },
  };
}
