/**
 * Which followers are so far from the leader that saving a message delay pays for extra messages.
 * The leader times the responses to its heartbeats, and tells each follower in its status. It takes
 * the shortest recent round trip, so that a busy machine does not pass for a long link.
 */
import { isSame, type ReplicaId } from '../../paxos/ballot.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import type { Message } from '../../paxos/messages.ts';

const SAMPLES = 32;

export class Distances {
  readonly #distantMs: number;
  /** Recent round trips to each follower, from the times when this replica led. */
  readonly #samplesMs = new Map<ReplicaId, number[]>();
  #toLeaderMs: number | undefined;

  constructor(distantMs: number) {
    this.#distantMs = distantMs;
  }

  hear(core: CoreState, nowMs: number, from: ReplicaId, message: Message): void {
    const { election, role } = core;
    if (message.type === 'status' && from === election.leader) {
      this.#toLeaderMs = message.roundTripMs;
    }
    if (message.type !== 'heard' || role.name !== 'leader') return;
    if (!isSame(role.ballot, message.ballot)) return;
    const sentAtMs = role.beats.sentAtMs.get(message.beat);
    if (sentAtMs === undefined) return;
    const samples = this.#samplesMs.get(from) ?? [];
    if (samples.push(nowMs - sentAtMs) > SAMPLES) samples.shift();
    this.#samplesMs.set(from, samples);
  }

  /** The round trip from this leader to a follower; `undefined` unless that follower is distant. */
  toFollowerMs(follower: ReplicaId): number | undefined {
    const samples = this.#samplesMs.get(follower);
    if (samples === undefined) return undefined;
    const shortestMs = Math.min(...samples);
    return shortestMs >= this.#distantMs ? Math.ceil(shortestMs) : undefined;
  }

  /** The round trip to the leader, or from it to its farthest follower; `undefined` if it is short. */
  roundTripMs({ membership, role }: CoreState): number | undefined {
    if (role.name !== 'leader') return this.#toLeaderMs;
    const distant = membership.members.flatMap(({ id }) => this.toFollowerMs(id) ?? []);
    return distant.length === 0 ? undefined : Math.max(...distant);
  }
}
