/**
 * Diagnoses why a replica is slow. It records disk, event loop, peer and election latencies in
 * histograms, and remembers when each of them delayed the replica. Those records drive the warnings
 * and the cause that is logged for a slow request. It never sees a key or a value.
 */
import type { Notice } from '../../notices/notice.ts';
import { isSame, type ReplicaId } from '../../paxos/ballot.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import type { Meter, ReplicaEvent } from '../../replica/ports.ts';
import type { PeerMessage } from '../../transport/messages/messages.ts';
import { BoundedLog, type WriteLine } from './bounded-log.ts';
import { causeOf, causeText } from './causes.ts';
import { type Elected, Elections } from './elections.ts';
import { type EventLoopOptions, MeasuredScheduler } from './event-loop.ts';
import { LimitWarnings, type OnLimit } from './limit-warnings.ts';
import { counter, labelled, Metrics, MS_PER_S, type TimedRequest } from './metrics.ts';
import { isTooSlow, type Resource, slowWarning, WINDOW_MS } from './slow-warnings.ts';
import { Spans } from './spans.ts';
import { RecentTimes } from './traffic.ts';

export interface MonitorOptions extends Omit<EventLoopOptions, 'onDelay'> {
  readonly self: ReplicaId;
  readonly logger: { readonly info: WriteLine; readonly warn: WriteLine };
  /** The Paxos core's state; `undefined` while no replica is running. */
  readonly core: () => Pick<CoreState, 'catchUp' | 'election' | 'membership' | 'role'> | undefined;
}

const SLOW_REQUEST_MS = 500;
const SLOW_SYNC_MS = 250;
/** Minimum wait that is recorded as a possible cause of slowness. Shorter ones are normal. */
const LONG_MS = 100;
const REVIEW_MS = 1_000;
/** How far before an election its log line looks for local stalls and slow syncs. */
const BEFORE_ELECTION_MS = 2_000;

