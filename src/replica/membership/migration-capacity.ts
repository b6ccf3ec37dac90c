/**
 * Before the cluster is raised to level 4, where each replica migrates its state to the state
 * engine, asks every member whether it has the capacity for that.
 *
 * A member short of disk space just stays on the legacy store for a while. One short of memory
 * could not load a migrated peer's snapshot, and would never catch up, so the change is refused.
 */
import { isNotice, type Notice, notice, refusal, warningFields } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { STATE_ENGINE } from '../../levels/gates.ts';
import { levelOf } from '../../paxos/cluster-level.ts';
import { levelProblem } from './change-report.ts';
import type { Replica } from '../replica.ts';
import {
  fits,
  needsText,
  capacityText,
} from '../../storage/legacy-store/migration/migration-needs.ts';
import type { Capacity } from '../../storage/state/state.ts';
import type { MembershipOutcome, MembershipRequest } from '../../transport/membership-request.ts';
import type { MigrationCapacity } from '../../transport/messages/probe-messages.ts';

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
  const { core, peers } = replica;
  const { membershipRequests } = replica.members;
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
    if (isNotice(warnings)) return done(refusal(warnings));
    membershipRequests.start(request, (outcome) => {
      if (!('report' in outcome)) return done(outcome);
      const { report } = outcome;
      done({
        ...outcome,
        report: { ...report, ...warningFields([...report.warningCodes, ...warnings]) },
      });
    });
  };
  for (const { id } of members) {
    askCapacity(id, (answer) => {
      if (answers.set(id, answer).size === members.length) decide();
    });
  }
}

/** Checks the members' migration capacity. Returns a list of warnings, or one refusal. */
export function judgeRoom(answers: Answers): readonly Notice[] | Notice {
  const rooms: (MigrationCapacity & { readonly id: ReplicaId })[] = [];
  for (const [id, answer] of [...answers].toSorted(([one], [other]) => one - other)) {
    if (answer === undefined) return notice('capacity_unknown', { replica: id });
    rooms.push({ ...answer, id });
  }
  const known = rooms.flatMap(({ needs }) => needs ?? []);
  if (known.length === 0) {
    const most = MEMORY_PER_STATE_BYTE * Math.max(...rooms.map(({ stateBytes }) => stateBytes));
    return rooms.every(({ room }) => most <= room.memoryBytes)
      ? [notice('migration_needs_unknown')]
      : notice('keys_uncounted');
  }
  const needs = largestOf(known);
  const moves = `each replica migrates its state to a new format, which needs ${needsText(needs)}`;
  const short = rooms.filter(({ room }) => !fits(needs, room));
  const has = short.map(({ id, room }) => `replica ${id} has ${capacityText(room)}`);
  const { diskBytes, memoryBytes } = needs;
  const replicas = short.filter(({ room }) => room.memoryBytes < memoryBytes).map(({ id }) => id);
  if (replicas.length > 0) {
    const advice = 'give it more memory (limits.memoryBytes), or delete keys';
    const text = `at level ${STATE_ENGINE} ${moves}, but ${has.join(', and ')}; ${advice}`;
    return notice('migration_lacks_memory', { replicas, memoryBytes }, text);
  }
  const waiting = short.map(({ id }, at) => {
    const text = `${has[at]}; it will migrate once it has more disk space`;
    return notice('migration_awaits_disk', { replica: id }, text);
  });
  return [notice('migration_needs', { diskBytes, memoryBytes }, moves), ...waiting];
}

function largestOf(all: readonly Capacity[]): Capacity {
  return {
    diskBytes: Math.max(...all.map(({ diskBytes }) => diskBytes)),
    memoryBytes: Math.max(...all.map(({ memoryBytes }) => memoryBytes)),
  };
}
