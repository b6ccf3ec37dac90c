/** The possible actions, and their descriptions for human readers. */
import { unreachable } from '../../../../src/runtime/assert.ts';
import { formatBallot, isSame, type ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Interner } from '../interner.ts';
import { nameParcel, type Parcel } from './parcel.ts';
import { leasedIndexOf, type Machine } from './machine.ts';
import { nameCommand } from './state-names.ts';

/** Actions of a machine that need no message. */
export type OwnAction =
  | 'campaign'
  | 'propose'
  | 'read'
  | 'sync'
  | 'crash'
  | 'heartbeat'
  | 'returnLease';
/** A jump of the clock is an input of all machines at once. */
export type OwnInput = OwnAction | 'expire';

export type CoreAction =
  | { readonly type: OwnAction; readonly replica: ReplicaId }
  | { readonly type: 'expire'; readonly side: 'holders' | 'leaders' }
  | { readonly type: 'deliver' | 'repeat' | 'lose'; readonly parcel: number };

export function describeAction(action: CoreAction, parcels: Interner<Parcel>): string {
  switch (action.type) {
    case 'campaign':
      return `replica ${action.replica} campaigns`;
    case 'propose':
      return `replica ${action.replica} proposes its command`;
    case 'read':
      return `replica ${action.replica} starts a read`;
    case 'sync':
      return `the disk of replica ${action.replica} has written`;
    case 'crash':
      return `replica ${action.replica} crashes and starts again`;
    case 'heartbeat':
      return `replica ${action.replica} sends heartbeats`;
    case 'returnLease':
      return `replica ${action.replica} gives its lease back`;
    case 'expire':
      return action.side === 'holders'
        ? 'the leases so far end for their holders'
        : 'those leases end for the leaders';
    case 'deliver':
      return nameParcel(parcels.valueOf(action.parcel));
    case 'repeat':
      return `${nameParcel(parcels.valueOf(action.parcel))}, and it may come again`;
    case 'lose':
      return `${nameParcel(parcels.valueOf(action.parcel))} is lost`;
    default:
      return unreachable(action);
  }
}

/** The changes at one replica that matter to the reader of a path. */
export function describeChange(before: Machine, after: Machine): string {
  const changes: string[] = [];
  const { core, disk } = after;
  const { promised } = core.acceptor;
  if (!isSame(promised, before.core.acceptor.promised)) {
    changes.push(`promises ${formatBallot(promised)}`);
  }
  const { role } = core;
  if (role.name !== before.core.role.name) {
    const ballot = 'ballot' in role ? ` in ${formatBallot(role.ballot)}` : '';
    changes.push(`is ${role.name}${ballot}`);
  }
  const { epoch } = core.membership;
  if (epoch > before.core.membership.epoch) changes.push(`is in epoch ${epoch}`);
  for (const [of, { accepted }] of disk.epochs) {
    for (const [slot, { ballot, command }] of accepted) {
      const known = before.disk.epochs.get(of)?.accepted.get(slot);
      if (known !== undefined && isSame(known.ballot, ballot)) continue;
      changes.push(`holds ${nameCommand(command)} in slot ${slot}, ${formatBallot(ballot)}`);
    }
  }
  const { chosenUpTo } = core.learner;
  if (chosenUpTo > before.core.learner.chosenUpTo) changes.push(`knows up to ${chosenUpTo}`);
  const index = leasedIndexOf(after);
  if (index !== leasedIndexOf(before)) {
    changes.push(index === undefined ? 'has no lease' : `has a lease with read index ${index}`);
  }
  return changes.length === 0 ? '' : `replica ${core.self} ${changes.join(', ')}`;
}
