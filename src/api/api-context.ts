/**
 * The objects shared by a replica's HTTP and etcd ports. Sharing them gives each token a single
 * rate limit, and all responses a single memory and time budget.
 */
import type { ReplicaApi } from '../host/api.ts';
import { AccessControl, type AccessOptions } from './access/access-control.ts';
import { Audit, type AuditOptions } from './access/audit.ts';
import { CatchUp } from './access/catch-up.ts';
import { Capacity } from './admission/capacity.ts';
import { FairQueue } from './admission/fair-queue.ts';
import type { ApiLimits } from './limits.ts';
import { CallerLoads } from '../monitoring/metrics/caller-load.ts';
import { CallerMetrics } from '../monitoring/metrics/caller-metrics.ts';
import type { OnLimit } from '../monitoring/metrics/limit-warnings.ts';
import { Metrics, MetricSet } from '../monitoring/metrics/metrics.ts';
import {
  certificateMetrics,
  statusMetrics,
  type Validity,
} from '../monitoring/metrics/replica-metrics.ts';
import { Traffic } from '../monitoring/metrics/traffic.ts';
import { Outage } from './outage.ts';
import { BackupAge } from '../monitoring/reports/backup-age.ts';
import { historyMetrics } from '../monitoring/reports/history-age.ts';
import {
  ClusterReports,
  NO_SOURCES,
  type ReportSources,
} from '../monitoring/reports/cluster-reports.ts';
import { QuotaUsage } from '../monitoring/reports/quota-usage.ts';
import { isDataError } from '../runtime/errors.ts';
import { ResumePoints } from './resume-points.ts';
import type { Tracer } from '../monitoring/tracing/request-trace.ts';

export interface ApiContext {
  readonly access: AccessControl;
  readonly audit: Audit;
  readonly backupAge: BackupAge;
  readonly callerLoads: CallerLoads;
  readonly callerMetrics: CallerMetrics;
  readonly capacity: Capacity;
  readonly catchUp: CatchUp;
  /** For a client's read of data that names no consistency. Checks and backups ignore it. */
  readonly defaultConsistency: 'linearizable' | 'lease';
  /** Time-slices the reading and decoding of requests, of which thousands can arrive at once. */
  readonly intake: FairQueue;
  readonly metrics: Metrics;
  readonly onLimit: OnLimit;
  readonly outage: Outage;
  /** Apart from `metrics`, because they name prefixes and backup destinations. */
  readonly pathMetrics: MetricSet;
  readonly quotaUsage: QuotaUsage;
  readonly reports: ClusterReports;
  readonly resumePoints: ResumePoints;
  /**
   * Takes what the code of one request has thrown. If it returns, the replica is unharmed, since
   * only its loop changes its state: fail that request. Otherwise it throws the error again.
   */
  readonly survive: (error: unknown) => void;
  /** Present if spans are exported. */
  readonly tracer: Tracer | undefined;
  readonly traffic: Traffic;
}

export interface ApiOptions extends AccessOptions, AuditOptions {
  readonly replica: ReplicaApi;
  readonly limits: Pick<ApiLimits, 'unsentBytes'>;
  /** The replica's metrics, to which the ports add their own. */
  readonly metrics?: Metrics;
  readonly onLimit?: OnLimit;
  readonly defaultConsistency?: ApiContext['defaultConsistency'];
  /** The certificate in use on each port with TLS. */
  readonly certificates?: () => Readonly<Record<string, Validity>>;
  /** Reports a bug that has failed one request. Without it, every bug is fatal. */
  readonly onRequestBug?: ((error: Error) => void) | undefined;
  readonly reportSources?: ReportSources;
  readonly tracer?: Tracer | undefined;
}

export function createApiContext(options: ApiOptions): ApiContext {
  const { certificates = () => ({}), clock, limits, metrics = new Metrics(), replica } = options;
  const capacity = new Capacity(limits, clock);
  const { onLimit = () => undefined } = options;
  capacity.memory.onLimit = onLimit;
  const intake = new FairQueue();
  const callerLoads = new CallerLoads(clock.nowMs());
  const traffic = new Traffic(clock.nowMs());
  const sources = options.reportSources ?? NO_SOURCES;
  const backupAge = new BackupAge(replica);
  const quotaUsage = new QuotaUsage(replica);
  const pathMetrics = new MetricSet();
  pathMetrics.add({ ...quotaUsage.prefixMetrics, ...backupAge.destinationMetrics });
  const access = new AccessControl(options);
  metrics.add({
    ...access.expiring.metrics,
    ...statusMetrics(replica),
    ...backupAge.metrics,
    ...historyMetrics(replica),
    ...quotaUsage.metrics,
    ...traffic.metrics,
    ...certificateMetrics(certificates),
  });
  return {
    access,
    audit: new Audit(options),
    backupAge,
    callerLoads,
    callerMetrics: new CallerMetrics(callerLoads),
    capacity,
    catchUp: new CatchUp(replica, intake),
    defaultConsistency: options.defaultConsistency ?? 'linearizable',
    intake,
    metrics,
    onLimit,
    outage: new Outage(replica),
    pathMetrics,
    quotaUsage,
    reports: new ClusterReports({ replica, clock, callerLoads, traffic, sources }),
    resumePoints: new ResumePoints(replica, capacity.turns),
    survive(error) {
      if (options.onRequestBug === undefined || !isDataError(error)) throw error;
      options.onRequestBug(error);
    },
    tracer: options.tracer,
    traffic,
  };
}
