/**
 * Parses the body of a frame. The replica decides whether the message is valid in its current
 * state. The five messages that carry the writes are checked by hand, which is quicker. All others
 * have a zod schema in message-schemas.ts.
 */
import { isCommandId } from '../../kv/command-id.ts';
import { MAX_MEMBERS } from '../../paxos/membership.ts';
import type {
  Accept,
  Accepted,
  Freshness,
  Heartbeat,
  MemberLeaseGrant,
} from '../../paxos/messages.ts';
import { MAX_COMMAND_BYTES, MAX_REMAINING_MS } from '../limits.ts';
import { bytes, exactFields, integer, list, refuse, text, typeOf } from './json-checks.ts';
import { MESSAGE, WRITE_TRACE } from './message-schemas.ts';
import type { Forward, Forwarded, StreamMessage } from './messages.ts';
import { parseOutcome } from './outcome-json.ts';
import { belongsTo, parseCommand, parseUsedBallot } from './proposal-json.ts';
import { parseWith } from './value-schemas.ts';

/** Validates a stream message. Throws `Malformed` if it is invalid. */
export function parseMessage(value: unknown): StreamMessage {
  switch (typeOf(value)) {
    case 'accept':
      return parseAccept(value);
    case 'accepted':
      return parseAccepted(value);
    case 'heartbeat':
      return parseHeartbeat(value);
    case 'forward':
      return parseForward(value);
    case 'forwarded':
      return parseForwarded(value);
    default:
      return parseWith(MESSAGE, value);
  }
}

function parseAccept(value: unknown): Accept {
  const names = ['type', 'epoch', 'ballot', 'slot', 'command', 'chosenUpTo'];
  const fields = exactFields(value, names, ['learners', 'holders']);
  const { epoch, ballot, slot, command, chosenUpTo, learners, holders } = fields;
  const header = parseEpochAndBallot(epoch, ballot);
  const parsed = parseCommand(command);
  if (!belongsTo(header.epoch, parsed)) refuse('stop command is for the wrong epoch');
  return {
    type: 'accept',
    ...header,
    slot: integer(slot, 1),
    command: parsed,
    chosenUpTo: integer(chosenUpTo, 0),
    ...(learners !== undefined && { learners: parseIds(learners) }),
    ...(holders !== undefined && { holders: parseIds(holders) }),
  };
}

function parseIds(value: unknown): readonly number[] {
  return list(value, MAX_MEMBERS, (id) => integer(id, 1));
}

function parseAccepted(value: unknown): Accepted {
  const { epoch, ballot, slot } = exactFields(value, ['type', 'epoch', 'ballot', 'slot']);
  return { type: 'accepted', ...parseEpochAndBallot(epoch, ballot), slot: integer(slot, 1) };
}

function parseHeartbeat(value: unknown): Heartbeat {
  const names = ['type', 'epoch', 'ballot', 'beat', 'chosenUpTo'];
  const fields = exactFields(value, names, ['sentAtMs', 'fresh', 'timeMs', 'grant', 'restMs']);
  const { fresh, grant, restMs, sentAtMs, timeMs } = fields;
  return {
    type: 'heartbeat',
    ...parseEpochAndBallot(fields.epoch, fields.ballot),
    beat: integer(fields.beat, 1),
    chosenUpTo: integer(fields.chosenUpTo, 0),
    ...(sentAtMs === undefined ? {} : { sentAtMs: integer(sentAtMs, 0) }),
    ...(fresh === undefined ? {} : { fresh: parseFreshness(fresh) }),
    ...(timeMs === undefined ? {} : { timeMs: integer(timeMs, 0) }),
    ...(grant === undefined ? {} : { grant: parseGrant(grant) }),
    ...(restMs === undefined ? {} : { restMs: integer(restMs, 1, MAX_REMAINING_MS) }),
  };
}

function parseGrant(value: unknown): MemberLeaseGrant {
  const { nonce, upTo } = exactFields(value, ['nonce', 'upTo']);
  return { nonce: integer(nonce, 0), upTo: integer(upTo, 1) };
}

function parseFreshness(value: unknown): Freshness {
  const { ageMs, nonce } = exactFields(value, ['nonce', 'ageMs']);
  return { nonce: integer(nonce, 0), ageMs: integer(ageMs, 0) };
}

function parseForward(value: unknown): Forward {
  const names = ['type', 'id', 'ballot', 'epoch', 'command', 'remainingMs'];
  const fields = exactFields(value, names, ['trace', 'applies']);
  return {
    type: 'forward',
    id: parseCommandId(fields.id),
    ballot: parseUsedBallot(fields.ballot),
    epoch: integer(fields.epoch, 1),
    command: bytes(fields.command, MAX_COMMAND_BYTES),
    remainingMs: integer(fields.remainingMs, 0, MAX_REMAINING_MS),
    ...(isSet('trace', fields.trace) && { trace: true }),
    ...(isSet('applies', fields.applies) && { applies: true }),
  };
}

function isSet(name: string, flag: unknown): boolean {
  if (flag !== undefined && flag !== true) refuse(`${name} must be true or absent`);
  return flag === true;
}

function parseForwarded(value: unknown): Forwarded {
  const names = ['type', 'id', 'outcome'];
  const { id, outcome, stamp, trace } = exactFields(value, names, ['stamp', 'trace']);
  const answer = { id: parseCommandId(id), outcome: parseOutcome(outcome) };
  return {
    type: 'forwarded',
    ...answer,
    ...(stamp === undefined ? {} : { stamp: parseStamp(stamp) }),
    ...(trace === undefined ? {} : { trace: parseWith(WRITE_TRACE, trace) }),
  };
}

function parseStamp(value: unknown): NonNullable<Forwarded['stamp']> {
  const { epoch, ballot } = exactFields(value, ['epoch', 'ballot']);
  return parseEpochAndBallot(epoch, ballot);
}

function parseCommandId(value: unknown): string {
  const id = text(value, 32);
  return isCommandId(id) ? id : refuse('not a command id');
}

function parseEpochAndBallot(epoch: unknown, ballot: unknown) {
  return { epoch: integer(epoch, 1), ballot: parseUsedBallot(ballot) };
}
