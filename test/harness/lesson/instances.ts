/**
 * Several instances side by side, identified by a number. Each runs single-decree Paxos with a
 * phase 1 of its own. (The log does better: it runs one phase 1 for all slots, PMS 3.)
 */
import type { Message, Party } from '../../../src/paxos/single-decree/messages.ts';

/** Identifies a Paxos instance. Counted from 1. */
type InstanceNumber = number;

/** A message between two parties that take part in several instances. */
export interface Envelope {
  readonly instance: InstanceNumber;
  readonly from: Party;
  readonly to: Party;
  readonly message: Message;
}

/** The state machines of one role, keyed by Paxos instance. */
export type Instances<State> = Map<InstanceNumber, State>;

/** Returns the machine of an instance. Creates it with `create` if there is none yet. */
export function instanceOf<State>(
  instances: Instances<State>,
  instance: InstanceNumber,
  create: () => State,
): State {
  const known = instances.get(instance);
  if (known !== undefined) return known;
  const state = create();
  instances.set(instance, state);
  return state;
}
