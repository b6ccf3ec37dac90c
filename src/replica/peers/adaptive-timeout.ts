/**
 * The adaptive election timeout: how long a replica waits for a leader, or a leader for its quorum.
 * The timeout is a multiple of the worst recently observed delay, clamped between
 * `leaderTimeoutTicks` and a maximum. It is passed to the Paxos core on each tick
 * (paxos/leadership/timeouts.ts).
 *
 * - Silence alone is not a delay, as the peer may be dead. A message that arrives late is.
 * - A delay above the maximum was an outage. Waiting would not have helped, so it is ignored.
 * - A deposed leader that comes back may have been frozen or partitioned, and the next such leader
 *   must be replaced as quickly. So its delay has little weight unless other things are slow too.
 * - Delays are forgotten only while heartbeats arrive or are answered, so never in an election.
 */
import { type Ballot, isHigher, isSame, type ReplicaId } from '../../paxos/ballot.ts';
import type { Beats, Checking } from '../../paxos/leadership/state.ts';
import type { Candidate, CoreState } from '../../paxos/core-state.ts';
import { confirmedBeat } from '../../paxos/reads/freshness.ts';
import { isPhase2Quorum } from '../../paxos/membership.ts';
import type { Heard, Heartbeat, Message } from '../../paxos/messages.ts';
import type { ReplicaLimits } from '../limits.ts';

const DEPOSED = 'an election deposed a living leader';

/** Safety factor for each kind of delay. Steady delays need less margin than variable ones. */
const MARGINS = {
  'this replica stalled': 3,
  'heartbeats came late': 3,
  'answers came late': 3,
  'round trips were long': 2,
  [DEPOSED]: 2,
  'the disk was slow in an election': 2,
} as const;

export type Slowness = keyof typeof MARGINS;

/** All delays are forgotten after this many minimum election timeouts without a new one. */
const RECENT_TIMEOUTS = 7;
/**
 * How long an observed delay is remembered, in minimum election timeouts. An old delay extends the
 * timeout by at most `OLDER_FACTOR` times as much as the recent delays do.
 */
const KEPT_TIMEOUTS = 100;
const OLDER_FACTOR = 4;
/**
 * If an election deposes a leader that was still alive, the election timeout grows by at most this
 * fraction of its minimum, or by twice the growth due to other delays if that is more.
 */
const DEPOSED_SHARE = 0.2;

interface Delay {
  readonly atMs: number;
  readonly extraTicks: number;
  readonly cause: Slowness;
}

interface HeardBeat {
  readonly ballot: Ballot;
  readonly beat: number;
  /** When the next one is due. */
  dueAtMs: number;
  readonly intervalMs: number;
}

export class AdaptiveTimeout {
  readonly #limits: ReplicaLimits;
  readonly #minMs: number;
  readonly #heartbeatMs: number;
  /** Observed delays, ordered from the oldest and longest to the newest and shortest. */
  #delays: Delay[] = [];
  #recentFromMs = Number.NEGATIVE_INFINITY;
  /** The latest heartbeat of each peer. */
  readonly #heartbeats = new Map<ReplicaId, HeardBeat>();
  #echoedNonce: number | undefined;
  /** The latest pre-vote, campaign and leadership, kept so that late responses can be timed. */
  readonly #asked = new Map<string, { role: Checking | Candidate; atMs: number }>();
  #led: { readonly ballot: Ballot; readonly beats: Beats } | undefined;
  #ledAtLastTick = false;

  constructor(limits: ReplicaLimits) {
    this.#limits = limits;
    this.#minMs = limits.core.leaderTimeoutTicks * limits.tickMs;
    this.#heartbeatMs = limits.core.heartbeatTicks * limits.tickMs;
  }