export class Monitor implements Meter {
  readonly metrics = new Metrics((request) => this.#onRequest(request));
  /** The scheduler for all of the replica's timers. It measures event loop delay. */
  readonly scheduler: MeasuredScheduler;
  readonly recentSyncs: RecentTimes;
  readonly #options: MonitorOptions;
  readonly #elections: Elections;
  readonly #limits: LimitWarnings;
  readonly #logs: Readonly<Record<'requests' | 'syncs' | 'elections', BoundedLog>>;
  readonly #syncs = this.metrics.histogram(
    'synod_log_sync_seconds',
    'Latency of a write to the log, including its fsync.',
  );
  readonly #roundTrips = this.metrics.histogram(
    'synod_peer_round_trip_seconds',
    'Time from a heartbeat to the response of a member. Only the leader measures it.',
    ['member'],
  );
  readonly #delays = this.metrics.histogram(
    'synod_event_loop_delay_seconds',
    "Event loop delay: how late the replica's timers fire, accurate to about a millisecond.",
  );
  readonly #longSyncs = new Spans();
  readonly #longStalls = new Spans();
  readonly #longWaits = new Spans();
  readonly #catchUps = new Spans();
  readonly #tooSlow = new Set<Resource>();
  readonly #leaseReads = { lease: 0, linearizable: 0 };
  #syncBeganAtMs: number | undefined;
  #reviewedAtMs = 0;
  #sampledAtMs: number | undefined;

  constructor(options: MonitorOptions) {
    const { clock, logger } = options;
    this.#options = options;
    this.#elections = new Elections(clock.nowMs());
    this.#limits = new LimitWarnings(options.self, logger);
    this.recentSyncs = new RecentTimes(clock.nowMs());
    const warn: WriteLine = (fields, text) => logger.warn(fields, text);
    this.#logs = {
      requests: new BoundedLog('slow requests', warn),
      syncs: new BoundedLog('slow syncs', warn),
      elections: new BoundedLog('elections', (fields, text) => logger.info(fields, text)),
    };
    const onDelay = (delayMs: number, nowMs: number): void => this.#onDelay(delayMs, nowMs);
    this.scheduler = new MeasuredScheduler({ ...options, onDelay });
    this.metrics.add({
      synod_elections_total: counter(
        'Elections that this replica has seen since it found its first leader. ' +
          'A handover and a change of members count too.',
        () => this.#elections.count,
      ),
      synod_lease_reads_total: labelled(
        { type: 'counter', label: 'consistency' },
        'Lease reads by the consistency that they got: linearizable if they had to ask a quorum.',
        () => Object.entries(this.#leaseReads),
      ),
      synod_limit_refusals_total: labelled(
        { type: 'counter', label: 'limit' },
        'Connections, requests and streams rejected by a load limit.',
        () => [...this.#limits.totals],
      ),
    });
  }

  get warnings(): readonly Notice[] {
    const slow = [...this.#tooSlow].map((resource) => slowWarning(resource, this.#options.self));
    return [...slow, ...this.#limits.warnings];
  }

  readonly onLimit: OnLimit = (limit, port) =>
    this.#limits.add(limit, port, this.#options.clock.nowMs());

  syncBegan(nowMs: number): void {
    this.#syncBeganAtMs = nowMs;
  }

  syncEnded(): void {
    const nowMs = this.#options.clock.nowMs();
    const tookMs = nowMs - (this.#syncBeganAtMs ?? nowMs);
    const diskMs = this.#noteSync(nowMs);
    this.#syncBeganAtMs = undefined;
    this.#syncs.observe(tookMs / MS_PER_S);
    this.recentSyncs.add(nowMs - tookMs, nowMs);
    if (tookMs < SLOW_SYNC_MS) return;
    this.#logs.syncs.add(nowMs, () => {
      const cause = diskMs >= tookMs / 2 ? 'disk' : 'processor';
      const times = rounded({ tookMs, stalledMs: tookMs - diskMs });
      const text = `slow sync: a write to the log took ${Math.round(tookMs)} ms`;
      return { fields: { cause, ...times }, text: `${text}: ${causeText(cause)}` };
    });
  }

  waited(sinceMs: number): void {
    const nowMs = this.#options.clock.nowMs();
    if (nowMs - sinceMs >= LONG_MS) this.#longWaits.add(sinceMs, nowMs);
  }

  leaseRead(isFromLease: boolean): void {
    this.#leaseReads[isFromLease ? 'lease' : 'linearizable'] += 1;
  }

  /** Tracks handovers and heartbeat round trips. Call it before the core gets the message. */
  hear(from: ReplicaId, message: PeerMessage): void {
    this.#elections.hear(message);
    if (message.type !== 'heard') return;
    const core = this.#options.core();
    if (core?.role.name !== 'leader' || core.membership.epoch !== message.epoch) return;
    const sentAtMs = core.role.beats.sentAtMs.get(message.beat);
    if (sentAtMs === undefined || !isSame(core.role.ballot, message.ballot)) return;
    const tookMs = this.#options.clock.nowMs() - sentAtMs;
    this.#roundTrips.observe({ member: from }, tookMs / MS_PER_S);
  }

  observe(event: ReplicaEvent): void {
    const nowMs = this.#options.clock.nowMs();
    const elected = this.#elections.observe(event, nowMs);
    if (elected?.before === undefined) return;
    this.#logs.elections.add(nowMs, () => this.#electionLine(elected, nowMs));
  }

  /** Logs the final counts of suppressed lines at shutdown. */
  close(): void {
    for (const log of Object.values(this.#logs)) log.tick(Infinity);
  }

  #electionLine(elected: Elected, nowMs: number) {
    const { ballot, before, cause, leader, leaderlessMs } = elected;
    const sinceMs = nowMs - leaderlessMs - BEFORE_ELECTION_MS;
    const { diskMs } = this.#heldUpSince(sinceMs, nowMs);
    const stalledMs = this.#longStalls.msSince(sinceMs);
    const text = [
      `election: replica ${leader} leads in ballot ${ballot} after replica ${before}: ${cause}`,
      ...(stalledMs > 0 ? [`this process stalled for ${Math.round(stalledMs)} ms`] : []),
      ...(diskMs > 0 ? [`slow syncs took ${Math.round(diskMs)} ms here`] : []),
    ].join('; ');
    return { fields: { ...elected, ...rounded({ stalledMs, diskMs }) }, text };
  }

  #onRequest({ fromMs, kind, port, toMs, traceId }: TimedRequest): void {
    if (toMs - fromMs < SLOW_REQUEST_MS) return;
    this.#logs.requests.add(toMs, () => {
      const core = this.#options.core();
      const holdups = this.#heldUpSince(fromMs, toMs);
      const follows = core?.role.name === 'leader' ? undefined : core?.election.leader;
      const hasPeers = (core?.membership.members.length ?? 0) > 1;
      const cause = causeOf(holdups, { hasPeers, isLeaderNew: this.#elections.foundAtMs > fromMs });
      const text = `slow request: ${kind} on the ${port} port took ${Math.round(toMs - fromMs)} ms`;
      return {
        fields: { port, kind, cause, traceId, ...rounded(holdups) },
        text: `${text}: ${causeText(cause, follows)}`,
      };
    });
  }

  #heldUpSince(sinceMs: number, nowMs: number) {
    this.#noteSync(nowMs);
    return {
      tookMs: nowMs - sinceMs,
      diskMs: this.#longSyncs.msSince(sinceMs),
      stalledMs: this.scheduler.stalledMsSince(sinceMs),
      busyMs: this.scheduler.busyMsSince(sinceMs),
      leaderlessMs: this.#elections.leaderlessMsSince(sinceMs, nowMs),
      catchUpMs: this.#catchUps.msSince(sinceMs),
      clusterMs: this.#longWaits.msSince(sinceMs),
    };
  }

  /**
   * Records the current fsync if it is slow, and returns the time attributable to the disk. Event
   * loop stalls are subtracted, because a stalled process notices the completion late.
   */
  #noteSync(nowMs: number): number {
    const beganAtMs = this.#syncBeganAtMs ?? nowMs;
    const tookMs = nowMs - beganAtMs;
    if (tookMs < LONG_MS) return tookMs;
    const diskMs = tookMs - this.scheduler.stalledMsSince(beganAtMs);
    if (diskMs >= LONG_MS) this.#longSyncs.add(beganAtMs, nowMs, diskMs / tookMs);
    return diskMs;
  }

  #onDelay(delayMs: number, nowMs: number): void {
    this.#delays.observe(delayMs / MS_PER_S);
    if (delayMs >= LONG_MS) this.#longStalls.add(nowMs - delayMs, nowMs);
    this.#noteCatchUp(delayMs, nowMs);
    if (nowMs - this.#reviewedAtMs < REVIEW_MS) return;
    this.#reviewedAtMs = nowMs;
    this.#noteSync(nowMs);
    this.#review('disk', this.#longSyncs.msSince(nowMs - WINDOW_MS));
    this.#review('processor', this.#longStalls.msSince(nowMs - WINDOW_MS));
    for (const log of Object.values(this.#logs)) log.tick(nowMs);
    this.#limits.tick(nowMs);
  }

  #noteCatchUp(delayMs: number, nowMs: number): void {
    const core = this.#options.core();
    const what = core?.catchUp.fetching?.what;
    const sinceMs = this.#sampledAtMs ?? nowMs;
    this.#sampledAtMs = nowMs;
    if (what === 'snapshot') this.#catchUps.add(sinceMs, nowMs);
    // A stall makes a replica miss slots, so there the stall is the cause.
    else if (what !== undefined && core?.election.leader !== undefined && delayMs < LONG_MS)
      this.#catchUps.add(sinceMs, nowMs);
  }

  #review(resource: Resource, lostMs: number): void {
    const { logger, self } = this.#options;
    const wasTooSlow = this.#tooSlow.has(resource);
    if (isTooSlow(lostMs, wasTooSlow) === wasTooSlow) return;
    if (wasTooSlow) {
      this.#tooSlow.delete(resource);
      logger.info({ resource }, `resolved: the ${resource} is fast enough again`);
    } else {
      this.#tooSlow.add(resource);
      logger.warn({ resource }, slowWarning(resource, self).text);
    }
  }
}

function rounded(times: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(times).map(([name, ms]) => [name, Math.round(ms)]));
}
