/**
 * An addition through the etcd port, which has neither `incr` nor idempotency keys. It is a
 * compare-and-swap that also writes a receipt, and does nothing if the receipt is there. So it can
 * be repeated at any replica, and must take effect exactly once.
 */
import type { Outcome } from '../client.ts';
import type { PortClient } from '../etcd/port-client.ts';
import { getOp, isChangedAt, isCreatedAt, putOp } from '../etcd/requests.ts';

export interface Addition {
  readonly key: string;
  readonly by: number;
  /** The key of the receipt; `undefined` for a negative control. */
  readonly receipt: string | undefined;
}

/** How often to try again at one replica if other clients were faster. */
const MAX_SWAPS = 8;

/** The body of a successful outcome is the sum, as that of `incr` is. */
export async function addBySwap(port: PortClient, addition: Addition): Promise<Outcome> {
  const { by, key, receipt } = addition;
  const receipts = receipt === undefined ? [] : [receipt];
  // The first swap takes the counter for absent. If it is not, that swap reads it.
  let seen = { value: 0, revision: 0 };
  for (let swaps = 0; swaps < MAX_SWAPS; swaps++) {
    const sum = String(seen.value + by);
    const reply = await port.call('txn', {
      compare: [isChangedAt(key, seen.revision), ...receipts.map((one) => isCreatedAt(one, 0))],
      success: [key, ...receipts].map((one) => putOp(one, sum)),
      failure: [key, ...receipts].map(getOp),
    });
    if (reply.type !== 'ok') return reply;
    if (reply.message.succeeded) return added(sum);
    const [counter, earlier] = reply.message.responses.map((one) => one.response_range?.kvs[0]);
    if (earlier !== undefined) return added(earlier.value);
    seen = { value: Number(counter?.value ?? 0), revision: counter?.mod_revision ?? 0 };
  }
  return { type: 'fail', why: 'other clients were faster each time' };
}

function added(sum: string): Outcome {
  return { type: 'ok', status: 200, headers: {}, body: sum };
}
