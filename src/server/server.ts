/**
 * One replica: opens the data directory, the peer port, the replica, the etcd port, the probe port
 * and the client port in this order, and closes them in reverse.
 */
import { randomBytes } from 'node:crypto';
import { setLogLevel } from '../monitoring/logger.ts';
import { tlsFailureLog } from '../certificates/failure-log.ts';
import { etcdAddressOf } from '../config/etcd-settings.ts';
import { probeAddressOf } from '../config/probe-address.ts';
import type { HttpOptions } from '../http/context.ts';
import { buildProbePort } from '../http/probe-port.ts';
import { buildHttpServer, type HttpServer } from '../http/server.ts';
import { bufferSizesOf } from '../config/memory-limit.ts';
import { diskMarks, httpLimits, limitsShown, stopMsOf } from './limits.ts';
import { openDataDirectory } from '../storage/directory/data-directory.ts';
import { openDiskMonitor } from '../storage/directory/disk-monitor.ts';
import { releaseReservesForStart } from '../storage/directory/reserve-file.ts';
import { CHORES, CLOCK, hostNamesOf, ownEtcdUrl, Parts, type ServerOptions } from './parts.ts';

export interface Server {
  /**
   * Transfers leadership, answers the requests in flight, writes the state to disk, and closes
   * everything.
   */
  close(): Promise<void>;
}

const BOOT_NONCE_BYTES = 8;
/** Opens all parts of a replica. If one fails to open, closes the others and rejects. */
export async function openServer(options: ServerOptions): Promise<Server> {
  const opened: (() => Promise<void> | void)[] = [];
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
    const { writeBufferBytes } = bufferSizesOf(limits);
    const directory = await openDataDirectory(dataDir, {
      replicaId,
      minFreeBytes,
      writeBufferBytes,
    });
    opened.push(() => directory.close());
    const diskSpace = await openDiskMonitor(directory.path, {
      marks: diskMarks(config),
      onFailed: (err) => logger.warn({ err }, 'could not measure the free disk space'),
      afterAbout: CHORES.after,
    });
    opened.push(() => diskSpace.close());
    const etcdAddress = etcdAddressOf(config);
    const etcdCode = etcdAddress && (await import('../etcd/port.ts'));
    const parts = new Parts(options, { directory, diskSpace, etcdCode });
    const { api, etcd, host, monitor, network } = parts;
    opened.push(() => monitor.close());
    await network.open();
    opened.push(
      () => network.close(),
      options.credentials.follow(network),
      () => new Promise((done) => host.close(stopMsOf(config), done)),
      parts.startReviews(),
    );
    const httpOptions: HttpOptions = {
      api,
      replica: host,
      limits: httpLimits(config),
      clock: CLOCK,
      otherLimits: limitsShown(config),
      bootNonce: randomBytes(BOOT_NONCE_BYTES).toString('hex'),
      version: options.version,
      webUiFolder: options.webUiFolder,
      etcdUrl: etcdAddress && (() => ownEtcdUrl(parts)),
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
      tls: options.credentials.tls.client,
      onTlsFailure: tlsFailureLog('client', (text) => logger.warn(text)),
    });
    const ports: (Server | undefined)[] = [];
    opened.push(async () => {
      await Promise.all(ports.map(async (port) => port?.close()));
    });
    if (etcdAddress !== undefined) await etcd?.listen(etcdAddress);
    ports.push(etcd);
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
