/**
 * Decides whether the port takes gRPC connections. A gRPC client avoids a member only if it cannot
 * connect to it, and does not retry a failed write elsewhere.
 *
 * The gate opens when the replica is ready. It closes when the replica is removed, or has a lasting
 * fault of its own. It stays open without a leader, as etcd does, and under load: both may affect
 * all replicas at once, and the clients would then have nowhere to go.
 */
import type { Clock } from '../../runtime/clock.ts';
import type { ReplicaApi, ReplicaStatus } from '../../host/api.ts';
import { hasOwnFault } from '../../host/status.ts';
import { hasCode } from '../../notices/notice.ts';

export interface GateOptions {
  readonly replica: Pick<ReplicaApi, 'isRemoved' | 'status'>;
  readonly clock: Clock;
  readonly warn: (text: string) => void;
  /** Called when the gate closes, to send the connected clients away. */
  readonly onClosed: () => void;
}

/** A fault that ends within this time, such as the install of a small snapshot, moves no client. */
const GRACE_MS = 2000;

export class GrpcGate {
  readonly #options: GateOptions;
  #isOpen = false;
  #hasWarned = false;
  #faultySinceMs: number | undefined;

  constructor(options: GateOptions) {
    this.#options = options;
  }

  /** True from the moment at which the replica is ready, without waiting for the next `check`. */
  get isOpen(): boolean {
    return (this.#isOpen ||= this.#options.replica.status().ready);
  }

  /** Call it on every tick. */
  check(): void {
    if (!this.isOpen) return;
    const { clock, onClosed, replica } = this.#options;
    const nowMs = clock.nowMs();
    const status = replica.status();
    this.#faultySinceMs = hasOwnFault(status) ? (this.#faultySinceMs ?? nowMs) : undefined;
    if (
      !replica.isRemoved() &&
      !isUnheard(status) &&
      nowMs - (this.#faultySinceMs ?? nowMs) < GRACE_MS
    )
      return;
    this.#isOpen = false;
    this.#hasWarned = false;
    this.#faultySinceMs = undefined;
    onClosed();
  }

  /** Logs why connections are refused, once for each time that the gate is closed. */
  noteRefusal(): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const { replica, warn } = this.#options;
    const reasons = replica.status().reasons.join('; ');
    warn(`the etcd port refuses gRPC connections while this replica is not ready: ${reasons}`);
  }
}

/** This reason needs no grace, because it is given only after several seconds. */
function isUnheard({ reasonCodes }: ReplicaStatus): boolean {
  return hasCode(reasonCodes, 'unheard');
}
