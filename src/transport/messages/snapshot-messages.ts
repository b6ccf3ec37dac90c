/**
 * A request for a chunk of a snapshot, and its response. The records are not checked here: each has
 * its own checksum, which the receiver verifies.
 */
import { z } from 'zod';
import { oneAtATime } from '../../runtime/scratch.ts';
import { lastKeyOf } from '../../storage/state/snapshot-chunk.ts';
import { MAX_SNAPSHOT_BYTES, MAX_SNAPSHOT_KEY_BYTES } from '../limits.ts';
import type { SnapshotResponse, SnapshotRequest } from '../network.ts';
import { SNAPSHOT_STREAM_PATH } from '../routes.ts';
import { base64, refuse } from './json-checks.ts';
import { asciiOf } from './message-encoder.ts';
import { type RequestKind, requestParser, responseParser } from './request-kind.ts';
import {
  bytesUpTo,
  COUNT,
  HEX_128,
  HEX_128_OR_EMPTY,
  integerIn,
  POSITIVE,
  variant,
} from './value-schemas.ts';

const TYPE = 'fetchSnapshot';

const REQUEST = z
  .strictObject({
    epoch: POSITIVE,
    above: COUNT,
    id: HEX_128_OR_EMPTY,
    index: COUNT,
    after: bytesUpTo(MAX_SNAPSHOT_KEY_BYTES),
    maxBytes: integerIn(1, MAX_SNAPSHOT_BYTES),
  })
  .refine(
    ({ after, index }) => (index === 0) === (after.length === 0),
    'after must be empty for the first chunk, and only for that one',
  )
  .refine(({ id, index }) => id !== '' || index === 0, 'a new snapshot must start at chunk 0');

const parseResponse = responseParser(
  z.discriminatedUnion('type', [
    variant('snapshotChunk', {
      id: HEX_128,
      slot: POSITIVE,
      index: z.int(),
      digest: z.string().regex(/^(?:[0-9a-f]{16}|[0-9a-f]{64})$/),
      records: bytesUpTo(MAX_SNAPSHOT_BYTES),
      totals: z.strictObject({ records: POSITIVE, bytes: POSITIVE }).exactOptional(),
      expectedBytes: COUNT.exactOptional(),
    }),
    variant('snapshotGone', {}),
    variant('snapshotBehind', { appliedUpTo: COUNT }),
  ]),
);

export const SNAPSHOT: RequestKind<SnapshotRequest, SnapshotResponse> = {
  path: SNAPSHOT_STREAM_PATH,
  type: TYPE,
  encodeRequest: (nonce, { epoch, above, id, index, after, maxBytes }) =>
    JSON.stringify({ type: TYPE, nonce, epoch, above, id, index, after: base64(after), maxBytes }),
  parseRequest: requestParser(TYPE, REQUEST),
  encodeResponse(nonce, response, _maxBytes, allocate) {
    if (response.type !== 'snapshotChunk') return JSON.stringify({ ...response, nonce });
    const { type, id, slot, index, digest, records, totals, expectedBytes } = response;
    const head = JSON.stringify({ type, nonce, id, slot, index, digest, totals, expectedBytes });
    return asciiOf([`${head.slice(0, -1)},"records":"`, records, '"}'], allocate);
  },
  parseResponse(value, nonce, { above, id, index }) {
    const response = parseResponse(value, nonce);
    if (response.type === 'snapshotGone') return response;
    if (response.type === 'snapshotBehind') {
      return response.appliedUpTo <= above ? response : refuse('sender is not actually behind');
    }
    if (id !== '' && response.id !== id) refuse('snapshot id does not match');
    if (response.index !== index) refuse('not the requested chunk');
    if (response.slot <= above) refuse('snapshot is too old');
    return { ...response, index, totals: response.totals };
  },
  stream: {
    reusesMemory: true,
    next(request, response) {
      if (response.type !== 'snapshotChunk' || response.totals !== undefined) return undefined;
      const after = lastKeyOf(response.records);
      const { allocate = oneAtATime() } = request;
      return after && { ...request, id: response.id, index: response.index + 1, after, allocate };
    },
  },
};
