/** Builds the parts of a server that need each other. Nothing here opens a port. */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type ApiContext, createApiContext } from '../api/api-context.ts';
import type { Logger } from '../monitoring/logger.ts';
import { Monitor } from '../monitoring/metrics/monitor.ts';
import { runningMetrics, serverMetrics } from '../monitoring/metrics/replica-metrics.ts';
import { PastEvents } from '../monitoring/reports/past-events.ts';
import type { OtlpTracer } from '../monitoring/tracing/otlp-tracer.ts';
import { tlsFailureLog } from '../certificates/failure-log.ts';
import type { Config } from '../config/config.ts';
import { etcdUrlOf } from '../config/etcd-settings.ts';
import { exposedPortOf } from '../config/exposed-port.ts';
import { memoryLimitOf } from '../config/memory-limit.ts';
import type { EtcdPort } from '../etcd/port.ts';
import { hasCode, type Notice, notice } from '../notices/notice.ts';
import { assert } from '../runtime/assert.ts';
import { memberOf, type Membership } from '../paxos/membership.ts';
import { Host } from '../host/host.ts';
import type { StorageOpened } from '../host/host-options.ts';
import { usableBytesOf } from '../replica/capacity/memory-shares.ts';
import type { Clock, Scheduler } from '../runtime/clock.ts';
import type { LooseTimers } from '../runtime/loose-timers.ts';
import { readLeaseProblem } from '../config/read-lease-length.ts';
import type { Credentials } from '../process/credentials.ts';
import type { JwtIssuers } from '../process/jwt-issuers.ts';
import { linkLine, replicaLine } from '../process/replica-log-lines.ts';
import { etcdLimits, httpLimits, replicaLimits, stateLimits } from './limits.ts';
import type { DataDirectory } from '../storage/directory/data-directory.ts';
import type { DiskMonitor } from '../storage/directory/disk-monitor.ts';
import { readFoundingRecord, writeFoundingRecord } from '../storage/directory/founding-record.ts';
import { type LogOpened, openAcceptorLog } from '../storage/log/log-recovery.ts';
import { openEngine } from '../storage/engine/open-engine.ts';
import { HttpNetwork } from '../transport/http-network.ts';
import type { EtcdUrl } from '../transport/messages/probe-messages.ts';
import type { Figures } from '../transport/messages/report-schema.ts';
import { SYSTEM_TIMERS } from '../transport/timers.ts';
import { ServerWarnings } from './warnings.ts';
import { limitsFor } from '../transport/limits.ts';
import type { ServiceStatus } from '../process/service-status.ts';

export interface Server {
  /**
   * Transfers leadership, answers the requests in flight, writes the state to disk, and closes
   * everything.
   */
  close(): Promise<void>;
}

export interface ServerOptions {
  readonly config: Config;
  readonly credentials: Credentials;
  readonly jwts: JwtIssuers;
  readonly adminToken: string | undefined;
  readonly logger: Logger;
  readonly droppedLines: () => number;
  readonly tracer?: OtlpTracer | undefined;
  readonly service?: ServiceStatus | undefined;
  readonly version: string;
  /** The folder with the web UI's files. */
  readonly webUiFolder: string;
  /**
   * Closes the server and opens it again. Called when its replica has rejoined or has diverged, or
   * with the error of a write that found the disk full.
   */
  readonly restartServer: (diskFull?: Error) => void;
  /** Called on a bug or a disk failure. Nothing may be acknowledged after this. */
  readonly onFatal: (error: Error) => void;
}

/** How often to check for unreachable members and record them in the event history. */
const REVIEW_MS = 500;

export const CLOCK: Clock = { nowMs: () => performance.now() };

/** Faster timers run only under load, where wake-ups are not worth saving. */
const MIN_SHARED_MS = 50;

function schedulerWith(chores: LooseTimers): Scheduler {
  return {
    defer: (run) => void setImmediate(run),
    every(intervalMs, run) {
      const timer = setInterval(() => {
        run();
        if (intervalMs >= MIN_SHARED_MS) chores.fireDue();
      }, intervalMs);
      return () => clearInterval(timer);
    },
  };
}

