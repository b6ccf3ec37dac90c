/**
 * While nothing is stuck, a cluster rests: its leader sends a heartbeat about once a second, and
 * election timers stand still. Requests are served as usual.
 *
 *   leader --heartbeat, restMs--> all    "the next one may take this long"
 *   anyone --wake--> all                 "my request is stuck", or "your heartbeat is overdue"
 *
 * The wait so far then counts towards the election timeout, so a client waits hardly longer for a
 * new leader than in a cluster that is awake. A follower that was woken asks the leader itself, or
 * it would help to depose a leader that has only lost one link. Safety depends on none of this.
 */
import { type Ballot, isSame, type ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import { type CoreState, isNoopChosen, type Leader } from '../paxos/core-state.ts';
import { peekClusterTimeMs } from '../paxos/leadership/cluster-time.ts';
import { answersLeader } from '../paxos/leadership/election.ts';
import { memberOf, namesHolders } from '../paxos/membership.ts';
import type { Heartbeat } from '../paxos/messages.ts';
import type { Clock } from '../runtime/clock.ts';
import type { PeerMessage } from '../transport/messages/messages.ts';
import type { Network } from '../transport/network.ts';
import type { ReplicaLimits } from './limits.ts';
import type { Loop } from './loop.ts';
import type { AdaptiveTimeout } from './peers/adaptive-timeout.ts';

/**
 * A leader that fails in a rest takes that much cluster time with it. So a rest lasts for at most
 * this share of the time until the next lease, key or token expires.
 */
const EXPIRY_SHARE = 1 / 4;
/** The shortest rest, and how late its heartbeat may be, in heartbeat intervals. */
const MIN_HEARTBEATS = 2;
/** A cluster stays awake for this many election timeouts, which shows who no longer answers. */
const AWAKE_TIMEOUTS = 2;
/** After a local read, it stays awake for this many rests. */
const READ_RESTS = 10;

export interface RestOptions {
  readonly loop: Pick<Loop, 'core' | 'input' | 'post'>;
  readonly network: Pick<Network, 'send'>;
  readonly clock: Clock;
  readonly limits: Pick<ReplicaLimits, 'core' | 'restMs' | 'tickMs'>;
  readonly peers: { isReachable(id: ReplicaId): boolean };
  readonly adaptiveTimeout: Pick<AdaptiveTimeout, 'expectHeartbeat' | 'extraMs'>;
  readonly distances: { roundTripMs(core: CoreState): number | undefined };
  /** The cluster time at which the leader next has something to expire. */
  readonly nextExpiryMs: () => number;
  readonly isCalm: () => boolean;
  readonly onBegin: () => void;
  /** The replica has waited for its peers for so many ticks already. */
  readonly onEnd: (waitedTicks: number) => void;
}

/** The time from one heartbeat to the next. */
interface Period {
  readonly core: CoreState;
  readonly ballot: Ballot;
  readonly beat: number;
  readonly untilMs: number;
}

export class Rest {
  readonly #options: RestOptions;
  readonly #heartbeatMs: number;
  readonly #timeoutMs: number;
  #period: Period | undefined;
  #beatAtMs = -Infinity;
  #endedAtMs = -Infinity;
  #renewAtMs = 0;
  // At the leader:
  #awakeUntilMs = 0;
  #isAnswered = true;
  #chosenUpTo: Slot = 0;
  #announceAtMs = Infinity;
  // At a follower:
  #heartbeat: Heartbeat | undefined;
  #heardAtMs = -Infinity;
  #askAtMs = Infinity;

  constructor(options: RestOptions) {
    const { core, tickMs } = options.limits;
    this.#options = options;
    this.#heartbeatMs = core.heartbeatTicks * tickMs;
    this.#timeoutMs = core.leaderTimeoutTicks * tickMs;
  }

  get isOn(): boolean {
    return this.#period !== undefined;
  }

  /** When the last heartbeat of a rest was sent or received. */
  get beatAtMs(): number {
    return this.#beatAtMs;
  }

  /** When a resting replica needs its next tick. */
  get dueAtMs(): number {
    return Math.min(this.#period?.untilMs ?? Infinity, this.#announceAtMs);
  }

  /** Whether a member that answered the leader before has yet to answer the last heartbeat. */
  get awaitsAnswers(): boolean {
    if (this.#isAnswered) return false;
    const { core } = this.#options.loop;
    const { role } = core;
    this.#isAnswered =
      role.name !== 'leader' ||
      [...role.ticksSinceHeard.keys()].every(
        (id) => role.beats.answers.get(id)?.beat === role.beats.sent || !answersLeader(core, id),
      );
    return !this.#isAnswered;
  }

  /** Whether a rest is why this replica cannot tell how fresh its data is. */
  get hidesFreshness(): boolean {
    const { clock, distances, loop } = this.#options;
    const lagMs = this.#timeoutMs + 2 * (distances.roundTripMs(loop.core) ?? 0);
    return this.isOn || clock.nowMs() - this.#endedAtMs < lagMs;
  }

  /** Only heartbeats bound the staleness of local reads. Can be called from outside the loop. */
  noteLocalRead(): void {
    const { clock, limits, loop } = this.#options;
    const nowMs = clock.nowMs();
    if (nowMs < this.#renewAtMs && !this.isOn) return;
    const forMs = READ_RESTS * (this.#heartbeat?.restMs ?? limits.restMs);
    this.#renewAtMs = nowMs + forMs / 2;
    if (forMs === 0) return;
    loop.post(() => {
      this.#stayAwake(forMs);
      if (this.isOn) this.#wake(false);
      if (loop.core.role.name !== 'leader') this.#send(forMs);
    });
  }

  /** Call it after the core has handled the message. Returns whether a period of rest begins. */
  hear(from: ReplicaId, message: PeerMessage): boolean {
    const { clock, loop } = this.#options;
    const { core } = loop;
    const { type } = message;
    if (type === 'heartbeat' && this.#isNews(message)) return this.#follow(message);
    if (type === 'wake') this.#stayAwake(message.forMs);
    if (!this.isOn) return false;
    if (from === core.election.leader && type !== 'status') this.#heardAtMs = clock.nowMs();
    const isAlarmed = type === 'wake' || type === 'checkCampaign' || type === 'prepare';
    // A member that is back must not wait for a heartbeat.
    if ((isAlarmed || !answersLeader(core, from)) && memberOf(core.membership, from) !== undefined)
      this.#wake(core.role.name !== 'leader');
    return false;
  }

  #isNews({ ballot, beat, epoch }: Heartbeat): boolean {
    const { election, membership } = this.#options.loop.core;
    if (epoch !== membership.epoch || beat !== election.beat) return false;
    const last = this.#heartbeat;
    const isRepeated = last?.epoch === epoch && last.beat === beat && isSame(last.ballot, ballot);
    return !isRepeated && isSame(ballot, election.heard);
  }

  #follow(heartbeat: Heartbeat): boolean {
    const { ballot, beat, restMs } = heartbeat;
    this.#heartbeat = heartbeat;
    this.#askAtMs = Infinity;
    if (restMs !== undefined)
      this.#begin(ballot, beat, restMs + MIN_HEARTBEATS * this.#heartbeatMs);
    else if (this.isOn) this.#end(0);
    return restMs !== undefined;
  }

  /** Ends a rest whose reasons are gone. Call it at the end of each turn of the replica loop. */
  review(): void {
    const period = this.#period;
    if (period === undefined) return;
    const { clock, isCalm, limits, loop } = this.#options;
    const { election, learner, role } = loop.core;
    const [ballot, beat] =
      role.name === 'leader' ? [role.ballot, role.beats.sent] : [election.heard, election.beat];
    const isCurrent = loop.core === period.core && beat === period.beat;
    if (!isCurrent || !isSame(ballot, period.ballot) || !isCalm()) return this.#wake(false);
    if (role.name !== 'leader') return;
    const nowMs = clock.nowMs();
    // Followers learn of a commit from the next `accept`, or as soon as from a usual heartbeat.
    if (learner.chosenUpTo > this.#chosenUpTo) this.#announceAtMs = nowMs + this.#heartbeatMs;
    this.#chosenUpTo = learner.chosenUpTo;
    if (period.untilMs - nowMs > this.#msBeforeExpiry(nowMs) + limits.tickMs) this.#beat(role);
  }

  /** `workSinceMs` is infinite while there is no work. `isIdle`: there has been little of late. */
  tick(nowMs: number, workSinceMs: number, isIdle: boolean): void {
    const { limits, loop } = this.#options;
    const { election, membership, role } = loop.core;
    const soonMs = nowMs + limits.tickMs / 2;
    if (this.#period === undefined) {
      if (role.name === 'leader' && isIdle && workSinceMs === Infinity) this.#beat(role);
      if (election.leader === undefined) this.#askAtMs = Infinity;
      if (soonMs >= this.#askAtMs) this.#ask();
    } else if (soonMs - Math.max(workSinceMs, this.#heardAtMs) >= this.#patienceMs) {
      this.#wake(true);
    } else if (soonMs >= this.#period.untilMs) {
      if (role.name === 'leader') this.#beat(role);
      else this.#wake(true);
    } else if (soonMs >= this.#announceAtMs) {
      this.#announceAtMs = Infinity;
      loop.input({ type: 'announce', to: membership.members.map(({ id }) => id) });
    }
  }

  /** Begins a period of rest if the cluster may have one, and otherwise ends the rest. */
  #beat(role: Leader): void {
    const { clock, limits, loop } = this.#options;
    const nowMs = clock.nowMs();
    const restMs = Math.floor(Math.min(limits.restMs, this.#msBeforeExpiry(nowMs)));
    if (restMs < MIN_HEARTBEATS * this.#heartbeatMs || !this.#mayRest(nowMs))
      return this.isOn ? this.#wake(false) : undefined;
    loop.input({ type: 'beat', restMs });
    this.#begin(role.ballot, role.beats.sent, restMs);
    this.#isAnswered = false;
    this.#chosenUpTo = loop.core.learner.chosenUpTo;
  }

  #msBeforeExpiry(nowMs: number): number {
    const { loop, nextExpiryMs } = this.#options;
    return EXPIRY_SHARE * (nextExpiryMs() - peekClusterTimeMs(loop.core, nowMs));
  }

  #mayRest(nowMs: number): boolean {
    const { adaptiveTimeout, isCalm, loop, peers } = this.#options;
    const { core } = loop;
    const { membership, self } = core;
    if (nowMs < this.#awakeUntilMs) return false;
    // On a slow machine, heartbeats measure the delays that the election timeout must allow for.
    if (adaptiveTimeout.extraMs > 0) return false;
    // Heartbeats renew read leases.
    if (core.limits.leaseGrantMs > 0 || namesHolders(membership)) return false;
    const ownPriority = memberOf(membership, self)?.priority ?? 0;
    const areSettled = membership.members.every(
      ({ id, priority = 0, role }) =>
        id === self ||
        !peers.isReachable(id) ||
        (answersLeader(core, id) &&
          role !== 'joining' &&
          (role === 'nonVoting' || priority <= ownPriority)),
    );
    return areSettled && isNoopChosen(core) && isCalm();
  }

  #begin(ballot: Ballot, beat: number, lengthMs: number): void {
    const { clock, loop, onBegin } = this.#options;
    const wasOn = this.isOn;
    this.#beatAtMs = clock.nowMs();
    this.#period = { core: loop.core, ballot, beat, untilMs: this.#beatAtMs + lengthMs };
    this.#heardAtMs = loop.core.role.name === 'leader' ? -Infinity : this.#beatAtMs;
    this.#announceAtMs = Infinity;
    if (!wasOn) onBegin();
  }

  get #patienceMs(): number {
    const { distances, loop } = this.#options;
    return this.#heartbeatMs + (distances.roundTripMs(loop.core) ?? 0);
  }

  /** Ends the rest for all. `hasWaited`: somebody's patience has run out. */
  #wake(hasWaited: boolean): void {
    const { adaptiveTimeout, clock, distances, limits, loop } = this.#options;
    const { election, role } = loop.core;
    adaptiveTimeout.expectHeartbeat(clock.nowMs() + (distances.roundTripMs(loop.core) ?? 0));
    this.#stayAwake(AWAKE_TIMEOUTS * this.#timeoutMs);
    if (role.name === 'leader') loop.input({ type: 'beat' });
    else this.#ask();
    // What is left of the timeout must be enough for an answer.
    const spareMs =
      this.#timeoutMs - this.#heartbeatMs - 2 * (distances.roundTripMs(loop.core) ?? 0);
    // Followers whose leader has disconnected campaign in turns, which nothing may shift.
    const counts = hasWaited && (role.name === 'leader' || election.leader !== undefined);
    const waitedMs = counts ? Math.max(0, Math.min(this.#patienceMs, spareMs)) : 0;
    this.#end(Math.floor(waitedMs / limits.tickMs));
  }

  #end(waitedTicks: number): void {
    this.#period = undefined;
    this.#isAnswered = true;
    this.#announceAtMs = Infinity;
    this.#endedAtMs = this.#options.clock.nowMs();
    this.#options.onEnd(waitedTicks);
  }

  #stayAwake(forMs: number): void {
    this.#awakeUntilMs = Math.max(this.#awakeUntilMs, this.#options.clock.nowMs() + forMs);
  }

  /** A follower asks as often as it would get a heartbeat, so that losses do no more harm. */
  #ask(): void {
    this.#askAtMs = this.#options.clock.nowMs() + this.#heartbeatMs;
    this.#send(AWAKE_TIMEOUTS * this.#timeoutMs);
  }

  #send(forMs: number): void {
    const { loop, network } = this.#options;
    const { membership, self } = loop.core;
    for (const { id } of membership.members)
      if (id !== self) network.send(id, { type: 'wake', forMs: Math.ceil(forMs) });
  }
}
