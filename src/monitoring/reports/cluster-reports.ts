/**
 * Collects the statistics, traffic and events of every replica. This replica asks its peers over
 * the peer port, so a client needs to reach only one replica, and its token goes nowhere else.
 */
import type { ReplicaApi } from '../../host/api.ts';
import { hasCode, reasonFields } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { MemberStatus } from '../../replica/peers/peers.ts';
import type { CallerLoad, Figures, Report } from '../../transport/messages/report-schema.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { CallerLoads } from '../metrics/caller-load.ts';
import { foldedRows } from '../metrics/load-rows.ts';
import type { Traffic } from '../metrics/traffic.ts';

export interface ReportSources {
  readonly figures: () => Figures;
  /** Fetches a peer's report; `undefined` if the peer did not respond in time. */
  readonly askPeer: (peer: ReplicaId, done: (report: Report | undefined) => void) => void;
}

export type MemberReport =
  | { readonly id: ReplicaId; readonly report: Report }
  | { readonly id: ReplicaId; readonly report: null; readonly missing: WhyMissing };

type WhyMissing = 'noAnswer';

interface ClusterLoad {
  readonly callers: readonly CallerLoad[];
  readonly missing: readonly { readonly id: ReplicaId; readonly reason: WhyMissing }[];
}

interface ClusterReportsOptions {
  readonly replica: Pick<ReplicaApi, 'status'>;
  readonly clock: Clock;
  readonly callerLoads: CallerLoads;
  readonly traffic: Traffic;
  readonly sources: ReportSources;
}

/** How long peers' reports are cached, so that more clients do not cause more peer requests. */
export const REUSE_MS = 1_000;

export class ClusterReports {
  readonly #options: ClusterReportsOptions;
  #latest: Promise<readonly MemberReport[]> | undefined;
  /** When the cached reports expire. Infinite while the peers are being asked. */
  #staleAtMs = 0;

  constructor(options: ClusterReportsOptions) {
    this.#options = options;
  }

  own(): Report {
    const { callerLoads, clock, replica, sources, traffic } = this.#options;
    const nowMs = clock.nowMs();
    const uptimeMs = Math.round(nowMs - traffic.startMs);
    const { reasonCodes, transfers } = replica.status();
    return {
      ...sources.figures(),
      uptimeMs,
      traffic: traffic.report(nowMs),
      load: callerLoads.report(nowMs),
      ...(reasonCodes.length > 0 ? reasonFields(reasonCodes) : {}),
      ...(hasCode(reasonCodes, 'catching_up') ? { catchingUp: true } : {}),
      ...(transfers.length > 0 ? { transfers: [...transfers] } : {}),
    };
  }

  /** All members' reports, sorted by id. Includes this replica even while it knows no members. */
  all(): Promise<readonly MemberReport[]> {
    const { clock } = this.#options;
    if (this.#latest === undefined || clock.nowMs() >= this.#staleAtMs) {
      this.#staleAtMs = Number.POSITIVE_INFINITY;
      this.#latest = this.#gather().finally(() => (this.#staleAtMs = clock.nowMs() + REUSE_MS));
    }
    return this.#latest;
  }

  async #gather(): Promise<readonly MemberReport[]> {
    const { members, replicaId } = this.#options.replica.status();
    const own = { id: replicaId, report: this.own() };
    const peers = members.filter(({ id }) => id !== replicaId);
    const others = await Promise.all(peers.map((peer) => this.#ask(peer)));
    return [own, ...others].toSorted((a, b) => a.id - b.id);
  }

  async #ask({ id, reachable, version }: MemberStatus): Promise<MemberReport> {
    const silent = { id, report: null, missing: 'noAnswer' } as const;
    if (!reachable || version === '') return silent;
    const { askPeer } = this.#options.sources;
    const report = await new Promise<Report | undefined>((done) => askPeer(id, done));
    return report === undefined ? silent : { id, report };
  }
}

/** Sums the load by caller over the replicas, and lists those that did not report theirs. */
export function loadIn(members: readonly MemberReport[]): ClusterLoad {
  return {
    callers: foldedRows(members.flatMap(({ report }) => report?.load ?? [])),
    missing: members.flatMap((one) =>
      one.report === null ? { id: one.id, reason: one.missing } : [],
    ),
  };
}

/** Empty report sources, for a port that runs without a full server around it. */
export const NO_SOURCES: ReportSources = {
  figures: () => ({
    keys: null,
    dataBytes: null,
    historyBytes: null,
    logBytes: null,
    diskFreeBytes: null,
    syncs: { count: 0, p50Ms: null, p99Ms: null },
    events: [],
  }),
  askPeer: (_, done) => done(undefined),
};
