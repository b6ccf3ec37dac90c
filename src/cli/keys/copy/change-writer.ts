/** Writes imported changes in transactions that fail if a key changed since the import read it. */
import type { JsonObject } from '../../../client/json.ts';
import { codeOf, type Send, type Session } from '../../session.ts';
import type { Change } from './differences.ts';
import { Outdated } from './source.ts';
import { key64Of } from './target-keys.ts';

/** Batch sizes, which replicas of every version take. */
const BATCH_CHANGES = 450;
const BATCH_BYTES = 1_000_000;
const UNDONE = 'the copy stopped';

export class ChangeWriter {
  readonly #session: Session;
  #batch: Change[] = [];
  #bytes = 0;
  /** How many changes of each type Synod has confirmed. */
  readonly done = { put: 0, delete: 0 };

  constructor(session: Session) {
    this.#session = session;
  }

  async add(change: Change): Promise<void> {
    const bytes = bytesOf(change);
    if (this.#batch.length >= BATCH_CHANGES || this.#bytes + bytes > BATCH_BYTES) {
      await this.flush();
    }
    this.#batch.push(change);
    this.#bytes += bytes;
  }

  async flush(): Promise<void> {
    const batch = this.#batch;
    this.drop();
    // A transaction may write a key only once.
    await this.#send(
      batch.filter(isRecreated).map(({ key, revision }) => ({ type: 'delete', key, revision })),
    );
    await this.#send(batch.map((one) => (isRecreated(one) ? { ...one, revision: 0 } : one)));
    for (const { type } of batch) this.done[type] += 1;
  }

  async #send(batch: readonly Change[]): Promise<void> {
    const [first] = batch;
    if (first === undefined) return;
    const isLarge = first.type === 'put' && bytesOf(first) > BATCH_BYTES;
    try {
      await this.#session.write(
        { undone: UNDONE },
        isLarge ? singlePut(first) : transaction(batch),
      );
    } catch (error) {
      const code = codeOf(error);
      if (code === 'lease_expired') throw new Outdated('a copied lease has ended');
      if (code !== 'guards_failed' && code !== 'condition_failed') throw error;
      throw new Outdated('a key changed in Synod while it was being copied');
    }
  }

  /** Discards the changes that have not been sent. */
  drop(): void {
    this.#batch = [];
    this.#bytes = 0;
  }
}

function isRecreated(change: Change): boolean {
  return change.type === 'put' && change.recreates === true;
}

export function bytesOf(change: Change): number {
  return change.key.length + (change.type === 'put' ? change.value.length : 0);
}

function transaction(batch: readonly Change[]): Send<unknown> {
  const guards = batch.map(({ key, revision }) => ({ key64: key64Of(key), revision }));
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  const json = JSON.stringify({ if: guards, then: batch.map(actionOf) });
  return ({ kv }, call) => kv.txn(json, call);
}

function actionOf(change: Change): JsonObject {
  const key64 = key64Of(change.key);
  if (change.type === 'delete') return { op: 'delete', key64 };
  const { contentType, lease, value } = change;
  const text = value.toString('base64');
  return { op: 'put', key64, value: text, encoding: 'base64', contentType, lease };
}

/** Builds a plain put, for a value too large to fit in a transaction once base64-encoded. */
function singlePut(put: Extract<Change, { type: 'put' }>): Send<unknown> {
  const { contentType, key, lease, revision, value } = put;
  const options = { contentType, lease, ifRevision: revision };
  return ({ kv }, call) => kv.put(Buffer.from(key, 'latin1'), value, { ...options, ...call });
}
