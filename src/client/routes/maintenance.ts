/** `client.maintenance`: the health, metrics, log, events and backups of one replica. */
import { argument, fields, kind, NUMBER, options, TEXT, WHOLE } from '../arguments.ts';
import type { Authorship, NoteOptions } from '../authorship.ts';
import { serverEventsIn } from '../event-stream.ts';
import { wholeMs } from '../item.ts';
import { isObject, type JsonObject } from '../json.ts';
import { isNotice, type Notice } from '../notice.ts';
import { CALL } from '../options.ts';
import type { CallOptions } from '../requests.ts';
import type { BufferedResponse, StreamedResponse } from '../responses.ts';
import { type Ballot, change, get, jsonBody, type Method, returning, route } from './call.ts';

export interface Health {
  readonly ready: boolean;
  /** Why the replica is not ready. */
  readonly reasons: readonly string[];
  readonly reasonCodes?: readonly Notice[];
  readonly warnings: readonly string[];
  readonly warningCodes?: readonly Notice[];
}

/** Request count and latency. The percentiles are `null` if there were no requests. */
export interface RequestFigures {
  readonly count: number;
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

export interface Traffic {
  readonly reads: RequestFigures;
  readonly writes: RequestFigures;
  /** Traffic per time interval, oldest first. */
  readonly spans: readonly {
    /** How long ago the interval ended. */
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

/** A client's command, with `op` and its arguments. */
export interface LogCommand extends JsonObject, Authorship {
  /** Absent until it is applied, and if the replica has restarted since or has forgotten it. */
  readonly result?:
    | 'done'
    | 'elseDone'
    | 'elseUnchanged'
    | 'unchanged'
    | 'replayed'
    | 'void'
    | 'refused';
  /** The error code of a refused command. */
  readonly code?: string;
}

export interface LogEntry {
  readonly slot: number;
  readonly epoch: number;
  readonly ballot: Ballot;
  readonly state: 'accepted' | 'chosen' | 'applied';
  readonly command: {
    readonly type: 'batch' | 'noop' | 'stop';
    /** When the command was proposed, in cluster time. */
    readonly timeMs: number;
    readonly commands: readonly LogCommand[];
  };
  /** The replicas that are known to have accepted the entry. */
  readonly acceptedBy: readonly number[];
}

export interface LogPage {
  readonly items: readonly LogEntry[];
  /** The slot to pass as `from` to get the next page; `null` on the last page. */
  readonly next: number | null;
}

export interface LogOptions extends CallOptions {
  /** Inclusive slot bounds. They default to the oldest retained and the newest chosen slot. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
}

export interface GoodBackup extends CallOptions {
  /** How long ago the backup was requested. */
  readonly ageMs?: number | undefined;
  /** How soon the next backup is expected. The cluster warns if it is overdue. */
  readonly everyMs?: number | undefined;
  /** The name of a destination that is watched by itself. It needs `everyMs`. */
  readonly destination?: string | undefined;
}

/** An event from a replica. Its other fields depend on `event`. */
export interface ReplicaEvent extends JsonObject {
  readonly event: string;
  /** When the event happened, by the replica's wall clock, in ISO 8601. */
  readonly at: string;
}

/** An event stream that ends when the replica stops. Throws if the connection breaks or stalls. */
export interface ReplicaEvents extends AsyncIterable<ReplicaEvent> {
  readonly endpoint: string;
}

export type MaintenanceMethods = {
  /**
   * Resolves if a replica's process is running. Needs no token.
   *
   * @example
   * await store.maintenance.live();
   */
  readonly live: Method<typeof MAINTENANCE.live>;
  /**
   * Returns a replica's readiness. Does not fail over if that replica is not ready.
   *
   * @example
   * const { ready, reasons } = await store.maintenance.health();
   * if (!ready) console.warn(reasons);
   */
  readonly health: Method<typeof MAINTENANCE.health>;
  /**
   * Returns the metrics in Prometheus text format.
   *
   * @example
   * await writeFile('synod.prom', await store.maintenance.metrics());
   */
  readonly metrics: Method<typeof MAINTENANCE.metrics>;
  /**
   * Returns every limit, keyed by a name that ends in its unit.
   *
   * @example
   * const { valueBytes } = await store.maintenance.limits();
   */
  readonly limits: Method<typeof MAINTENANCE.limits>;
  /**
   * Returns read and write statistics for the last 15 minutes.
   *
   * @example
   * const { writes } = await store.maintenance.traffic();
   * console.log(writes.count, writes.p99Ms);
   */
  readonly traffic: Method<typeof MAINTENANCE.traffic>;
  /**
   * @example
   * const { level, replica } = await store.maintenance.logLevel();
   */
  readonly logLevel: Method<typeof MAINTENANCE.logLevel>;
  /**
   * Sets the responding replica's log level, until it restarts or gets SIGHUP.
   *
   * @example
   * await store.maintenance.setLogLevel('debug');
   */
  readonly setLogLevel: Method<typeof MAINTENANCE.setLogLevel>;
  /**
   * @example
   * await writeFile('openapi.json', JSON.stringify(await store.maintenance.openApi()));
   */
  readonly openApi: Method<typeof MAINTENANCE.openApi>;
  /**
   * Returns a page of Paxos log entries.
   *
   * @example
   * const { items } = await store.maintenance.log();
   * for (const { command, slot } of items) console.log(slot, command.type);
   */
  readonly log: Method<typeof MAINTENANCE.log>;
  /**
   * @example
   * const { appliedUpTo } = await store.cluster.status();
   * const { ballot, command } = await store.maintenance.logEntry(appliedUpTo);
   */
  readonly logEntry: Method<typeof MAINTENANCE.logEntry>;
  /**
   * Streams the replica's current state, then new events. Past events are not replayed.
   *
   * @example
   * for await (const { at, event } of await store.maintenance.events()) {
   *   console.log(at, event);
   *   break;
   * }
   */
  readonly events: Method<typeof MAINTENANCE.events>;
  /**
   * Streams a backup. The stream throws if the backup is incomplete.
   *
   * @example
   * await writeFile('synod.backup', await store.maintenance.snapshot());
   */
  readonly snapshot: Method<typeof MAINTENANCE.snapshot>;
  /**
   * Streams committed log entries, starting at slot `from`, in the backup archive's log format.
   *
   * @example
   * const { appliedUpTo } = await store.cluster.status();
   * await writeFile('latest.log', await store.maintenance.backupLog({ from: appliedUpTo }));
   */
  readonly backupLog: Method<typeof MAINTENANCE.backupLog>;
  /**
   * Records a successful backup, so that the cluster can report the age of its latest one.
   *
   * @example
   * await store.maintenance.recordBackup({ everyMs: 3_600_000 });
   */
  readonly recordBackup: Method<typeof MAINTENANCE.recordBackup>;
  /**
   * Has the cluster warn if backups to a destination stop, or never succeed.
   *
   * @example
   * await store.maintenance.expectBackups('tape', { everyMs: 86_400_000 });
   */
  readonly expectBackups: Method<typeof MAINTENANCE.expectBackups>;
  /**
   * Ends the warnings about a destination that gets no more backups.
   *
   * @example
   * await store.maintenance.expectBackups('old tape', { everyMs: 86_400_000 });
   * await store.maintenance.retireDestination('old tape');
   */
  readonly retireDestination: Method<typeof MAINTENANCE.retireDestination>;
};

const PLAIN = [options(CALL)];
const NOTED = options({ note: TEXT, ...CALL });
const DESTINATIONS = '/v1/backup/destinations';
const DESTINATION = argument('the name', TEXT);
const KINDS = kind('an array of strings', (all) => Array.isArray(all) && all.every(TEXT.accepts));

export const MAINTENANCE = {
  live: route(PLAIN, (options?: CallOptions) => ({
    ...get('/livez', options),
    parse: (): void => undefined,
  })),
  health: route(PLAIN, (options?: CallOptions) => ({
    ...get('/readyz', options, { verbose: true }),
    expectedStatus: 503,
    parse: healthOf,
  })),
  metrics: route(PLAIN, (options?: CallOptions) => ({
    ...get('/metrics', options),
    parse: ({ text }: BufferedResponse) => text,
  })),
  limits: route(PLAIN, (options?: CallOptions) =>
    returning<Readonly<Record<string, number>>>('valueBytes', get('/v1/limits', options)),
  ),
  traffic: route(PLAIN, (options?: CallOptions) =>
    returning<Traffic>('spans', get('/v1/traffic', options)),
  ),
  logLevel: route(PLAIN, (options?: CallOptions) =>
    returning<LogLevel>('level', get('/v1/log-level', options)),
  ),
  setLogLevel: route(
    [argument('the level', TEXT), NOTED],
    (level: string, options?: CallOptions & NoteOptions) =>
      returning<LogLevel>('level', {
        ...get('/v1/log-level', options, { note: options?.note }),
        method: 'PUT',
        ...jsonBody({ level }),
      }),
  ),
  openApi: route(PLAIN, (options?: CallOptions) =>
    returning<JsonObject>('openapi', get('/openapi.json', options)),
  ),
  log: route([options({ from: NUMBER, to: NUMBER, ...CALL })], (options: LogOptions = {}) =>
    returning<LogPage>('items', get('/v1/log', options, { from: options.from, to: options.to })),
  ),
  logEntry: route([argument('the slot', WHOLE), ...PLAIN], (slot: number, options?: CallOptions) =>
    returning<LogEntry>('command', get(`/v1/log/${slot}`, options)),
  ),
  events: route(
    [options({ kinds: KINDS, ...CALL })],
    (options?: CallOptions & { readonly kinds?: readonly string[] | undefined }) => ({
      ...get('/v1/events', options, { kinds: options?.kinds?.join(',') }),
      headers: { accept: 'text/event-stream' },
      follow: replicaEventsIn,
    }),
  ),
  snapshot: route(PLAIN, (options?: CallOptions) => ({
    ...get('/v1/snapshot', options),
    follow: (response: StreamedResponse) => response,
  })),
  backupLog: route(
    [options({ from: NUMBER, ...CALL })],
    (options: Omit<LogOptions, 'to'> = {}) => ({
      ...get('/v1/backup/log', options, { from: options.from }),
      follow: (response: StreamedResponse) => response,
    }),
  ),
  recordBackup: route(
    [options({ ageMs: NUMBER, everyMs: NUMBER, destination: TEXT, ...CALL })],
    (options: GoodBackup = {}) =>
      returning<{ readonly revision: number }>('revision', {
        ...get('/v1/backup/done', options),
        method: 'POST',
        ...jsonBody({
          ageMs: options.ageMs && wholeMs(options.ageMs),
          everyMs: options.everyMs && wholeMs(options.everyMs),
          destination: options.destination,
        }),
      }),
  ),
  expectBackups: route(
    [DESTINATION, fields({ everyMs: NUMBER }, CALL)],
    (name: string, options: CallOptions & { readonly everyMs: number }) =>
      returning<{ readonly revision: number }>('revision', {
        ...get(DESTINATIONS, options, { name }),
        method: 'PUT',
        ...jsonBody({ everyMs: wholeMs(options.everyMs) }),
      }),
  ),
  retireDestination: route(
    [DESTINATION, NOTED],
    (name: string, options?: CallOptions & NoteOptions) =>
      returning<{ readonly revision: number }>('revision', {
        ...change('DELETE', DESTINATIONS, options),
        query: { name, note: options?.note },
      }),
  ),
};

/** Parses a `/readyz` response. For a generic 503, such as overload, uses the error's `detail`. */
function healthOf(response: BufferedResponse): Health {
  const json = response.json();
  const {
    detail,
    ready,
    reasons = [detail],
    warnings = [],
    reasonCodes,
    warningCodes,
  } = isObject(json) ? json : {};
  return {
    ready: ready === true,
    reasons: stringsIn(reasons),
    warnings: stringsIn(warnings),
    ...(Array.isArray(reasonCodes) && { reasonCodes: reasonCodes.filter(isNotice) }),
    ...(Array.isArray(warningCodes) && { warningCodes: warningCodes.filter(isNotice) }),
  };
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