/** What is opened or loaded before the parts are built. */
interface Opened {
  readonly chores: LooseTimers;
  readonly directory: DataDirectory;
  readonly diskSpace: DiskMonitor;
  /** The etcd port's code is loaded only if the port is configured. */
  readonly etcdCode: { readonly EtcdPort: typeof EtcdPort } | undefined;
}

/** A part may use those above it at once, and those below it in its callbacks. */
export class Parts {
  readonly options: ServerOptions;
  readonly directory: DataDirectory;
  readonly diskSpace: DiskMonitor;
  readonly chores: LooseTimers;
  readonly events = new PastEvents(Date.now);
  readonly monitor: Monitor;
  readonly network: HttpNetwork;
  readonly host: Host;
  readonly api: ApiContext;
  readonly etcd: EtcdPort | undefined;
  readonly warnings: ServerWarnings;

  constructor(options: ServerOptions, { chores, directory, diskSpace, etcdCode }: Opened) {
    this.chores = chores;
    this.options = options;
    this.directory = directory;
    this.diskSpace = diskSpace;
    this.monitor = new Monitor({
      self: options.config.replicaId,
      clock: CLOCK,
      scheduler: schedulerWith(chores),
      idleMs: () => performance.nodeTiming.idleTime,
      logger: options.logger,
      core: () => this.host.replica?.core,
    });
    this.network = buildNetwork(this);
    this.host = buildHost(this);
    const memoryBytes = memoryLimitOf(options.config.limits.memoryBytes);
    this.monitor.metrics.add({
      ...serverMetrics({ replica: this.host, version: options.version, diskSpace, memoryBytes }),
      ...runningMetrics(this.host),
      ...options.tracer?.metrics,
    });
    this.api = buildApi(this);
    this.etcd = etcdCode && new etcdCode.EtcdPort(etcdOptionsOf(this));
    this.warnings = new ServerWarnings(options, this);
    // A second index checkpoint needs room: the old one is deleted after the new one is written.
    diskSpace.neededBytes = () => this.host.replica?.store.memoryBytes ?? 0;
    if (options.tracer) options.tracer.clusterId = () => directory.genesis?.clusterId;
  }

  /** Looks at what changes without an event. Returns a function that stops it. */
  startReviews(): () => void {
    return this.chores.every(REVIEW_MS, () => {
      const status = this.host.status();
      this.api.callerLoads.tick(CLOCK.nowMs());
      this.api.access.reviewJwts();
      this.events.review(status.members);
      this.warnings.review(status, CLOCK.nowMs());
      this.options.service?.review(status, CLOCK.nowMs());
    });
  }
}

function buildApi(parts: Parts): ApiContext {
  const { host, monitor, network } = parts;
  const { adminToken, config, credentials, jwts, logger, tracer } = parts.options;
  return createApiContext({
    replica: host,
    limits: httpLimits(config),
    clock: CLOCK,
    metrics: monitor.metrics,
    onLimit: monitor.onLimit,
    onRequestBug: (err) => logger.error({ err }, `a request failed on a bug: ${err.message}`),
    defaultConsistency: config.defaultConsistency,
    certificates: () => credentials.certificates,
    adminToken,
    jwts,
    hostNames: hostNamesOf(config),
    logger,
    tracer,
    reportSources: {
      figures: () => figuresOf(parts),
      askPeer: (peer, done) => network.fetchReport(peer, done),
    },
  });
}

function etcdOptionsOf(parts: Parts): ConstructorParameters<typeof EtcdPort>[0] {
  const { api, directory, host, network } = parts;
  const { config, credentials, logger } = parts.options;
  return {
    api,
    replica: host,
    limits: etcdLimits(config),
    clock: CLOCK,
    version: config.listen.etcd.version,
    dataDir: directory.path,
    chores: parts.chores,
    urlFile: join(directory.path, 'etcd-urls.json'),
    warn: (text) => logger.warn(text),
    tls: credentials.tls.client,
    onTlsFailure: tlsFailureLog('etcd', (text) => logger.warn(text)),
    ownUrl: () => ownEtcdUrl(parts),
    askPeer: (peer, done) => network.fetchEtcdUrl(peer, done),
  };
}

