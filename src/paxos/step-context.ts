/** The context of one `step` call, with shared helpers to send messages and request writes. */
import type { ReplicaId } from './ballot.ts';
import { type CoreState, leaderOf } from './core-state.ts';
import type { Effect, LogRecord, RoleName } from './effects.ts';
import type { Message } from './messages.ts';
import { unreachable } from '../runtime/assert.ts';
import type { RoleCause } from './leadership/role-causes.ts';

/** One call of `step` in progress: the state, the monotonic time, and the effects so far. */
export interface StepContext {
  readonly core: CoreState;
  readonly nowMs: number;
  readonly effects: Effect[];
}

/** Sends a message that depends on no pending write. */
export function sendNow(context: StepContext, to: ReplicaId, message: Message): void {
  context.effects.push({ type: 'send', to, message, after: 0 });
}

/** Sends a message once write `after` is durable. */
export function sendAfter(
  context: StepContext,
  after: number,
  to: ReplicaId,
  message: Message,
): void {
  context.effects.push({ type: 'send', to, message, after });
}

export function write(context: StepContext, record: LogRecord): void {
  context.core.writes += 1;
  context.effects.push({ type: 'write', record });
}

/** All members except this replica. */
export function peersOf(core: CoreState): ReplicaId[] {
  return core.membership.members.map((member) => member.id).filter((id) => id !== core.self);
}

function roleName(core: CoreState): RoleName {
  switch (core.role.name) {
    case 'follower':
    case 'checking':
      return 'follower';
    case 'candidate':
      return 'candidate';
    case 'leader':
      return 'leader';
    default:
      return unreachable(core.role);
  }
}

export function reportRole(context: StepContext, reasonCode: RoleCause): void {
  const { core } = context;
  const { role } = core;
  const ballot =
    role.name === 'leader' || role.name === 'candidate' ? role.ballot : core.election.heard;
  const leader = leaderOf(core);
  context.effects.push({
    type: 'roleChanged',
    role: roleName(core),
    ballot,
    leader,
    why: reasonCode.text,
    reasonCode,
  });
}
