/**
 * Decodes a transaction incrementally; no other request can hold many messages. All its fields are
 * repeated, so any run of consecutive fields can be decoded as a transaction of its own.
 */
import protobuf from 'protobufjs/light.js';
import type { Steps } from '../../api/admission/turns.ts';
import { binaryCodecOf, SIZED } from './binary.ts';
import { type Incoming, MESSAGES } from './messages.ts';

type Txn = Incoming<'TxnRequest'>;

/** Approximate number of bytes to decode between yields. */
const STEP_BYTES = 16_384;

const { decode } = binaryCodecOf('TxnRequest');
const SUCCESS = MESSAGES.TxnRequest.success[0];
const FAILURE = MESSAGES.TxnRequest.failure[0];
const INNER_TXN = MESSAGES.RequestOp.request_txn[0];
const NO_OTHERS = { request_range: null, request_put: null, request_delete_range: null };

/** Incremental version of `decode`. Run `countBinary` first: this does not limit nesting. */
export function* decodeTxn(bytes: Uint8Array): Steps<Txn> {
  const reader = protobuf.Reader.create(bytes);
  const runs: Txn[] = [];
  for (let from = 0; reader.pos < reader.len;) {
    const start = reader.pos;
    const { content, number } = nextField(reader);
    const inner = number === SUCCESS || number === FAILURE ? largeTxnIn(content) : undefined;
    if (inner === undefined && reader.pos - from < STEP_BYTES && reader.pos < reader.len) continue;
    runs.push(decode(bytes.subarray(from, inner === undefined ? reader.pos : start)));
    from = reader.pos;
    yield;
    if (inner === undefined) continue;
    const only = [{ ...NO_OTHERS, request_txn: yield* decodeTxn(inner) }];
    const [success, failure] = number === SUCCESS ? [only, []] : [[], only];
    runs.push({ compare: [], success, failure });
  }
  return {
    compare: runs.flatMap((run) => run.compare),
    success: runs.flatMap((run) => run.success),
    failure: runs.flatMap((run) => run.failure),
  };
}

/**
 * If an operation consists only of a large nested transaction, returns that transaction's bytes.
 */
function largeTxnIn(operation: Uint8Array | undefined): Uint8Array | undefined {
  if (operation === undefined || operation.length < STEP_BYTES) return undefined;
  const reader = protobuf.Reader.create(operation);
  const { content, number } = nextField(reader);
  return number === INNER_TXN && reader.pos === reader.len ? content : undefined;
}

function nextField(reader: protobuf.Reader): { number: number; content?: Uint8Array } {
  const tag = reader.uint32();
  const [number, wireType] = [tag >>> 3, tag & 7];
  if (wireType === SIZED) return { number, content: reader.bytes() };
  reader.skipType(wireType, 0, number);
  return { number };
}
