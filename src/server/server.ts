/**
 * One replica: opens the data directory, the peer port, the replica, the etcd port, the probe port
 * and the client port in this order, and closes them in reverse.
 */
import { etcdAddressOf } from '../config/etcd-settings.ts';
import { LooseTimers } from '../runtime/loose-timers.ts';
import { openHttpPorts } from './http-ports.ts';
import { diskMarks, stopMsOf } from './limits.ts';
import { isDiskFullError } from '../storage/database/storage-error.ts';
import { openDataDirectory } from '../storage/directory/data-directory.ts';
import { openDiskMonitor } from '../storage/directory/disk-monitor.ts';
import { releaseReservesForStart } from '../storage/directory/reserve-file.ts';
import { ownEtcdUrl, Parts, type Server, type ServerOptions } from './parts.ts';
import { openWaitingServer } from './waiting-server.ts';

/** Opens a replica, or a server that waits for room if the disk is full or has just been. */
export async function openServer(options: ServerOptions, diskFull?: Error): Promise<Server> {
  if (diskFull !== undefined) return openWaitingServer(options, diskFull);
  try {
    return await openReplica(options);
  } catch (error) {
    if (!isDiskFullError(error)) throw error;
    return openWaitingServer(options, error);
  }
}

/** Opens all parts of a replica. If one fails to open, closes the others and rejects. */
async function openReplica(options: ServerOptions): Promise<Server> {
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
    const directory = await openDataDirectory(dataDir, { replicaId, minFreeBytes });
    opened.push(() => directory.close());
    const chores = new LooseTimers();
    const diskSpace = await openDiskMonitor(directory.path, {
      marks: diskMarks(config),
      onFailed: (err) => logger.warn({ err }, 'could not measure the free disk space'),
      afterAbout: chores.after,
    });
    opened.push(() => diskSpace.close());
    const etcdAddress = etcdAddressOf(config);
    const etcdCode = etcdAddress && (await import('../etcd/port.ts'));
    let isHalted = false;
    const onFatal = (error: Error): void => {
      if (!isDiskFullError(error)) return options.onFatal(error);
      if (isHalted) return;
      isHalted = true;
      // Outside the replica's own callbacks, but before it hears of any other write or message.
      queueMicrotask(() => {
        host.halt();
        options.restartServer(error);
      });
    };
    const parts = new Parts({ ...options, onFatal }, { chores, directory, diskSpace, etcdCode });
    const { api, etcd, host, monitor, network } = parts;
    opened.push(() => monitor.close());
    await network.open();
    opened.push(
      () => network.close(),
      options.credentials.follow(network),
      () => new Promise((done) => host.close(stopMsOf(config), done)),
      parts.startReviews(),
    );
    const ports: (Server | undefined)[] = [];
    opened.push(async () => {
      await Promise.all(ports.map(async (port) => port?.close()));
    });
    if (etcdAddress !== undefined) await etcd?.listen(etcdAddress);
    ports.push(etcd);
    const httpPorts = await openHttpPorts(options, {
      chores,
      api,
      replica: host,
      etcdUrl: etcdAddress && (() => ownEtcdUrl(parts)),
      peerRefusals: () => network.refusals,
    });
    ports.push(...httpPorts);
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