function buildNetwork(parts: Parts): HttpNetwork {
  const { config, credentials, logger } = parts.options;
  const { incarnation } = parts.directory;
  return new HttpNetwork({
    self: { replicaId: config.replicaId, incarnation },
    ...credentials.peerSecrets,
    tls: credentials.tls.peer,
    onTlsFailure: tlsFailureLog('peer', (text) => logger.warn(text)),
    onLimit: (limit) => parts.monitor.onLimit(limit, 'peer'),
    listen: config.listen.peer,
    peers: config.members,
    extraMs: () => parts.host.replica?.health.adaptiveTimeout.extraMs ?? 0,
    handlers: {
      onMessage(from, message, said) {
        parts.monitor.hear(from, message);
        parts.host.peers.onMessage(from, message, said);
        // Heartbeats are what wakes an idle follower, whose own timer hardly ever fires.
        if (message.type === 'heartbeat') parts.chores.fireDue();
      },
      knownWritesFor: (peer, type) => parts.host.peers.knownWritesFor(peer, type),
      isLost: () => parts.host.peers.isLost(),
      onLink(peer) {
        parts.host.peers.onLink();
        parts.etcd?.onLink(peer);
      },
      onLinkClosed: (peer) => parts.host.peers.onLinkClosed(peer),
      serveChosen: (request, done, by) => parts.host.peers.serveChosen(request, done, by),
      serveProbe: () => parts.host.peers.serveProbe(),
      serveMembershipRequest: (request, done) =>
        parts.host.peers.serveMembershipRequest(request, done),
      keepSnapshot: (from) => parts.host.peers.keepSnapshot(from),
      serveSnapshot: (from, request, done) => parts.host.peers.serveSnapshot(from, request, done),
    },
    etcdUrl: config.listen.etcd.port === undefined ? undefined : () => etcdUrlsForPeer(parts),
    report: () => parts.api.reports.own(),
    onLinkChange: (change) => {
      const { fields, text } = linkLine(change);
      logger.debug(fields, text);
    },
    onPeerWarning: ({ text, isOver }) => {
      if (isOver) logger.info(`resolved: ${text}`);
      else logger.warn(text);
    },
    timers: { ...SYSTEM_TIMERS, afterAbout: parts.chores.after },
    random: Math.random,
    limits: {
      ...limitsFor(config.timing.leaderTimeoutMs),
      queueBytes: config.limits.peerQueueBytes,
    },
  });
}

function buildHost(parts: Parts): Host {
  const { options, directory, diskSpace, monitor, network } = parts;
  const { adminToken, config, credentials, logger, onFatal, restartServer, version } = options;
  const { phase1, phase2 } = config.quorums;
  return new Host({
    self: config.replicaId,
    members: config.members,
    quorums: phase1 === undefined || phase2 === undefined ? undefined : { phase1, phase2 },
    directory,
    staging: directory.states,
    onStateRead: () => directory.markRead(),
    openStorage: (membership, done) => openStorage(parts, membership, done),
    onMembership: (membership) => {
      recordFounding(options, membership);
      network.setMembership(membership);
      credentials.setAddresses(memberOf(membership, config.replicaId));
    },
    network,
    serverWarnings: () => parts.warnings.all,
    upgrade: {
      database: () => directory.state,
      room: () => ({
        diskBytes: diskSpace.lastingSpareBytes,
        memoryBytes: usableBytesOf(replicaLimits(config).keyMemoryBytes),
      }),
      onStep: (step) => {
        const needsOperator = !hasCode(step, 'checking_state', 'raising_level', 'converting');
        logger[needsOperator ? 'warn' : 'info']({ code: step.code }, step.text);
      },
    },
    hasAdminToken: adminToken !== undefined,
    isExposed: exposedPortOf(config) !== undefined,
    autoRejoin: config.autoRejoin,
    foundingBan: directory.genesis === undefined ? foundingBanOf(config) : undefined,
    checkReadLease: (lengthMs, roundTripMs) =>
      readLeaseProblem(config.timing, lengthMs, roundTripMs),
    clock: CLOCK,
    scheduler: monitor.scheduler,
    chores: parts.chores,
    onRest: (isResting) => parts.chores.setResting(isResting),
    meter: monitor,
    diskSpace,
    limits: replicaLimits(config),
    drawInteger,
    version,
    wallMs: () => Date.now(),
    observe: (event) => {
      const { level, fields, text } = replicaLine(event);
      logger[level](fields, text);
      monitor.observe(event);
      parts.events.observe(event);
      if ('role' in event) parts.warnings.logOpenPorts();
    },
    restartServer: () => restartServer(),
    onCopy: onFatal,
    onFatal,
  });
}

