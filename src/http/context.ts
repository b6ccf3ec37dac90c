/** State and services shared by all requests on the client port. */
import type { ServerResponse } from 'node:http';
import type { Caller } from '../api/caller.ts';
import type { ApiContext } from '../api/api-context.ts';
import type { Metrics } from '../monitoring/metrics/metrics.ts';
import type { Traffic } from '../monitoring/metrics/traffic.ts';
import type { ClusterReports } from '../monitoring/reports/cluster-reports.ts';
import type { AccessControl } from '../api/access/access-control.ts';
import type { CatchUp } from '../api/access/catch-up.ts';
import type { Capacity } from '../api/admission/capacity.ts';
import type { Clock } from '../runtime/clock.ts';
import { LooseTimers } from '../runtime/loose-timers.ts';
import type { Steps } from '../api/admission/turns.ts';
import type { FairQueue } from '../api/admission/fair-queue.ts';
import { InFlight } from '../api/admission/in-flight.ts';
import type { WriteLine } from '../monitoring/logger.ts';
import type { LogLevel } from '../config/log-levels.ts';
import type { Audit } from '../api/access/audit.ts';
import type { ResumePoints } from '../api/resume-points.ts';
import { ttlOf, type TtlOf } from './leases/time-left.ts';
import { ResponseCounts, UnsentResponses } from './load.ts';
import type { HttpLimits, OtherLimits } from './limits.ts';
import type { ReplicaApi } from '../host/api.ts';
import { WebUiFiles } from './web-ui/files.ts';
import { WatchEventTexts } from './watches/watch-events.ts';

/** Keeps pages of other origins from loading a response as a script, a stylesheet or an image. */
const EMBEDDING = 'Cross-Origin-Resource-Policy';

interface HttpLogger {
  readonly error: WriteLine;
}

interface LevelOfLog {
  get(): string;
  set(level: LogLevel): void;
}

export interface HttpOptions {
  /** Set on the port that serves only health checks and metrics (probe-port.ts). */
  readonly probePort?: { readonly isOpen: boolean };
  readonly api: ApiContext;
  readonly replica: ReplicaApi;
  readonly limits: HttpLimits;
  readonly clock: Clock;
  readonly chores?: LooseTimers;
  /** The prefix of every request id. It must be different in every process. */
  readonly bootNonce: string;
  /** The error log. Never pass it keys, values, headers or URLs. */
  readonly logger?: HttpLogger;
  readonly logLevel: LevelOfLog;
  /** The version of this program. */
  readonly version: string;
  /** The API documentation pages. By default they are generated on first request. */
  readonly pages?: ApiPages;
  /** The folder of the web UI's files, served at `/ui/`. If absent, the web UI is unavailable. */
  readonly webUiFolder?: string;
  /** Returns the URL of the etcd port. Absent if that port is off. */
  readonly etcdUrl?: (() => string) | undefined;
  /** Replica limits and settings that `GET /v1/limits` also reports. */
  readonly otherLimits?: OtherLimits;
  /** How many messages and requests the peer port has refused since the start, by reason. */
  readonly peerRefusals: () => Readonly<Record<string, number>>;
  /** How many log lines were dropped since the start, because they could not be written. */
  readonly droppedLogLines?: () => number;
}

const MS_PER_S = 1000;

/**
 * The `Cache-Control` of a response: it must not be stored, must be revalidated before each use, or
 * never changes.
 */
export type Caching = 'no-store' | 'no-cache' | 'max-age=31536000, immutable';

/** The documentation of the API, ready to be served. */
export interface ApiPages {
  /** Generates the pages. `texts` holds empty strings until this generator has finished. */
  readonly preparation: Steps<void>;
  readonly texts: { readonly openApi: string; readonly docs: string };
  /** The `Content-Security-Policy` header for the `/docs` page. */
  readonly docsPolicy: string;
}

/** A long-lived request, tracked so that it can be disconnected if its caller loses access. */
interface OpenExchange {
  readonly caller: Caller;
  readonly response: ServerResponse;
}

