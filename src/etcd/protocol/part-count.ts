/**
 * Counts the parts of a request before they are built. Its size says little about its cost: two
 * bytes can be a message.
 */
import { MAX_TRANSACTION_PARTS } from '../../kv/transactions/transaction.ts';
import { MAX_DEPTH } from './messages.ts';

/** Maximum messages in a request. Each transaction operation is two nested messages. */
export const MAX_MESSAGES = 1 + 2 * MAX_TRANSACTION_PARTS;
/** Maximum fields and list elements in a request, including unknown ones. */
export const MAX_FIELDS = 10 * MAX_TRANSACTION_PARTS;

/** Approximate memory of a decoded message, excluding its keys and values. */
const MESSAGE_BYTES = 256;

/** A request that is refused. The text is for the client, and says what is wrong. */
export class BadRequest extends Error {}

/** Counts a request's messages and fields, and throws `BadRequest` when a limit is exceeded. */
export class PartCount {
  #messages = 0;
  #fields = 0;

  /** The memory that the built request takes in addition to its bytes. */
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
