/**
 * One replica: opens the data directory, the peer port, the replica, the etcd port, the probe port
 * and the client port in this order, and closes them in reverse.
 */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type ApiContext, createApiContext } from './api/api-context.ts';
import { type Logger, setLogLevel } from './monitoring/logger.ts';
import { Monitor } from './monitoring/metrics/monitor.ts';
import { runningMetrics } from './monitoring/metrics/replica-metrics.ts';
import { MissingLeases } from './monitoring/reports/missing-leases.ts';
import { PastEvents } from './monitoring/reports/past-events.ts';
import { historyWarnings } from './monitoring/reports/history-age.ts';
import type { OtlpTracer } from './monitoring/tracing/otlp-tracer.ts';
import { tlsFailureLog } from './certificates/failure-log.ts';
import { ignoredMembersWarning } from './replica/membership/ignored-members.ts';
import type { Config } from './config/config.ts';
import { etcdAddressOf, etcdUrlOf } from './config/etcd-settings.ts';
import { probeAddressOf } from './config/probe-address.ts';
import type { EtcdPort } from './etcd/port.ts';
import type { HttpOptions } from './http/context.ts';
import { buildProbePort } from './http/probe-port.ts';
import { buildHttpServer, type HttpServer } from './http/server.ts';
import { type Notice, textsOf } from './notices/notice.ts';
import { assert } from './paxos/assert.ts';
import { levelOf } from './paxos/cluster-level.ts';
import { SHARED_ETCD_URLS } from './levels/gates.ts';
import { memberOf, type Membership } from './paxos/membership.ts';
import { Host } from './host/host.ts';
import type { StorageOpened } from './host/host-options.ts';
import { usableBytesOf } from './replica/capacity/memory-shares.ts';
import type { Clock, Scheduler } from './runtime/clock.ts';
import { LooseTimers } from './runtime/loose-timers.ts';
import { bufferSizesOf } from './config/memory-limit.ts';
import { memoryWarnings } from './config/memory-warnings.ts';
import { readLeaseProblem } from './config/read-lease-length.ts';
import type { Credentials } from './process/credentials.ts';
import { openEtcdPortWarning, openPortWarning } from './process/open-port.ts';
import { linkLine, replicaLine } from './process/replica-log-lines.ts';
import {
  diskMarks,
  etcdLimits,
  httpLimits,
  limitsShown,
  replicaLimits,
  stateLimits,
  stopMsOf,
} from './server-limits.ts';
import { openDataDirectory, type DataDirectory } from './storage/directory/data-directory.ts';
import { type DiskMonitor, openDiskMonitor } from './storage/directory/disk-monitor.ts';
import { releaseReservesForStart } from './storage/directory/reserve-file.ts';
import { type LogOpened, openAcceptorLog } from './storage/log/log-recovery.ts';
import { type OpeningOptions, openStateStore } from './storage/state/state-recovery.ts';
import type { Capacity } from './storage/state/state.ts';
import { openHttpNetwork, type HttpNetwork } from './transport/http-network.ts';
import type { EtcdUrl, MigrationCapacity } from './transport/messages/probe-messages.ts';
import type { Figures } from './transport/messages/report-schema.ts';
import { NO_KNOWN_WRITES } from './transport/network.ts';
import { SYSTEM_TIMERS } from './transport/timers.ts';

export interface ServerOptions {
  readonly config: Config;
  readonly credentials: Credentials;
  readonly adminToken: string | undefined;
  readonly logger: Logger;
  readonly droppedLines: () => number;
  readonly tracer?: OtlpTracer | undefined;
  readonly version: string;
  /** The folder with the web UI's files. */
  readonly webUiFolder: string;
  /** Closes the server and opens it again. Called when its replica has rejoined or has diverged. */
  readonly restartServer: () => void;
  /** Called on a bug or a disk failure. Nothing may be acknowledged after this. */
  readonly onFatal: (error: Error) => void;
}

