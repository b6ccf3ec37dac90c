/** Formats messages between replicas for the diagram, and defines those that the core lacks. */
import type { Ballot } from '../../paxos/ballot.ts';
import type { Command, EpochProposal, Slot } from '../../paxos/command.ts';
import type { Message } from '../../paxos/messages.ts';
import { showVoters } from './members.ts';
import type { WriteCounts } from './old-disks.ts';

/**
 * Simulated catch-up messages, with which a lagging replica fetches chosen slots from a peer. The
 * real server uses HTTP requests for this, rather than Paxos messages.
 */
export type Fetching =
  | { readonly type: 'fetch'; readonly from: Slot }
  | { readonly type: 'fetched'; readonly proposals: readonly EpochProposal[] };

/** A follower passes a client's command on to its leader. */
interface Forward {
  readonly type: 'forward';
  readonly bytes: Uint8Array;
}

export type LogMessage = (Message | Fetching | Forward) & { readonly counts?: WriteCounts };

export function showMessage(message: LogMessage, show: (ballot: Ballot) => string): string {
  switch (message.type) {
    case 'prepare':
      return `prepare(${show(message.ballot)}, from slot ${message.from})`;
    case 'promise': {
      const slots = message.accepted.map(({ slot }) => slot).join(' ');
      return `promise(${show(message.ballot)}${slots === '' ? '' : `, accepted in ${slots}`})`;
    }
    case 'accept': {
      const { ballot, command, slot } = message;
      return `accept(${show(ballot)}, slot ${slot}, ${showCommand(command)})`;
    }
    case 'accepted':
      return `accepted(${show(message.ballot)}, slot ${message.slot})`;
    case 'rejected':
      return `rejected(${show(message.ballot)}, promised ${show(message.promised)})`;
    case 'heartbeat':
      return `heartbeat(${show(message.ballot)}, chosen up to ${message.chosenUpTo})`;
    case 'announce':
      return `announce(${show(message.ballot)}, chosen up to ${message.chosenUpTo})`;
    case 'checkCampaign':
      return `checkCampaign(${show(message.ballot)})`;
    case 'campaignChecked':
      return `campaignChecked(${show(message.ballot)}, ${message.granted ? 'yes' : 'no'})`;
    case 'forward':
      return `forward('${new TextDecoder().decode(message.bytes)}')`;
    case 'confirmLeader':
    case 'leaderConfirmed':
      return `${message.type}(${show(message.ballot)})`;
    case 'readIndexed':
      return `readIndexed(${message.readIndex === undefined ? 'no' : `slot ${message.readIndex}`})`;
    case 'fetch':
      return `fetch(from slot ${message.from})`;
    case 'fetched':
      return `fetched(slots ${message.proposals.map(({ slot }) => slot).join(' ') || 'none'})`;
    default:
      return message.type;
  }
}

/** Formats a command. Client commands are quoted, so a client's `'NOOP'` differs from a no-op. */
export function showCommand(command: Command): string {
  return command.type === 'batch' ? `'${plainCommand(command)}'` : plainCommand(command);
}

export function plainCommand(command: Command): string {
  if (command.type === 'noop') return 'NOOP';
  if (command.type === 'stop') return `STOP ${showVoters(command.membership)}`;
  return new TextDecoder().decode(command.bytes);
}
