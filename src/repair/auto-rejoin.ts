/**
 * The leader's part of the setting `autoRejoin`. It probes the address of each silent member. If an
 * empty replica answers there, it readmits the member under that replica's incarnation.
 */
import { type Notice, notice, refusal } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import type { Member } from '../paxos/membership.ts';
import {
  type MembershipOutcome,
  type MembershipRequest,
  type Probed,
  UNATTENDED_MS,
} from '../transport/membership-request.ts';
import type { Network } from '../transport/network.ts';
import type { RepairEvent } from './ports.ts';
import type { CoreState } from '../paxos/core-state.ts';
import { judgeEmptyReplica, type KnownMember } from './rejoin-rules.ts';

const PROBE_EVERY_MS = 1_000;

export interface AutoRejoinOptions {
  readonly loop: { readonly core: CoreState; post(event: () => void): void };
  readonly peers: {
    isReachable(id: ReplicaId): boolean;
    members(core: CoreState): readonly KnownMember[];
  };
  readonly network: Pick<Network, 'probe'>;
  readonly change: { readonly isIdle: boolean };
  readonly membershipRequests: {
    executeProbed(
      request: MembershipRequest,
      probed: Probed,
      done: (outcome: MembershipOutcome) => void,
    ): void;
  };
  readonly observe: (event: RepairEvent) => void;
}

/** A silent member, as the leader found it. */
interface Absence {
  /** The end of the leader's log when an empty replica first answered in its place. */
  logEnd: Slot | undefined;
  isProbing: boolean;
  refusal: string | undefined;
}

export class AutoRejoin {
  readonly #options: AutoRejoinOptions;
  readonly #absences = new Map<ReplicaId, Absence>();
  #probedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: AutoRejoinOptions) {
    this.#options = options;
  }

  /** Call it at each change of role, which every new epoch brings too. */
  onRole(): void {
    this.#absences.clear();
  }

  tick(nowMs: number): void {
    const { loop, peers } = this.#options;
    const { membership, role, self } = loop.core;
    if (role.name !== 'leader' || nowMs - this.#probedAtMs < PROBE_EVERY_MS) return;
    this.#probedAtMs = nowMs;
    for (const member of membership.members) {
      if (member.id === self || peers.isReachable(member.id)) this.#absences.delete(member.id);
      else this.#probe(member);
    }
  }

  #probe(member: Member): void {
    const { loop, network } = this.#options;
    const fresh = { logEnd: undefined, isProbing: false, refusal: undefined };
    const absence: Absence = this.#absences.get(member.id) ?? fresh;
    if (absence.isProbing) return;
    absence.isProbing = true;
    this.#absences.set(member.id, absence);
    network.probe(member, (probed) => {
      loop.post(() => {
        absence.isProbing = false;
        const isCurrent = this.#absences.get(member.id) === absence;
        const isEmpty = probed?.clusterId === '' && probed.incarnation !== member.incarnation;
        if (isCurrent && isEmpty) this.#readmit(member, probed, absence);
      });
    });
  }

  #readmit({ id, incarnation }: Member, probed: Probed, absence: Absence): void {
    const { change, loop, membershipRequests, observe, peers } = this.#options;
    const { membership, role } = loop.core;
    if (role.name !== 'leader' || !change.isIdle || peers.isReachable(id)) return;
    absence.logEnd ??= role.nextSlot - 1;
    const report = (cause: Notice): void => {
      if (cause.text === absence.refusal) return;
      absence.refusal = cause.text;
      observe(refusal(notice('rejoin_refused', { replica: id, cause })));
    };
    const verdict = judgeEmptyReplica(membership, peers.members(loop.core), absence.logEnd);
    if (verdict === 'wait') return;
    if (verdict !== 'readmit') return report(notice('rejoin_lacks_voters', verdict));
    const order = { type: 'readmit', id, from: incarnation, to: probed.incarnation } as const;
    const request = { order, dryRun: false, remainingMs: UNATTENDED_MS };
    membershipRequests.executeProbed(request, probed, (outcome) => {
      if (outcome.type === 'refused') report(outcome.reasonCode);
    });
  }
}