export interface Server {
  /**
   * Transfers leadership, answers the requests in flight, writes the state to disk, and closes
   * everything.
   */
  close(): Promise<void>;
}

const BOOT_NONCE_BYTES = 8;
/** How often to check for unreachable members and record them in the event history. */
const REVIEW_MS = 500;

const CLOCK: Clock = { nowMs: () => performance.now() };

const CHORES = new LooseTimers();
/** Faster timers run only under load, where wake-ups are not worth saving. */
const MIN_SHARED_MS = 50;

const SCHEDULER: Scheduler = {
  defer: (run) => void setImmediate(run),
  every(intervalMs, run) {
    const timer = setInterval(() => {
      run();
      if (intervalMs >= MIN_SHARED_MS) CHORES.fireDue();
    }, intervalMs);
    return () => clearInterval(timer);
  },
};

/** Opens all parts of a replica. If one fails to open, closes the others and rejects. */
export async function openServer(options: ServerOptions): Promise<Server> {
  const opened: (() => Promise<void>)[] = [];
  const closeAll = async (): Promise<void> => {
    for (let close = opened.pop(); close !== undefined; close = opened.pop()) await close();
  };
  try {
    const { config, logger } = options;
    const { dataDir, limits, replicaId } = config;
    if (await releaseReservesForStart(dataDir)) {
      logger.warn('the disk is full; deleted the reserve files to make space for the start');
    }
    // Lower the free-space threshold by the size of the ballast file, which may still be on disk.
    const minFreeBytes = limits.diskHardBytes - limits.diskReserveBytes;
    const batchThread = new URL('storage/database/batch-thread.js', import.meta.url);
    const { writeBufferBytes } = bufferSizesOf(limits);
    const directory = await openDataDirectory(dataDir, {
      replicaId,
      minFreeBytes,
      batchThread,
      writeBufferBytes,
    });
    opened.push(() => directory.close());
    const diskSpace = await watchDisk(options, directory);
    opened.push(() => diskSpace.close());
    const monitor: Monitor = new Monitor({
      self: replicaId,
      clock: CLOCK,
      scheduler: SCHEDULER,
      idleMs: () => performance.nodeTiming.idleTime,
      logger,
      core: () => parts.host?.replica?.core,
    });
    opened.push(async () => monitor.close());
    const events = new PastEvents(Date.now);
    const missingLeases = new MissingLeases();
    const parts: Parts = { options, directory, diskSpace, monitor, events, missingLeases };
    const network = await openNetwork(parts);
    opened.push(() => network.close());
    const stopFollowing = options.credentials.follow(network);
    opened.push(async () => stopFollowing());
    const host = buildHost(parts, network);
    parts.host = host;
    // Leave disk space for a second index checkpoint: the old one is deleted after the new is
    // written.
    diskSpace.neededBytes = () => host.replica?.store.memoryBytes ?? 0;
    monitor.metrics.add(runningMetrics(host));
    monitor.metrics.add(options.tracer?.metrics ?? {});
    if (options.tracer) options.tracer.clusterId = () => directory.genesis?.clusterId;
    opened.push(() => new Promise((done) => host.close(stopMsOf(config), done)));
    let logged: readonly string[] = [];
    const stopReviews = CHORES.every(REVIEW_MS, () => {
      const status = host.status();
      parts.api?.callerLoads.tick(CLOCK.nowMs());
      events.review(status.members);
      missingLeases.review(status, CLOCK.nowMs());
      parts.api?.quotaUsage.review();
      const warnings = textsOf(reviewedWarnings(parts));
      for (const warning of warnings) if (!logged.includes(warning)) logger.warn(warning);
      logged = warnings;
    });
    opened.push(async () => stopReviews());
    const { tls } = options.credentials;
    const api = createApiContext({
      replica: host,
      limits: httpLimits(config),
      clock: CLOCK,
      metrics: monitor.metrics,
      onLimit: monitor.onLimit,
      defaultConsistency: config.defaultConsistency,
      certificates: () => options.credentials.certificates,
      adminToken: options.adminToken,
      hostNames: hostNamesOf(config),
      logger,
      tracer: options.tracer,
      reportSources: {
        figures: () => figuresOf(parts),
        askPeer: (peer, done) => network.fetchReport(peer, done),
      },
    });
    parts.api = api;
    const httpOptions: HttpOptions = {
      api,
      replica: host,
      limits: httpLimits(config),
      clock: CLOCK,
      otherLimits: limitsShown(config),
      bootNonce: randomBytes(BOOT_NONCE_BYTES).toString('hex'),
      version: options.version,
      webUiFolder: options.webUiFolder,
      etcdUrl: etcdAddressOf(config) && (() => ownEtcdUrl(parts)),
      peerRefusals: () => network.refusals,
      droppedLogLines: options.droppedLines,
      logger,
      logLevel: {
        get: () => logger.level,
        set: (level) => setLogLevel(logger, level, 'by request'),
      },
    };
    const http = buildHttpServer({
      ...httpOptions,
      tls: tls.client,
      onTlsFailure: tlsFailureLog('client', (text) => logger.warn(text)),
    });
    const ports: (Server | undefined)[] = [];
    opened.push(async () => {
      await Promise.all(ports.map(async (port) => port?.close()));
    });
    ports.push(await openEtcdPort(parts, { api, host, network }));
    ports.push(await openProbePort(options, httpOptions));
    await http.listen(config.listen.client);
    ports.push(http);
    host.start();
    return {
      async close() {
        // The replica keeps working while requests in flight are answered, but no longer leads.
        await new Promise<void>((done) => host.handOver(done));
        await closeAll();
        api.audit.flush();
      },
    };
  } catch (error) {
    await closeAll();
    throw error;
  }
}

