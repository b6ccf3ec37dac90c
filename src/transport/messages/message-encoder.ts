/**
 * Encodes a message as the JSON text of a frame's body. `JSON.stringify` leaves out undefined
 * fields.
 */
import { Buffer } from 'node:buffer';
import { allocateNew } from '../../runtime/scratch.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { Accept, PromiseMessage } from '../../paxos/messages.ts';
import type { Forward, Forwarded, StreamMessage } from './messages.ts';
import { outcomeText } from './outcome-json.ts';
import { ballotText, commandPieces, type Piece, proposalText, textOf } from './proposal-json.ts';
import { base64, BASE64_SLICE_BYTES, base64Length } from './json-checks.ts';

export function encodeMessage(message: StreamMessage): string {
  switch (message.type) {
    case 'accept':
      return textOf(acceptPieces(message));
    case 'promise':
      return promiseText(message);
    case 'forward':
      return textOf(forwardPieces(message));
    case 'forwarded':
      return forwardedText(message);
    case 'checkCampaign':
    case 'campaignChecked':
    case 'prepare':
    case 'accepted':
    case 'rejected':
    case 'announce':
    case 'heartbeat':
    case 'heard':
    case 'confirmLeader':
    case 'leaderConfirmed':
    case 'readIndex':
    case 'readIndexed':
    case 'confirmRead':
    case 'readConfirmed':
    case 'leaseReturned':
    case 'handOver':
    case 'takeOver':
    case 'status':
    case 'epochEnded':
    case 'trace':
    case 'traced':
    case 'wake':
    case 'hello':
    case 'introduce':
    case 'genesis':
    case 'genesisStored':
    case 'genesisRefused':
      return JSON.stringify(message);
    default:
      return unreachable(message);
  }
}

/** Like `encodeMessage`, but returns UTF-8 bytes. */
export function encodeBody(message: StreamMessage, allocate = allocateNew): Buffer {
  if (message.type === 'forward') return asciiOf(forwardPieces(message), allocate);
  const isBatch = message.type === 'accept' && message.command.type === 'batch';
  return isBatch ? asciiOf(acceptPieces(message), allocate) : Buffer.from(encodeMessage(message));
}

/** Writes JSON fragments straight into one buffer. Joining them first would add two copies. */
export function asciiOf(pieces: readonly Piece[], allocate = allocateNew): Buffer {
  const bytes = allocate(pieces.reduce((sum, piece) => sum + lengthOf(piece), 0));
  let at = 0;
  for (const piece of pieces) {
    if (typeof piece === 'string') {
      at += bytes.write(piece, at, 'latin1');
      continue;
    }
    for (let from = 0; from < piece.length; from += BASE64_SLICE_BYTES) {
      at += bytes.write(base64(piece.subarray(from, from + BASE64_SLICE_BYTES)), at, 'latin1');
    }
  }
  return bytes;
}

export function lengthOf(piece: Piece): number {
  return typeof piece === 'string' ? piece.length : base64Length(piece.length);
}

function acceptPieces(message: Accept): readonly Piece[] {
  const { epoch, ballot, slot, command, chosenUpTo } = message;
  const ids = idsText('learners', message.learners) + idsText('holders', message.holders);
  return [
    `{"type":"accept","epoch":${epoch},"ballot":${ballotText(ballot)},"slot":${slot},${ids}"command":`,
    ...commandPieces(command),
    `,"chosenUpTo":${chosenUpTo}}`,
  ];
}

function idsText(name: string, ids: readonly number[] | undefined): string {
  return ids === undefined ? '' : `"${name}":[${ids.join(',')}],`;
}

function flagText(name: string, flag: true | undefined): string {
  return flag === true ? `,"${name}":true` : '';
}

function promiseText(message: PromiseMessage): string {
  const { epoch, ballot, chosenUpTo, part, parts, accepted } = message;
  return (
    `{"type":"promise","epoch":${epoch},"ballot":${ballotText(ballot)},` +
    `"chosenUpTo":${chosenUpTo},"part":${part},"parts":${parts},` +
    `"accepted":[${accepted.map(proposalText).join(',')}]}`
  );
}

function forwardedText({ id, outcome, stamp, trace }: Forwarded): string {
  const attempt =
    stamp === undefined
      ? ''
      : `,"stamp":{"epoch":${stamp.epoch},"ballot":${ballotText(stamp.ballot)}}`;
  const story = trace === undefined ? '' : `,"trace":${JSON.stringify(trace)}`;
  return `{"type":"forwarded","id":"${id}","outcome":${outcomeText(outcome)}${attempt}${story}}`;
}

function forwardPieces(message: Forward): readonly Piece[] {
  const { id, applies, ballot, command, epoch, remainingMs, trace } = message;
  const wholeMs = Math.max(0, Math.floor(remainingMs));
  return [
    `{"type":"forward","id":"${id}","ballot":${ballotText(ballot)},"epoch":${epoch},"command":"`,
    command,
    `","remainingMs":${wholeMs}${flagText('trace', trace)}${flagText('applies', applies)}}`,
  ];
}
