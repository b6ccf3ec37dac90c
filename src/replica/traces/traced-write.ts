/** One traced write: what happened to it and when, in µs since it arrived. */
import type { Ballot, ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { AcceptedTrace, LearnedTrace, WriteTrace } from '../../transport/write-trace.ts';
import type { Clock } from '../../runtime/clock.ts';

/** The position of a traced write in the log. */
export interface TracedPlace {
  readonly slot: Slot;
  readonly epoch: Epoch;
  readonly ballot: Ballot;
  /** How many commands share the slot. */
  readonly commands: number;
}

const US_PER_MS = 1_000;

export class TracedWrite {
  readonly #clock: Clock;
  readonly #beganAtMs: number;
  readonly #held = new Map<ReplicaId, number>();
  readonly #accepted = new Map<ReplicaId, number>();
  /** By slot, because only the leader's trace says which slot has this write. */
  readonly #learned = new Map<Slot, LearnedTrace>();
  #place: TracedPlace | undefined;
  #proposedUs = 0;
  #sync: WriteTrace['sync'];
  #chosenUs: number | undefined;
  #forwardedUs: number | undefined;
  #leaderTrace: WriteTrace | undefined;

  /** Starts the trace's clock when the command arrives at this replica. */
  constructor(clock: Clock) {
    this.#clock = clock;
    this.#beganAtMs = clock.nowMs();
  }

  /** Whether the write was forwarded, and the leader's part of its trace has not arrived. */
  get awaitsLeader(): boolean {
    return this.#forwardedUs !== undefined && this.#leaderTrace === undefined;
  }

  get place(): TracedPlace | undefined {
    return this.#place;
  }

  /** Records that the `accept` messages are about to be sent. */
  propose(place: TracedPlace): void {
    this.#place = place;
    this.#proposedUs = this.#nowUs();
  }

  /** Records that the leader's log write, started at `startedAtMs`, is durable. */
  durable(self: ReplicaId, startedAtMs: number): void {
    const durableUs = this.#nowUs();
    this.#sync = { startedUs: this.#us(startedAtMs), durableUs };
    this.#held.set(self, durableUs - this.#proposedUs);
  }

  /** Records an acceptor's reported time from receiving `accept` to its durable write. */
  held(by: ReplicaId, us: number): void {
    if (!this.#held.has(by)) this.#held.set(by, us);
  }

  acceptedBy(id: ReplicaId): void {
    if (!this.#accepted.has(id)) this.#accepted.set(id, this.#nowUs());
  }

  chosen(): void {
    this.#chosenUs ??= this.#nowUs();
  }

  /** Discards the timings of a failed attempt, so that the trace describes the next one. */
  restart(): void {
    this.#held.clear();
    this.#accepted.clear();
    this.#learned.clear();
    this.#place = undefined;
    this.#sync = undefined;
    this.#chosenUs = undefined;
    this.#forwardedUs = undefined;
    this.#leaderTrace = undefined;
  }

  /** Records that the command was forwarded to the leader. */
  forward(): void {
    this.#forwardedUs = this.#nowUs();
  }

  /** Records that this follower has learned a slot from the votes of these replicas. */
  learned(slot: Slot, from: readonly ReplicaId[]): void {
    if (this.#forwardedUs === undefined) return;
    this.#learned.set(slot, { afterUs: this.#nowUs() - this.#forwardedUs, from });
  }

  /** Records the leader's trace of the forwarded command. */
  addLeaderTrace(trace: WriteTrace): void {
    this.#leaderTrace = trace;
  }

  /** The trace so far; `undefined` if no slot is known for the write. */
  trace(self: ReplicaId, isApplied: boolean): WriteTrace | undefined {
    const nowUs = this.#nowUs();
    if (this.#forwardedUs !== undefined) {
      if (this.#leaderTrace === undefined) return undefined;
      const waitedUs = this.#forwardedUs;
      const learned = this.#learned.get(this.#leaderTrace.slot);
      const forwarded = {
        by: self,
        waitedUs,
        roundTripUs: nowUs - waitedUs,
        ...(learned && { learned }),
      };
      return { ...this.#leaderTrace, forwarded };
    }
    if (this.#place === undefined) return undefined;
    return {
      ...this.#place,
      proposedUs: this.#proposedUs,
      ...(this.#sync === undefined ? {} : { sync: this.#sync }),
      accepted: Array.from(this.#accepted, ([id, atUs]) => this.#acceptedTrace(id, atUs)),
      ...(this.#chosenUs === undefined ? {} : { chosenUs: this.#chosenUs }),
      ...(isApplied ? { appliedUs: nowUs } : {}),
    };
  }

  #acceptedTrace(id: ReplicaId, atUs: number): AcceptedTrace {
    const heldUs = this.#held.get(id);
    return heldUs === undefined ? { id, atUs } : { id, atUs, heldUs };
  }

  #nowUs(): number {
    return this.#us(this.#clock.nowMs());
  }

  #us(atMs: number): number {
    return Math.max(0, Math.round((atMs - this.#beganAtMs) * US_PER_MS));
  }
}