/** The server's components. The replica is set later, as it and the network need each other. */
interface Parts {
  readonly options: ServerOptions;
  readonly directory: DataDirectory;
  readonly diskSpace: DiskMonitor;
  readonly monitor: Monitor;
  readonly events: PastEvents;
  readonly missingLeases: MissingLeases;
  host?: Host;
  api?: ApiContext;
  etcd?: EtcdPort;
}

/** Opens the etcd port if it is configured. Its code is loaded only then. */
async function openEtcdPort(
  parts: Parts,
  { api, host, network }: { api: ApiContext; host: Host; network: HttpNetwork },
): Promise<EtcdPort | undefined> {
  const { config, credentials } = parts.options;
  const address = etcdAddressOf(config);
  if (address === undefined) return undefined;
  const { EtcdPort } = await import('./etcd/port.ts');
  parts.etcd = new EtcdPort({
    api,
    replica: host,
    limits: etcdLimits(config),
    clock: CLOCK,
    version: config.listen.etcd.version,
    dataDir: parts.directory.path,
    chores: CHORES,
    urlFile: join(parts.directory.path, 'etcd-urls.json'),
    warn: (text) => parts.options.logger.warn(text),
    tls: credentials.tls.client,
    onTlsFailure: tlsFailureLog('etcd', (text) => parts.options.logger.warn(text)),
    ownUrl: () => ownEtcdUrl(parts),
    askPeer: (peer, done) => network.fetchEtcdUrl(peer, done),
  });
  await parts.etcd.listen(address);
  return parts.etcd;
}

async function openProbePort(
  { config, credentials, logger }: ServerOptions,
  ofClientPort: HttpOptions,
): Promise<HttpServer | undefined> {
  const address = probeAddressOf(config);
  if (address === undefined) return undefined;
  const port = buildProbePort({
    ...ofClientPort,
    isOpen: config.listen.probe.open,
    hostNames: hostNamesOf(config),
    bootNonce: randomBytes(BOOT_NONCE_BYTES).toString('hex'),
    tls: credentials.tls.client,
    onTlsFailure: tlsFailureLog('probe', (text) => logger.warn(text)),
  });
  await port.listen(address);
  return port;
}

