/** Counts one port's requests in flight and their bodies, and refuses more at the limits. */
import type { ApiLimits } from '../limits.ts';
import type { OnLimit, PortName } from '../../monitoring/metrics/limit-warnings.ts';

type Limits = Pick<ApiLimits, 'heldBodyBytes' | 'inFlightRequests'>;

export class InFlight {
  /** Watches and other long-lived streams do not count. */
  requests = 0;
  /** Memory held by requests that are arriving, or waiting for their handler or response. */
  bodyBytes = 0;
  readonly #limits: Limits;
  readonly #onLimit: (limit: keyof Limits) => void;

  constructor(port: PortName, limits: Limits, onLimit: OnLimit) {
    this.#limits = limits;
    this.#onLimit = (limit) => onLimit(limit, port);
  }

  /** The fraction of the nearer limit that is in use. */
  get filled(): number {
    const { heldBodyBytes, inFlightRequests } = this.#limits;
    return Math.max(this.requests / inFlightRequests, this.bodyBytes / heldBodyBytes);
  }

  /** Whether one more request fits into the fraction `allowance` of the limit. Reports a refusal. */
  admitsRequest(allowance = 1): boolean {
    if (this.requests < allowance * this.#limits.inFlightRequests) return true;
    this.#onLimit('inFlightRequests');
    return false;
  }

  /** The same for more bytes of a body. */
  admitsBytes(bytes: number, allowance = 1): boolean {
    if (this.bodyBytes + bytes <= allowance * this.#limits.heldBodyBytes) return true;
    this.#onLimit('heldBodyBytes');
    return false;
  }
}
