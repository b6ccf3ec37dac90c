/**
 * Before the cluster is raised to level 4, where each replica migrates its state to the state
 * engine, asks every member whether it has the capacity for that.
 *
 * A member short of disk space just stays on the legacy store for a while. One short of memory
 * could not load a migrated peer's snapshot, and would never catch up, so the change is refused.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { STATE_ENGINE, levelOf } from '../paxos/cluster-level.ts';
import { levelProblem } from '../replica/membership/change-report.ts';
import type { Replica } from '../replica/replica.ts';
import {
  fits,
  needsText,
  capacityText,
} from '../storage/legacy-store/migration/migration-needs.ts';
import type { Capacity } from '../storage/state/state.ts';
import type { MembershipOutcome, MembershipRequest } from '../transport/membership-request.ts';
import type { MigrationCapacity } from '../transport/messages/probe-messages.ts';

/** Asks a member, or this replica, for its migration capacity; `undefined` if there is no reply. */
export type AskCapacity = (
  member: ReplicaId,
  done: (answer: MigrationCapacity | undefined) => void,
) => void;

type Answers = ReadonlyMap<ReplicaId, MigrationCapacity | undefined>;

/** Upper bound on the state engine's index memory per byte of legacy store on disk. */
const MEMORY_PER_STATE_BYTE = 2;

/** Starts a membership request. If it migrates the state, first checks each member's capacity. */
export function startIfRoom(
  replica: Replica,
  askCapacity: AskCapacity | undefined,
  request: MembershipRequest,
  done: (outcome: MembershipOutcome) => void,
): void {
  const { core, membershipRequests, peers } = replica;
  const { order } = request;
  const members = peers.members(core);
  const isMove =
    order.type === 'level' &&
    order.level >= STATE_ENGINE &&
    levelOf(core.membership) < STATE_ENGINE &&
    // Older versions do not support the capacity request.
    levelProblem(members, order.level) === undefined;
  if (!isMove || askCapacity === undefined) return membershipRequests.start(request, done);
  const answers = new Map<ReplicaId, MigrationCapacity | undefined>();
  const decide = (): void => {
    const warnings = judgeRoom(answers);
    if (typeof warnings === 'string') return done({ type: 'refused', reason: warnings });
    membershipRequests.start(request, (outcome) => {
      if (!('report' in outcome)) return done(outcome);
      const { report } = outcome;
      done({ ...outcome, report: { ...report, warnings: [...report.warnings, ...warnings] } });
    });
  };
  for (const { id } of members) {
    askCapacity(id, (answer) => {
      if (answers.set(id, answer).size === members.length) decide();
    });
  }
}

/** Checks the members' migration capacity. Returns warnings, or the refusal reason as a string. */
export function judgeRoom(answers: Answers): readonly string[] | string {
  const rooms: (MigrationCapacity & { readonly id: ReplicaId })[] = [];
  for (const [id, answer] of [...answers].toSorted(([one], [other]) => one - other)) {
    if (answer === undefined) return `replica ${id} did not report its free capacity; try again`;
    rooms.push({ ...answer, id });
  }
  const known = rooms.flatMap(({ needs }) => needs ?? []);
  if (known.length === 0) {
    const most = MEMORY_PER_STATE_BYTE * Math.max(...rooms.map(({ stateBytes }) => stateBytes));
    const uncounted = 'no replica has counted its keys since it started';
    return rooms.every(({ room }) => most <= room.memoryBytes)
      ? [`${uncounted}; each will log the disk space and memory that its migration needs`]
      : `${uncounted}, so it is not known whether they fit into memory; try again later`;
  }
  const needs = largestOf(known);
  const moves = `each replica migrates its state to a new format, which needs ${needsText(needs)}`;
  const short = rooms.filter(({ room }) => !fits(needs, room));
  const has = short.map(({ id, room }) => `replica ${id} has ${capacityText(room)}`);
  if (short.some(({ room }) => room.memoryBytes < needs.memoryBytes)) {
    const advice = 'give it more memory (limits.memoryBytes), or delete keys';
    return `at level ${STATE_ENGINE} ${moves}, but ${has.join(', and ')}; ${advice}`;
  }
  return [moves, ...has.map((text) => `${text}; it will migrate once it has more disk space`)];
}

function largestOf(all: readonly Capacity[]): Capacity {
  return {
    diskBytes: Math.max(...all.map(({ diskBytes }) => diskBytes)),
    memoryBytes: Math.max(...all.map(({ memoryBytes }) => memoryBytes)),
  };
}