/** This replica's etcd URL. Prefers the membership's current address to the configured one. */
function ownEtcdUrl({ host, options: { config } }: Parts): string {
  const members = [...(host?.status().members ?? []), ...config.members];
  const own = members.find(({ id }) => id === config.replicaId);
  assert(own !== undefined, 'the configuration has this replica among its members');
  return etcdUrlOf(config, own.clientUrl);
}

function etcdUrlsForPeer(parts: Parts): EtcdUrl {
  const isUnderstood = (parts.host?.briefStatus()?.level ?? 0) >= SHARED_ETCD_URLS;
  return { url: ownEtcdUrl(parts), others: isUnderstood ? parts.etcd?.peerUrls : undefined };
}

function openNetwork(parts: Parts): Promise<HttpNetwork> {
  const { config, credentials, logger } = parts.options;
  const { incarnation } = parts.directory;
  return openHttpNetwork({
    self: { replicaId: config.replicaId, incarnation },
    ...credentials.peerSecrets,
    tls: credentials.tls.peer,
    onTlsFailure: tlsFailureLog('peer', (text) => logger.warn(text)),
    onLimit: (limit) => parts.monitor.onLimit(limit, 'peer'),
    listen: config.listen.peer,
    peers: config.members,
    extraMs: () => parts.host?.replica?.adaptiveTimeout.extraMs ?? 0,
    handlers: {
      onMessage(from, message, said) {
        parts.monitor.hear(from, message);
        parts.host?.onMessage(from, message, said);
      },
      knownWritesFor: (peer, type) => parts.host?.knownWritesFor(peer, type) ?? NO_KNOWN_WRITES,
      isLost: () => parts.host?.isLost() ?? false,
      onLink(peer) {
        parts.host?.onLink();
        parts.etcd?.onLink(peer);
      },
      onLinkClosed: (peer) => parts.host?.onLinkClosed(peer),
      serveChosen(request, done, by) {
        if (parts.host === undefined) done(undefined);
        else parts.host.serveChosen(request, done, by);
      },
      serveProbe: () => parts.host?.serveProbe(),
      serveMembershipRequest(request, done) {
        if (parts.host === undefined) done({ type: 'notApplied', reason: 'notReady' });
        else parts.host.serveMembershipRequest(request, done);
      },
      keepSnapshot: (from) => parts.host?.keepSnapshot(from),
      serveSnapshot(from, request, done) {
        if (parts.host === undefined) done(undefined);
        else parts.host.serveSnapshot(from, request, done);
      },
    },
    etcdUrl: config.listen.etcd.port === undefined ? undefined : () => etcdUrlsForPeer(parts),
    migrationCapacity: () => migrationCapacityOf(parts),
    report: () => parts.api?.reports.forPeer(),
    onLinkChange: (change) => {
      const { fields, text } = linkLine(change);
      logger.debug(fields, text);
    },
    onPeerWarning: ({ text, isOver }) => {
      if (isOver) logger.info(`resolved: ${text}`);
      else logger.warn(text);
    },
    timers: { ...SYSTEM_TIMERS, afterAbout: CHORES.after },
    random: Math.random,
    limits: { queueBytes: config.limits.peerQueueBytes },
  });
}

function watchDisk({ config, logger }: ServerOptions, { path }: DataDirectory) {
  const onFailed = (err: Error): void =>
    logger.warn({ err }, 'could not measure the free disk space');
  return openDiskMonitor(path, { marks: diskMarks(config), onFailed, afterAbout: CHORES.after });
}

function reviewedWarnings({ api, host, missingLeases, options }: Parts): readonly Notice[] {
  const ignored = ignoredMembersWarning(options.config.members, host?.replica);
  return [
    ...(ignored === undefined ? [] : [ignored]),
    ...(api?.backupAge.warnings ?? []),
    ...(host === undefined ? [] : historyWarnings(host)),
    ...(api?.quotaUsage.warnings ?? []),
    ...(api?.access.expiring.warnings ?? []),
    ...missingLeases.warnings,
  ];
}

