/**
 * Stands in for a server whose disk has no room. It opens neither the data directory nor the peer
 * port, so nothing is promised or acknowledged. It answers health checks and scrapes, so that the
 * alert names the disk, and restarts the server once there is room.
 */
import { createApiContext } from '../api/api-context.ts';
import { memoryLimitOf } from '../config/memory-limit.ts';
import { absentReplica } from '../host/absent-replica.ts';
import { KnownAccess } from '../host/access.ts';
import { serverMetrics } from '../monitoring/metrics/replica-metrics.ts';
import { notice } from '../notices/notice.ts';
import { exposedPortOf } from '../config/exposed-port.ts';
import { toError } from '../runtime/errors.ts';
import { guardedMarkOf } from '../storage/directory/directory-marks.ts';
import { freeSpaceOf } from '../storage/directory/free-space.ts';
import { releaseReservesForStart } from '../storage/directory/reserve-file.ts';
import { hasRoomForStart } from '../storage/directory/start-room.ts';
import { openHttpPorts } from './http-ports.ts';
import { httpLimits } from './limits.ts';
import { CLOCK, hostNamesOf, type Server, type ServerOptions } from './parts.ts';

const LOOK_MS = 1_000;

export async function openWaitingServer(options: ServerOptions, cause: Error): Promise<Server> {
  const { adminToken, config, credentials, jwts, logger, service, version } = options;
  const { dataDir, replicaId } = config;
  const reason = notice('awaiting_disk_space');
  logger.error({ err: cause, code: reason.code }, `${reason.text}: ${cause.message}`);
  const access = new KnownAccess({
    hasAdminToken: adminToken !== undefined,
    isExposed: exposedPortOf(config) !== undefined,
    memory: { wasGuarded: guardedMarkOf(dataDir) },
  });
  const warning = notice('disk_full', {}, 'the disk is full');
  const replica = absentReplica({ replicaId, access, reason, warning });
  const api = createApiContext({
    replica,
    limits: httpLimits(config),
    clock: CLOCK,
    certificates: () => credentials.certificates,
    adminToken,
    jwts,
    hostNames: hostNamesOf(config),
    logger,
  });
  const freeBytes = freeSpaceOf(dataDir);
  const diskSpace = { measuredBytes: await freeBytes().catch(() => undefined), spareBytes: 0 };
  const memoryBytes = memoryLimitOf(config.limits.memoryBytes);
  api.metrics.add(serverMetrics({ replica, version, diskSpace, memoryBytes }));
  const ports = await openHttpPorts(options, { api, replica, peerRefusals: () => ({}) });

  let looking: Promise<void> | undefined;
  const look = async (): Promise<void> => {
    await releaseReservesForStart(dataDir);
    if (await hasRoomForStart(dataDir)) {
      logger.info('the disk has room again: starting the replica');
      return options.restartServer();
    }
    diskSpace.measuredBytes = await freeBytes().catch(() => undefined);
    looking = undefined;
  };
  const timer = setInterval(() => {
    service?.review(replica.status(), CLOCK.nowMs());
    looking ??= look().catch((error: unknown) => options.onFatal(toError(error)));
  }, LOOK_MS);
  return {
    async close() {
      clearInterval(timer);
      await Promise.all([looking, ...ports.map((port) => port.close())]);
      api.audit.flush();
    },
  };
}
