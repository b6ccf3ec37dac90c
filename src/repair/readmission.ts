/**
 * The rejoining replica's part of a readmission: it asks the leader for a new incarnation, and
 * restarts empty once a membership names that. docs/internals/protocol.md, "When a replica may have
 * forgotten votes", has the steps. Peers ignore an outdated replica, so that one waits for the
 * leader's probe (auto-rejoin.ts), and its old data stays until an operator deletes it.
 */
import { because, type Notice, notice, refusal } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Epoch, Membership } from '../paxos/membership.ts';
import type { Network } from '../transport/network.ts';
import type { Clock } from '../runtime/clock.ts';
import type { ReadmissionStore, RepairEvent } from './ports.ts';
import { judgeMembership } from './rejoin-rules.ts';
import { UNATTENDED_MS } from '../transport/membership-request.ts';

export interface ReadmissionOptions {
  readonly self: ReplicaId;
  readonly directory: ReadmissionStore;
  readonly autoRejoin?: boolean;
  readonly network: Network;
  readonly clock: Clock;
  /** The latest membership that this replica knows; `undefined` if it knows none yet. */
  readonly membership: () => Membership | undefined;
  readonly leader: () => ReplicaId | undefined;
  readonly isReached: () => boolean;
  readonly observe: (event: RepairEvent) => void;
  /** Called once the replica is readmitted. The process must then restart it. */
  readonly restartServer: () => void;
}

/** The retry interval of a readmission request to the leader. */
export const ASK_MS = 1_000;
/** Warn the operator if no peer has reached this replica this long after it announced itself. */
const UNREACHED_MS = 5_000;

export class Readmission {
  readonly #options: ReadmissionOptions;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #introducedAtMs: number | undefined;
  #isAsking = false;
  #asked = 0;
  #refusal: string | undefined;
  #hasRejoined = false;
  /** An epoch in which this member has another data directory; 0 if none is known. */
  #outdatedIn: Epoch = 0;
  /** The same without `autoRejoin`, when only an operator can help. */
  #replacedIn: Epoch = 0;

  constructor(options: ReadmissionOptions) {
    this.#options = options;
  }

  get isOutdated(): boolean {
    return this.#outdatedIn > 0 && this.#outdatedIn >= (this.#options.membership()?.epoch ?? 0);
  }

  get warning(): Notice | undefined {
    const { membership, self } = this.#options;
    if (this.#replacedIn <= (membership()?.epoch ?? 0)) return undefined;
    return notice('directory_outdated', { replica: self });
  }

  /** Resends messages that may have been lost. */
  tick(): void {
    const { clock, directory, membership } = this.#options;
    const known = membership();
    if (directory.suspicion === undefined || known === undefined || this.#hasRejoined) return;
    const others = known.members.map(({ id }) => id).filter((id) => id !== this.#options.self);
    this.#introduce(others);
    const nowMs = clock.nowMs();
    this.#introducedAtMs ??= nowMs;
    if (!this.#options.isReached()) {
      if (nowMs - this.#introducedAtMs >= UNREACHED_MS && others.length > 0)
        this.#report(notice('address_unreached'));
      return;
    }
    if (this.#isAsking || nowMs - this.#askedAtMs < ASK_MS) return;
    this.#askedAtMs = nowMs;
    this.#ask(others);
  }

  /** Whether the received membership readmits this replica. If so, the replica restarts. */
  takes(membership: Membership): boolean {
    const { autoRejoin = false, directory, observe, restartServer, self } = this.#options;
    const known = this.#options.membership();
    if (this.#hasRejoined || known === undefined) return false;
    const { incarnation, suspicion } = directory;
    const standing = { self, incarnation, isSuspect: suspicion !== undefined, autoRejoin, known };
    const verdict = judgeMembership(standing, membership, () => directory.nextIncarnation());
    if (verdict === 'outdated') this.#noteOutdated(membership.epoch);
    if (verdict === 'replaced') this.#noteReplaced(known, membership.epoch);
    if (verdict !== 'readmitted') return verdict === 'outdated';
    directory.storeReadmission(membership);
    this.#hasRejoined = true;
    observe({ type: 'letIn', epoch: membership.epoch });
    restartServer();
    return true;
  }

  #noteOutdated(epoch: Epoch): void {
    const { directory, observe, self } = this.#options;
    if (!this.isOutdated) {
      const folder = directory.markOutdated();
      observe(refusal(notice('rejoining_without_data', { replica: self, epoch, folder })));
    }
    this.#outdatedIn = Math.max(this.#outdatedIn, epoch);
  }

  #noteReplaced(known: Membership, epoch: Epoch): void {
    if (this.#replacedIn > known.epoch) return;
    this.#replacedIn = epoch;
    const reason = this.warning;
    if (reason !== undefined) this.#options.observe(refusal(reason));
  }

  /** Announces this replica's new identity. Peers reply once their membership includes it. */
  #introduce(others: readonly ReplicaId[]): void {
    const { directory, network } = this.#options;
    const message = { type: 'introduce', incarnation: directory.nextIncarnation() } as const;
    for (const id of others) network.send(id, message);
  }

  /** Requests readmission from the leader, or from each peer in turn if no leader is known. */
  #ask(others: readonly ReplicaId[]): void {
    const { directory, leader, network, self } = this.#options;
    const to = leader() ?? others[this.#asked % others.length];
    this.#asked += 1;
    if (to === undefined || to === self) return;
    this.#isAsking = true;
    const from = directory.incarnation;
    const order = { type: 'readmit', id: self, from, to: directory.nextIncarnation() } as const;
    network.sendMembershipRequest(
      to,
      { order, dryRun: false, remainingMs: UNATTENDED_MS },
      (outcome) => {
        this.#isAsking = false;
        if (outcome?.type === 'refused') this.#report(outcome.reasonCode);
      },
    );
  }

  #report(reason: Notice): void {
    if (reason.text === this.#refusal) return;
    this.#refusal = reason.text;
    this.#options.observe({ type: 'notLetIn', ...because(reason) });
  }
}
