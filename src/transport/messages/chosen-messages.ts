/** A request to catch up, and its response. */
import { Buffer } from 'node:buffer';
import { z } from 'zod';
import type { Allocate } from '../../runtime/scratch.ts';
import { MAX_PROPOSALS } from '../limits.ts';
import type { ChosenResponse, ChosenRequest } from '../network.ts';
import { CHOSEN_STREAM_PATH } from '../routes.ts';
import { refuse } from './json-checks.ts';
import { lineageField, parseLineage } from './lineage-json.ts';
import { asciiOf, lengthOf } from './message-encoder.ts';
import { belongsTo, epochProposalPieces, type Piece, PROPOSAL } from './proposal-json.ts';
import { type RequestKind, requestParser, responseParser } from './request-kind.ts';
import { COUNT, integerIn, listOf, POSITIVE, variant } from './value-schemas.ts';

const TYPE = 'fetchChosen';
/** Upper bound on a catch-up request's `maxBytes`. The response may contain less. */
const MAX_FETCH_BYTES = 1024 ** 3;

const REQUEST = z.strictObject({
  epoch: POSITIVE,
  from: POSITIVE,
  maxBytes: integerIn(1, MAX_FETCH_BYTES),
});
const EPOCH_PROPOSAL = z.strictObject({ epoch: POSITIVE, ...PROPOSAL.shape });
const parseResponse = responseParser(
  z.discriminatedUnion('type', [
    variant('chosenSlots', {
      chosenUpTo: COUNT,
      proposals: listOf(EPOCH_PROPOSAL, MAX_PROPOSALS),
      lineage: z.array(z.unknown()).transform(parseLineage).exactOptional(),
    }),
    variant('trimmed', { floor: POSITIVE }),
  ]),
);

export function encodeFetch(nonce: string, { epoch, from, maxBytes }: ChosenRequest): string {
  return JSON.stringify({ type: TYPE, nonce, epoch, from, maxBytes });
}

/** Includes as many proposals as fit into `maxBytes` of JSON. The requester asks for the rest. */
export function encodeChosen(
  nonce: string,
  response: ChosenResponse,
  maxBytes: number,
  allocate?: Allocate,
): Buffer {
  if (response.type === 'trimmed') {
    return Buffer.from(`{"type":"trimmed","nonce":"${nonce}","floor":${response.floor}}`);
  }
  const head =
    `{"type":"chosenSlots","nonce":"${nonce}","chosenUpTo":${response.chosenUpTo}` +
    lineageField(response.lineage);
  let room = maxBytes - head.length;
  const pieces: Piece[] = [];
  for (const proposal of response.proposals) {
    const added = epochProposalPieces(proposal);
    room -= added.reduce((sum, piece) => sum + lengthOf(piece), 1);
    if (room < 0) break;
    pieces.push(pieces.length === 0 ? '' : ',', ...added);
  }
  return asciiOf([`${head},"proposals":[`, ...pieces, ']}'], allocate);
}

/** Parses a catch-up response and checks it against the request's `nonce` and `from` slot. */
export function parseChosen(value: unknown, nonce: string, from: number): ChosenResponse {
  const response = parseResponse(value, nonce);
  if (response.type === 'trimmed') {
    return response.floor >= from ? response : refuse('trim floor is below the requested slot');
  }
  const { chosenUpTo, proposals } = response;
  for (const [at, { command, epoch, slot }] of proposals.entries()) {
    if (slot !== from + at) refuse('chosen slots are not consecutive');
    if (slot > chosenUpTo) refuse('slot is above chosenUpTo');
    if (epoch < (proposals[at - 1]?.epoch ?? 0)) refuse('epochs out of order');
    if (!belongsTo(epoch, command)) refuse('stop command is for the wrong epoch');
  }
  return response;
}

export const CHOSEN: RequestKind<ChosenRequest, ChosenResponse> = {
  path: CHOSEN_STREAM_PATH,
  type: TYPE,
  encodeRequest: encodeFetch,
  parseRequest: requestParser(TYPE, REQUEST),
  encodeResponse: encodeChosen,
  parseResponse: (value, nonce, { from }) => parseChosen(value, nonce, from),
  stream: {
    next(request, response) {
      if (response.type === 'trimmed' || response.proposals.length === 0) return undefined;
      const from = request.from + response.proposals.length;
      return from > response.chosenUpTo ? undefined : { ...request, from };
    },
  },
};
