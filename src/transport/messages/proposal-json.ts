/**
 * Ballots, commands and proposals as JSON. The text of a command is assembled by hand, because
 * base64 needs no escapes and `JSON.stringify` would check every byte for them.
 */
import { z } from 'zod';
import { assert, unreachable } from '../../runtime/assert.ts';
import type { Ballot } from '../../paxos/ballot.ts';
import type { Command, EpochProposal, Proposal } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import { MAX_COMMAND_BYTES, MAX_REPLICA_ID } from '../limits.ts';
import { base64, bytes, exactFields, integer, refuse, typeOf } from './json-checks.ts';
import { checkedBy, MEMBERSHIP_RECORD, parseWith, POSITIVE } from './value-schemas.ts';

export function ballotText(ballot: Ballot): string {
  assert(Number.isSafeInteger(ballot.round), 'the round of a ballot is an integer');
  return `{"round":${ballot.round},"leader":${ballot.leader}}`;
}

/** A fragment of JSON. Byte arrays are written as base64. */
export type Piece = string | Uint8Array;

export function textOf(pieces: readonly Piece[]): string {
  return pieces.map((piece) => (typeof piece === 'string' ? piece : base64(piece))).join('');
}

function commandText(command: Command): string {
  return textOf(commandPieces(command));
}

export function commandPieces(command: Command): readonly Piece[] {
  assert(Number.isSafeInteger(command.timeMs), 'cluster time is in whole milliseconds');
  switch (command.type) {
    case 'noop':
      return [`{"type":"noop","timeMs":${command.timeMs},"ballot":${ballotText(command.ballot)}}`];
    case 'stop': {
      const { timeMs, membership } = command;
      return [`{"type":"stop","timeMs":${timeMs},"membership":${JSON.stringify(membership)}}`];
    }
    case 'batch':
      assert(command.bytes.length <= MAX_COMMAND_BYTES, 'a command must fit in a frame');
      return [`{"type":"batch","timeMs":${command.timeMs},"bytes":"`, command.bytes, '"}'];
    default:
      return unreachable(command);
  }
}

export function proposalText(proposal: Proposal): string {
  const { slot, ballot, command } = proposal;
  return `{"slot":${slot},"ballot":${ballotText(ballot)},"command":${commandText(command)}}`;
}

/** Encodes a proposal as ASCII JSON. Only the URLs in a reconfiguration command need escaping. */
export function epochProposalPieces({ ballot, command, epoch, slot }: EpochProposal): Piece[] {
  const head = `{"epoch":${epoch},"slot":${slot},"ballot":${ballotText(ballot)},"command":`;
  if (command.type !== 'stop') return [head, ...commandPieces(command), '}'];
  return [head, commandText(command).replaceAll(/[\u0080-\uffff]/g, escaped), '}'];
}

function escaped(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Any valid ballot, including `ZERO_BALLOT`. */
function parseBallot(value: unknown): Ballot {
  const { round, leader } = exactFields(value, ['round', 'leader']);
  const ballot = { round: integer(round, 0), leader: integer(leader, 0, MAX_REPLICA_ID) };
  return (ballot.round === 0) === (ballot.leader === 0)
    ? ballot
    : refuse('round and leader must both be zero or both be positive');
}

/** A ballot that has a leader: not `ZERO_BALLOT`. */
export function parseUsedBallot(value: unknown): Ballot {
  const ballot = parseBallot(value);
  return ballot.round > 0 ? ballot : refuse('ballot must not be zero');
}

export function parseCommand(value: unknown): Command {
  const type = typeOf(value);
  if (type === 'batch') {
    const fields = exactFields(value, ['type', 'timeMs', 'bytes']);
    const timeMs = integer(fields.timeMs, 0);
    return { type, timeMs, bytes: bytes(fields.bytes, MAX_COMMAND_BYTES) };
  }
  if (type === 'stop') {
    const { timeMs, membership } = exactFields(value, ['type', 'timeMs', 'membership']);
    return {
      type,
      timeMs: integer(timeMs, 0),
      membership: parseWith(MEMBERSHIP_RECORD, membership),
    };
  }
  if (type !== 'noop') return refuse('unknown command type');
  const fields = exactFields(value, ['type', 'timeMs', 'ballot']);
  return { type, timeMs: integer(fields.timeMs, 0), ballot: parseUsedBallot(fields.ballot) };
}

/** Checks that a `stop` (reconfiguration) command is for the next epoch. Other commands pass. */
export function belongsTo(epoch: Epoch, command: Command): boolean {
  return command.type !== 'stop' || command.membership.epoch === epoch + 1;
}

export const BALLOT = checkedBy(parseBallot);
export const USED_BALLOT = checkedBy(parseUsedBallot);
export const PROPOSAL = z.strictObject({
  slot: POSITIVE,
  ballot: USED_BALLOT,
  command: checkedBy(parseCommand),
});