  /** Ticks added to the minimum election timeout. */
  get extraTicks(): number {
    const recent = this.#delays.find(({ atMs }) => atMs >= this.#recentFromMs);
    return Math.min(this.#delays[0]?.extraTicks ?? 0, OLDER_FACTOR * (recent?.extraTicks ?? 0));
  }

  get extraMs(): number {
    return this.extraTicks * this.#limits.tickMs;
  }

  /** The current election timeout. */
  get timeoutMs(): number {
    return this.#minMs + this.extraMs;
  }

  /** Why the election timeout is above its minimum; `undefined` if it is not. */
  get cause(): Slowness | undefined {
    return this.#delays[0]?.cause;
  }

  /** Records local delays: how late this tick is, and how long a log write has been pending. */
  tick(core: CoreState, nowMs: number, { lateMs = 0, writingMs = 0 } = {}): void {
    this.#noteRole(core, nowMs);
    this.#note('this replica stalled', lateMs, nowMs);
    if (this.#ledAtLastTick && core.role.name !== 'leader') this.#discountAbsence(nowMs);
    this.#ledAtLastTick = core.role.name === 'leader';
    // Disk latency matters only in elections: promises wait for the disk, but heartbeats do not.
    if (core.role.name !== 'leader' && core.election.leader === undefined) {
      this.#note('the disk was slow in an election', writingMs, nowMs);
    }
    const needsNobody = (): boolean => isPhase2Quorum(core.membership, new Set([core.self]));
    if (this.#delays.length > 0 && needsNobody()) this.#forget(nowMs);
  }

  /** Measures delays from an incoming message. Call it before the core gets the message. */
  hear(core: CoreState, nowMs: number, from: ReplicaId, message: Message): void {
    this.#noteRole(core, nowMs);
    this.#hearFormerLeader(core, nowMs, from, message);
    if (message.type === 'heartbeat') this.#hearHeartbeat(core, nowMs, from, message);
    else if (message.type === 'heard') this.#hearAnswer(core, nowMs, from, message);
    else if (message.type === 'promise' || message.type === 'campaignChecked') {
      const asked = this.#asked.get(message.type === 'promise' ? 'candidate' : 'checking');
      if (asked === undefined || !isSame(asked.role.ballot, message.ballot)) return;
      if (core.role.name === 'leader' || core.election.leader !== undefined) return;
      // Pre-vote requests are resent, so a response is late only if the pre-vote has ended.
      if (message.type === 'campaignChecked' && core.role.name !== 'follower') return;
      this.#note('round trips were long', nowMs - asked.atMs, nowMs);
    }
  }

  /** A rest has ended, so the next heartbeat is due now. */
  expectHeartbeat(nowMs: number): void {
    for (const last of this.#heartbeats.values()) last.dueAtMs = Math.min(last.dueAtMs, nowMs);
  }

  /** Forgets a disconnected peer's last heartbeat, so that its restart is not taken for a delay. */
  linkClosed(peer: ReplicaId): void {
    this.#heartbeats.delete(peer);
  }

  #noteRole({ role }: CoreState, nowMs: number): void {
    if (role.name === 'follower') return;
    if (role.name !== 'leader') {
      if (this.#asked.get(role.name)?.role !== role) {
        this.#asked.set(role.name, { role, atMs: nowMs });
      }
    } else if (this.#led?.ballot !== role.ballot) {
      this.#led = { ballot: role.ballot, beats: { ...role.beats, answers: new Map() } };
    }
  }

  #hearFormerLeader(core: CoreState, nowMs: number, from: ReplicaId, message: Message): void {
    const isHandOver =
      message.type === 'takeOver' || (message.type === 'prepare' && message.succeeds !== undefined);
    if (isHandOver) this.#heartbeats.clear();
    const last = this.#heartbeats.get(from);
    if (last === undefined || !isHigher(core.acceptor.promised, last.ballot)) return;
    this.#heartbeats.delete(from);
    this.#note(DEPOSED, nowMs - last.dueAtMs + this.#heartbeatMs, nowMs);
  }

  #hearHeartbeat(core: CoreState, nowMs: number, from: ReplicaId, message: Heartbeat): void {
    const { ballot, beat, fresh, restMs = this.#heartbeatMs } = message;
    const last = this.#heartbeats.get(from);
    const isNext = last !== undefined && isSame(last.ballot, ballot);
    if (isHigher(core.acceptor.promised, ballot) || (isNext && beat <= last.beat)) return;
    this.#heartbeats.set(from, { ballot, beat, dueAtMs: nowMs + restMs, intervalMs: restMs });
    const intervalMs = last?.intervalMs ?? this.#heartbeatMs;
    const lateMs = isNext ? nowMs - last.dueAtMs : 0;
    this.#note('heartbeats came late', lateMs, nowMs);
    // A leader repeats its echo while responses are lost, so only the first one times a round trip.
    if (fresh !== undefined && fresh.nonce !== this.#echoedNonce) {
      this.#echoedNonce = fresh.nonce;
      // The echoed nonce encodes when this replica sent its heartbeat response (freshness.ts).
      const answeredAtMs = fresh.nonce - core.firstNonce;
      this.#note('round trips were long', nowMs - answeredAtMs - intervalMs, nowMs);
    }
    this.#forget(nowMs);
  }

  /** Times how long a quorum takes to answer a heartbeat. A slow minority has no effect. */
  #hearAnswer(core: CoreState, nowMs: number, from: ReplicaId, message: Heard): void {
    if (this.#led === undefined || !isSame(this.#led.ballot, message.ballot)) return;
    const { beats } = this.#led;
    if (message.beat <= (beats.answers.get(from)?.beat ?? 0)) return;
    const before = confirmedBeat(core, beats);
    beats.answers.set(from, message);
    if (confirmedBeat(core, beats) === before) return;
    const tookMs = nowMs - (beats.sentAtMs.get(before + 1) ?? nowMs);
    const leads = core.role.name === 'leader';
    this.#note(leads ? 'answers came late' : DEPOSED, tookMs, nowMs);
    if (leads) this.#forget(nowMs);
  }

  #note(cause: Slowness, delayMs: number, nowMs: number): void {
    const { maxTimeoutFactor, tickMs } = this.#limits;
    const maxMs = maxTimeoutFactor * this.#minMs;
    const wantedMs = Math.min(maxMs, MARGINS[cause] * delayMs);
    const wantedTicks = Math.floor((wantedMs - this.#minMs) / tickMs);
    if (wantedTicks > 0 && delayMs <= maxMs) this.#add(cause, wantedTicks, nowMs);
  }

  #add(cause: Slowness, wantedTicks: number, nowMs: number): void {
    const extraTicks =
      cause === DEPOSED ? Math.min(wantedTicks, this.#deposedTicks()) : wantedTicks;
    const longer = this.#delays.filter((delay) => delay.extraTicks > extraTicks);
    this.#delays = [...longer, { atMs: nowMs, extraTicks, cause }];
  }

  /** Reduces the weight of the delays that a leader observed just before it was deposed. */
  #discountAbsence(nowMs: number): void {
    const absence = this.#delays.find(({ atMs }) => atMs > nowMs - this.#minMs);
    if (absence === undefined) return;
    this.#delays = this.#delays.slice(0, this.#delays.indexOf(absence));
    this.#add(DEPOSED, absence.extraTicks, nowMs);
  }

  #deposedTicks(): number {
    const other = this.#delays.find(({ cause }) => cause !== DEPOSED)?.extraTicks ?? 0;
    return Math.max(2 * other, Math.ceil(DEPOSED_SHARE * this.#limits.core.leaderTimeoutTicks));
  }

  #forget(nowMs: number): void {
    if (this.#delays.length === 0) return;
    this.#recentFromMs = nowMs - RECENT_TIMEOUTS * this.#minMs;
    const keptFromMs = nowMs - KEPT_TIMEOUTS * this.#minMs;
    const isCalm = this.#delays.every(({ atMs }) => atMs < this.#recentFromMs);
    this.#delays = isCalm ? [] : this.#delays.filter(({ atMs }) => atMs >= keptFromMs);
  }
}
