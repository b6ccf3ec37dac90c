/**
 * Promotes joining replicas to voters once they have caught up. The leader does this automatically,
 * one replica at a time. The next promotion waits until the new epoch has chosen a command.
 */
import type { Loop } from '../loop.ts';
import type { MembershipChange } from './membership-change.ts';
import type { MembershipRequests } from './membership-requests.ts';
import { UNATTENDED_MS } from '../../transport/membership-request.ts';

/** Retry interval for promoting a replica to voter, since a refusal may be temporary. */
const EVERY_MS = 500;

export interface PromotionOptions {
  readonly loop: Loop;
  readonly change: MembershipChange;
  readonly membershipRequests: MembershipRequests;
}

export class Promotion {
  readonly #options: PromotionOptions;
  #triedAtMs = Number.NEGATIVE_INFINITY;
  #isUnderWay = false;

  constructor(options: PromotionOptions) {
    this.#options = options;
  }

  tick(nowMs: number): void {
    const { change, loop, membershipRequests } = this.#options;
    const { core } = loop;
    if (core.role.name !== 'leader' || this.#isUnderWay || !change.isIdle) return;
    if (nowMs - this.#triedAtMs < EVERY_MS) return;
    const joining = core.membership.members.filter(({ role }) => role === 'joining');
    if (joining.length === 0) return;
    this.#triedAtMs = nowMs;
    for (const { id } of joining) {
      if (this.#isUnderWay) return;
      this.#isUnderWay = true;
      const order = { type: 'promote', id } as const;
      membershipRequests.execute({ order, dryRun: false, remainingMs: UNATTENDED_MS }, () => {
        this.#isUnderWay = false;
      });
    }
  }
}
