/** Where phase1.ts calls the additions. */
import { isSame, type ReplicaId } from '../ballot.ts';
import { notePeer } from '../catch-up/fetches.ts';
import type { Proposal, Slot } from '../command.ts';
import type { CoreState } from '../core-state.ts';
import { hearHolder } from '../member-leases/granting.ts';
import type { PromiseMessage } from '../messages.ts';
import { dropAboveStop } from '../reconfiguration/stops.ts';

/** Even a late promise says what its sender can supply, and that its member lease has ended. */
export function beforeCount(core: CoreState, from: ReplicaId, message: PromiseMessage): void {
  const { role } = core;
  notePeer(core, from, message.chosenUpTo);
  if (role.name === 'leader' && isSame(role.ballot, message.ballot)) hearHolder(role, from, 0);
}

/** An inherited change of membership ends what the new leader may propose. */
export function afterInherit(inherited: Map<Slot, Proposal>): void {
  dropAboveStop(inherited);
}
