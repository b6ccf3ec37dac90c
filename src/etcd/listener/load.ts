/** Tracks the etcd port's open calls, their unsent responses, and call counters. */
import type { Share } from '../../api/admission/memory-budget.ts';
import { ChurnSet } from '../../runtime/churn-map.ts';
import type { Code } from '../failures.ts';
import type { MethodName } from '../protocol/methods.ts';

/** A call or plain HTTP response that is tracked until its last byte is sent. */
export interface Open {
  readonly share: Share;
  /** Ends the call or response if its client has timed out. */
  sweep(nowMs: number): void;
}

export class Load {
  readonly open = new ChurnSet<Open>();
  /** One callback per call that is waiting for the replica to start. They are polled on a timer. */
  readonly awaitingStart = new Set<() => void>();
  /** How many calls have begun, by method. */
  readonly begun = new Map<MethodName, number>();
  /** How many calls have ended, by method and status. */
  readonly ended = new Map<MethodName, Map<Code, number>>();

  /** Response bytes that clients have not read yet. */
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
