/**
 * Extra requests for chosen slots. Any member may ask any other for any slot at any time, like a
 * replica that is far behind. So replicas are often asked for a slot at the very moment when they
 * apply it. Served slots must be chosen (I11) and identical to what was proposed (I21).
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { EpochProposal, Slot } from '../../../../src/paxos/command.ts';
import type { Host } from '../../../../src/host/host.ts';
import type { ChosenResponse } from '../../../../src/transport/network.ts';
import type { Ghost } from './ghost.ts';
import type { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

/** The share of applied slots that the replica is then asked for. */
const ASKED_FOR = 0.5;
const MAX_BYTES = 1_000;
/** The worlds' first epoch is enough here. */
const EPOCH = 1;

export interface AuditsOptions {
  readonly random: Random;
  readonly time: VirtualTime;
  readonly replicas: readonly SimulatedReplica[];
  readonly ghost: Pick<Ghost, 'served'>;
}

export class Audits {
  readonly #options: AuditsOptions;
  /**
   * Replicas that owe an answer, by their current life. One request at a time keeps the disks free
   * for real work.
   */
  readonly #asked = new WeakSet<Host>();
  #isOver = false;

  constructor(options: AuditsOptions) {
    this.#options = options;
  }

  /** Asks for slots above the applied ones, which are answered from memory immediately. */
  #askAbove(id: ReplicaId, host: Host): void {
    const from = 1 + (host.replica?.core.learner.appliedUpTo ?? 0);
    host.peers.serveChosen({ epoch: EPOCH, from, maxBytes: MAX_BYTES }, (answer) => {
      this.#options.ghost.served(id, proposalsOf(answer));
    });
  }

  end(): void {
    this.#isOver = true;
  }

  /** Call when a replica has just applied this slot. */
  applied(id: ReplicaId, slot: Slot): void {
    const { ghost, random, replicas, time } = this.#options;
    if (this.#isOver || !random.chance(ASKED_FOR)) return;
    const host = replicas.find((replica) => replica.id === id)?.host;
    if (host === undefined || this.#asked.has(host)) return;
    this.#asked.add(host);
    time.after(0, () => {
      this.#askAbove(id, host);
      host.peers.serveChosen({ epoch: EPOCH, from: slot, maxBytes: MAX_BYTES }, (answer) => {
        this.#asked.delete(host);
        ghost.served(id, proposalsOf(answer));
      });
    });
  }
}

function proposalsOf(answer: ChosenResponse | undefined): readonly EpochProposal[] {
  return answer?.type === 'chosenSlots' ? answer.proposals : [];
}
