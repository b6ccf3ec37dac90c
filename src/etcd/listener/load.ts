/** What the etcd port holds in memory for its clients, and what it has answered. */
import type { Share } from '../../api/memory-budget.ts';
import { ChurnSet } from '../../replica/churn-map.ts';
import type { Code } from '../failures.ts';
import type { MethodName } from '../protocol/methods.ts';

/** An exchange or another response, until its last byte is sent. */
export interface Open {
  readonly share: Share;
  /** Ends it if its client has taken too long. */
  sweep(nowMs: number): void;
}

export class Load {
  readonly open = new ChurnSet<Open>();
  /** Each lets its call go on if the replica runs now, or its time is up. */
  readonly awaitingStart = new Set<() => void>();
  /** How many calls have begun, by method. */
  readonly begun = new Map<MethodName, number>();
  /** How many calls have ended, by method and status. */
  readonly ended = new Map<MethodName, Map<Code, number>>();
  /** Of requests that are arriving, or wait for their handler or their response. */
  heldBytes = 0;

  /** Of responses that clients have not read yet. */
  get unsentBytes(): number {
    let bytes = 0;
    for (const { share } of this.open) bytes += share.unsentBytes;
    return bytes;
  }

  count(method: MethodName, code: Code): void {
    let codes = this.ended.get(method);
    if (codes === undefined) this.ended.set(method, (codes = new Map()));
    codes.set(code, (codes.get(code) ?? 0) + 1);
  }
}