function foundingBanOf({ foundedFile: file, mayFound }: Config): Notice | undefined {
  if (!mayFound) return notice('awaiting_admission');
  if (file === undefined) return undefined;
  const record = readFoundingRecord(file);
  return record && notice('data_missing', { file, clusterId: record.clusterId ?? '(id unknown)' });
}

/** A failure does not stop the replica, since the folder of its configuration may be read-only. */
function recordFounding({ config, logger }: ServerOptions, { clusterId }: Membership): void {
  const { foundedFile: file, replicaId } = config;
  try {
    if (file !== undefined) writeFoundingRecord(file, clusterId, replicaId);
  } catch (error) {
    logger.warn(
      { err: error },
      `cannot write ${file}, which keeps replicas that miss their data from founding an empty cluster: make its folder writable, or set foundedFile`,
    );
  }
}

/** Opens the state, then the Paxos log, which is read from the state's last durable slot on. */
function openStorage(parts: Parts, genesis: Membership, done: StorageOpened): void {
  const { config, logger, onFatal } = parts.options;
  const { directory } = parts;
  const { clusterId, epoch } = genesis;
  const { replicaId, incarnation } = directory;
  const identity = { clusterId, replicaId, incarnation, epoch };
  const witness = directory.openWitness(onFatal);
  const { isBlank } = witness;
  openEngine(directory.state, identity, stateLimits(config), (stateError, store) => {
    if (stateError !== undefined || store === undefined) return done(stateError);
    const opened: LogOpened = (logError, log, recovered) => {
      if (logError !== undefined || log === undefined || recovered === undefined) {
        return done(logError, undefined, store);
      }
      if (isBlank && recovered.sequence > 0) {
        logger.warn(
          'the log has no witness file: only the peers can tell whether its end was lost',
        );
      }
      done(undefined, { log, recovered, store });
    };
    const { durablyApplied } = store;
    const { isIntact } = directory.log;
    const chainBytes = config.limits.logChainBytes;
    const logOptions = { witness, chainBytes, isIntact, onFailed: onFatal };
    openAcceptorLog(directory.log, identity, durablyApplied, opened, logOptions);
  });
}

/** This replica's etcd URL. Prefers the membership's current address to the configured one. */
export function ownEtcdUrl({ host, options: { config } }: Parts): string {
  const members = [...host.status().members, ...config.members];
  const own = members.find(({ id }) => id === config.replicaId);
  assert(own !== undefined, 'the configuration has this replica among its members');
  return etcdUrlOf(config, own.clientUrl);
}

function etcdUrlsForPeer(parts: Parts): EtcdUrl {
  return { url: ownEtcdUrl(parts), others: parts.etcd?.peerUrls };
}

function figuresOf({ diskSpace, events, host, monitor }: Parts): Figures {
  const { log, store } = host.replica ?? {};
  return {
    keys: store?.size.keys ?? null,
    dataBytes: store?.size.bytes ?? null,
    historyBytes: store?.historyBytes ?? null,
    logBytes: log?.bytes ?? null,
    diskFreeBytes: diskSpace.measuredBytes ?? null,
    syncs: monitor.recentSyncs.summary(CLOCK.nowMs()),
    events: [...events.all],
  };
}

export function hostNamesOf({ allowedHosts = [], listen, members }: Config): readonly string[] {
  const urls = [
    ...members.flatMap(({ clientUrl, peerUrl }) => [clientUrl, peerUrl]),
    listen.etcd.url,
  ];
  const inUrls = urls.map((url) => url && new URL(url).hostname);
  const { client, etcd, probe } = listen;
  const names = [hostname().toLowerCase(), client.host, etcd.host, probe.host, ...inUrls];
  return [...allowedHosts, ...names.filter((name) => name !== undefined)];
}

function drawInteger(bits: number): number {
  return Number(BigInt(`0x${randomBytes(8).toString('hex')}`) >> BigInt(64 - bits));
}