export class HttpContext implements ApiContext {
  readonly probePort: HttpOptions['probePort'];
  readonly replica: ReplicaApi;
  readonly limits: HttpLimits;
  readonly chores: LooseTimers;
  readonly clock: Clock;
  readonly logger: HttpLogger | undefined;
  readonly logLevel: LevelOfLog;
  readonly etcdUrl: (() => string) | undefined;
  readonly otherLimits: Readonly<Record<string, number>>;
  readonly peerRefusals: HttpOptions['peerRefusals'];
  readonly droppedLogLines: () => number;
  readonly inFlight: InFlight;
  readonly unsent: UnsentResponses;
  readonly responses = new ResponseCounts();
  readonly tracer: ApiContext['tracer'];
  readonly traffic: Traffic;
  readonly reports: ClusterReports;
  readonly backupAge: ApiContext['backupAge'];
  readonly metrics: Metrics;
  readonly pages: ApiPages;
  readonly webUi: WebUiFiles;
  readonly access: AccessControl;
  readonly audit: Audit;
  readonly callerLoads: ApiContext['callerLoads'];
  readonly callerMetrics: ApiContext['callerMetrics'];
  readonly pathMetrics: ApiContext['pathMetrics'];
  readonly quotaUsage: ApiContext['quotaUsage'];
  readonly capacity: Capacity;
  readonly catchUp: CatchUp;
  readonly defaultConsistency: ApiContext['defaultConsistency'];
  readonly intake: FairQueue;
  readonly onLimit: ApiContext['onLimit'];
  readonly outage: ApiContext['outage'];
  readonly survive: ApiContext['survive'];
  isClosing = false;
  listStreams = 0;
  /** Open watches. Each one ends its stream when the server closes. */
  readonly watches = new Set<{ end(): void }>();
  /** Open streams of `GET /v1/events`. Each one ends when the server closes. */
  readonly eventReaders = new Set<{ end(): void }>();
  /** Gives the remaining time to live of an item. */
  readonly ttlOf: TtlOf;
  readonly watchEventTexts: WatchEventTexts;
  readonly resumePoints: ResumePoints;
  /** Long polls and other waiting requests. They are all woken when the server closes. */
  readonly waits = new Set<{ readonly exchange: OpenExchange; end(): void; deny(): void }>();
  /** The watches and waits that an outage ends, each with the time from which it does. */
  readonly needingLeader = new Map<{ end(): void }, number>();
  /** All streaming responses that are still open. */
  readonly streams = new Set<OpenExchange>();
  /** The `Keep-Alive` header: how long a connection stays open without a request. */
  readonly keepAlive: string;
  readonly #replicaId: string;
  readonly #bootNonce: string;
  #requests = 0;

  constructor(options: HttpOptions, pages: ApiPages) {
    const { api } = options;
    this.probePort = options.probePort;
    this.pages = pages;
    this.webUi = new WebUiFiles(options.webUiFolder);
    this.replica = options.replica;
    this.ttlOf = ttlOf(options.replica);
    this.watchEventTexts = new WatchEventTexts(this.ttlOf);
    this.limits = options.limits;
    this.clock = options.clock;
    this.chores = options.chores ?? new LooseTimers();
    this.logger = options.logger;
    this.logLevel = options.logLevel;
    this.backupAge = api.backupAge;
    this.etcdUrl = options.etcdUrl;
    this.otherLimits = options.otherLimits ?? {};
    this.peerRefusals = options.peerRefusals;
    this.droppedLogLines = options.droppedLogLines ?? (() => 0);
    this.inFlight = new InFlight('client', options.limits, api.onLimit);
    this.access = api.access;
    this.audit = api.audit;
    this.callerLoads = api.callerLoads;
    this.callerMetrics = api.callerMetrics;
    this.pathMetrics = api.pathMetrics;
    this.quotaUsage = api.quotaUsage;
    this.capacity = api.capacity;
    this.catchUp = api.catchUp;
    this.defaultConsistency = api.defaultConsistency;
    this.intake = api.intake;
    this.onLimit = api.onLimit;
    this.outage = api.outage;
    this.survive = api.survive;
    this.metrics = api.metrics;
    this.resumePoints = api.resumePoints;
    this.unsent = new UnsentResponses(options.limits, options.clock, this.capacity.memory);
    this.tracer = api.tracer;
    this.traffic = api.traffic;
    this.reports = api.reports;
    this.access.onChange(() => this.#endLostRequests());
    this.keepAlive = `timeout=${Math.floor(options.limits.keepAliveMs / MS_PER_S)}`;
    this.#replicaId = `${options.replica.replicaId}`;
    this.#bootNonce = options.bootNonce;
  }

  get leaderUrl(): string | undefined {
    return this.replica.leader()?.clientUrl;
  }

  nextRequestId(): string {
    this.#requests += 1;
    return `${this.#bootNonce}-${this.#requests}`;
  }

  /** Sends waiting clients away during an outage, to another replica. Call it once a second. */
  checkOutage(): void {
    this.outage.check();
    if (!this.outage.isOn) return;
    const nowMs = this.clock.nowMs();
    for (const [one, fromMs] of this.needingLeader) if (fromMs <= nowMs) one.end();
  }

  /** Disconnects streams and waiting requests whose callers have lost access. */
  #endLostRequests(): void {
    for (const wait of this.waits) if (wait.exchange.caller.hasLostAccess()) wait.deny();
    for (const exchange of this.streams) {
      if (exchange.caller.hasLostAccess()) exchange.response.destroy();
    }
  }

  /** Response headers that reveal neither the revision nor the leader. */
  privateHeadOf(requestId: string, caching: Caching = 'no-store'): string[] {
    const replica = ['Synod-Replica', this.#replicaId, 'Request-Id', requestId];
    return ['Cache-Control', caching, EMBEDDING, 'same-origin', ...replica];
  }

  /** Builds the headers common to all responses, as a flat array of names and values. */
  headOf(requestId: string, revision: number, caching: Caching = 'no-store'): string[] {
    const head = [
      'Cache-Control',
      caching,
      EMBEDDING,
      'same-origin',
      'Synod-Revision',
      `${revision}`,
      'Synod-Replica',
      this.#replicaId,
      'Request-Id',
      requestId,
    ];
    const leader = this.replica.leader();
    if (leader !== undefined) head.push('Synod-Leader', leader.clientUrl);
    return head;
  }
}
