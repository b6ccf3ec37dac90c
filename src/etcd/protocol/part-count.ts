/**
 * Counts a request's messages and fields before they are decoded. Size alone is a poor measure of
 * decoding cost, because a nested message can be as small as two bytes.
 */
import { MAX_TRANSACTION_PARTS } from '../../kv/transactions/transaction.ts';
import { MAX_DEPTH } from './messages.ts';

/** Maximum messages in a request. Each transaction operation is two nested messages. */
export const MAX_MESSAGES = 1 + 2 * MAX_TRANSACTION_PARTS;
/** Maximum fields and list elements in a request, including unknown ones. */
export const MAX_FIELDS = 10 * MAX_TRANSACTION_PARTS;

/** Approximate memory of a decoded message, excluding its keys and values. */
const MESSAGE_BYTES = 256;

/** Thrown for an invalid request. The error message is sent to the client. */
export class BadRequest extends Error {}

/** Counts a request's messages and fields, and throws `BadRequest` when a limit is exceeded. */
export class PartCount {
  #messages = 0;
  #fields = 0;

  /** Estimated memory of the decoded request, on top of its raw bytes. */
  get builtBytes(): number {
    return Math.max(0, this.#messages - 1) * MESSAGE_BYTES;
  }

  /** Counts one message. `depth` is the number of messages that enclose it. */
  addMessage(depth: number): void {
    this.checkDepth(depth);
    this.#messages += 1;
    // Only transactions have lists of messages, so use etcd's error for oversized transactions.
    if (this.#messages > MAX_MESSAGES) {
      throw new BadRequest('etcdserver: too many operations in txn request');
    }
  }

  addFields(count: number): void {
    this.#fields += count;
    if (this.#fields > MAX_FIELDS) {
      throw new BadRequest(`the request has more than ${MAX_FIELDS} fields: send several`);
    }
  }

  checkDepth(depth: number): void {
    if (depth > MAX_DEPTH) throw new BadRequest('the request is nested too deeply');
  }
}