function buildHost(parts: Parts, network: HttpNetwork): Host {
  const { options, directory, diskSpace, monitor } = parts;
  const { adminToken, config, credentials, logger, onFatal, restartServer, version } = options;
  // Another replica with an admin token may have turned on access control for the cluster.
  const openPort = (): readonly Notice[] => {
    const isOn = adminToken !== undefined || parts.host?.access().isOn === true;
    const warnings = [openPortWarning(config, isOn), openEtcdPortWarning(config, isOn)];
    return warnings.filter((warning) => warning !== undefined);
  };
  let isPortReported = false;
  const ofMemory = memoryWarnings(config.limits);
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
      network.setMembership(membership);
      credentials.setAddresses(memberOf(membership, config.replicaId));
    },
    network,
    peerWarnings: () => [
      ...openPort(),
      ...ofMemory,
      ...credentials.warnings,
      ...network.warnings(),
      ...monitor.warnings,
      ...reviewedWarnings(parts),
    ],
    askCapacity: (member, done) => {
      if (member === config.replicaId) done(migrationCapacityOf(parts));
      else network.fetchMigrationCapacity(member, done);
    },
    hasAdminToken: adminToken !== undefined,
    autoRejoin: config.autoRejoin,
    mayFound: config.mayFound,
    checkReadLease: (lengthMs, roundTripMs) =>
      readLeaseProblem(config.timing, lengthMs, roundTripMs),
    clock: CLOCK,
    scheduler: monitor.scheduler,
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
      // Wait until the replica first reports its role: only then is it known if access control is
      // on.
      if (!('role' in event) || isPortReported) return;
      isPortReported = true;
      for (const warning of openPort()) logger.warn(warning.text);
    },
    restartServer,
    onCopy: onFatal,
    onFatal,
  });
}

/** Opens the state, then the Paxos log, which is read from the state's last durable slot on. */
function openStorage(parts: Parts, genesis: Membership, done: StorageOpened): void {
  const { config, logger, onFatal } = parts.options;
  const { directory } = parts;
  const { clusterId, epoch } = genesis;
  const { replicaId, incarnation } = directory;
  const identity = { clusterId, replicaId, incarnation, epoch };
  const limits: OpeningOptions = {
    ...stateLimits(config),
    longBytes: () => directory.longBytes,
    migration: {
      firstLevel: levelOf(genesis),
      room: () => roomOf(parts),
      log: (level, text) => logger[level](text),
    },
  };
  const witness = directory.openWitness(onFatal);
  const { isBlank } = witness;
  openStateStore(directory.state, identity, limits, (stateError, store) => {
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

function figuresOf({ diskSpace, events, host, monitor }: Parts): Figures {
  const { log, store } = host?.replica ?? {};
  return {
    keys: store?.size?.keys ?? null,
    dataBytes: store?.size?.bytes ?? null,
    historyBytes: store?.historyBytes ?? null,
    logBytes: log?.bytes ?? null,
    diskFreeBytes: diskSpace.measuredBytes ?? null,
    syncs: monitor.recentSyncs.summary(CLOCK.nowMs()),
    events: [...events.all],
  };
}

function migrationCapacityOf(parts: Parts): MigrationCapacity {
  const needs = parts.host?.replica?.store.migration?.needs ?? null;
  return { room: roomOf(parts), needs, stateBytes: parts.directory.stateBytes };
}

function roomOf({ diskSpace, options }: Parts): Capacity {
  const { keyMemoryBytes } = replicaLimits(options.config);
  return { diskBytes: diskSpace.spareBytes, memoryBytes: usableBytesOf(keyMemoryBytes) };
}

function hostNamesOf({ allowedHosts = [], listen, members }: Config): readonly string[] {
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
