/**
 * Counts the parts of a request before they are built. Its size says little about its cost: two
 * bytes can be a message.
 */
import { MAX_TRANSACTION_PARTS } from '../../kv/transactions/transaction.ts';
import { MAX_DEPTH } from './messages.ts';

/** An operation of a transaction is two messages, one within the other. */
export const MAX_MESSAGES = 1 + 2 * MAX_TRANSACTION_PARTS;
/** Fields and elements of lists, known or not. */
export const MAX_FIELDS = 10 * MAX_TRANSACTION_PARTS;

/** About what a message takes in memory once it is built, without its keys and values. */
const MESSAGE_BYTES = 256;

/** A request that is refused. The text is for the client, and says what is wrong. */
export class BadRequest extends Error {}

/** Its methods throw `BadRequest`. */
export class PartCount {
  #messages = 0;
  #fields = 0;

  /** The memory that the built request takes in addition to its bytes. */
  get builtBytes(): number {
    return Math.max(0, this.#messages - 1) * MESSAGE_BYTES;
  }

  /** `depth`: how many messages are around it. */
  addMessage(depth: number): void {
    this.checkDepth(depth);
    this.#messages += 1;
    // Only a transaction has lists of messages. The text is etcd's.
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
