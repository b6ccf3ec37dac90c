/**
 * Rolls a disk back: an older copy of the log and the state returns, as from a backup, with or
 * without the witness file. Only rollbacks that can be noticed are made, since no protocol survives
 * the others:
 *
 * - The witness stays, and knows a later write than the last one in the copy.
 * - The witness goes back too, and all other members that can vote know a later write and have
 *   stored that on their disks, so that everything they say from now on reveals it. What they said
 *   before must not arrive any more, so this only happens where messages arrive once and soon.
 */
import type { Incarnation } from '../../../../src/paxos/membership.ts';
import type { Host } from '../../../../src/host/host.ts';
import type { Plan } from '../plan/plan.ts';
import type { AgedDisk } from '../disk/simulated-disk.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

/** How often and how many times the world checks whether the moment has come. */
const POLL_TICKS = 5;
const MAX_LOOKS = 60;
/**
 * After this many writes, a replica's knowledge is on its disk: the write in progress may not
 * include it.
 */
const WRITES_TO_KEEP = 2;

export interface RollbackOptions {
  readonly plan: Plan;
  readonly time: VirtualTime;
  readonly replica: SimulatedReplica;
  readonly replicas: readonly SimulatedReplica[];
  readonly withWitness: boolean;
  readonly mayStrike: () => boolean;
  readonly onDone: () => void;
}

interface Knowing {
  readonly host: Host;
  readonly sequence: number;
}

export class Rollback {
  readonly #options: RollbackOptions;
  readonly #knowing = new Map<SimulatedReplica, Knowing>();
  #copy: AgedDisk | undefined;
  #incarnation: Incarnation | undefined;
  #looks = 0;
  #heardAtMs: number | undefined;

  constructor(options: RollbackOptions) {
    this.#options = options;
  }

  start(): void {
    const { replica } = this.#options;
    this.#copy = replica.copyDisk();
    this.#incarnation = replica.directory.incarnation;
    if (this.#copy !== undefined && this.#copy.sequence > 0) this.#lookLater(this.#copy);
  }

  #lookLater(copy: AgedDisk): void {
    const { plan, time } = this.#options;
    this.#looks += 1;
    if (this.#looks > MAX_LOOKS) return;
    time.after(POLL_TICKS * plan.limits.tickMs, () => this.#look(copy));
  }

  #look(copy: AgedDisk): void {
    const { mayStrike, onDone, replica, withWitness } = this.#options;
    // A replica that has rejoined meanwhile would refuse the disk of its earlier incarnation.
    if (!mayStrike() || replica.directory.incarnation !== this.#incarnation) return;
    if (!this.#isDue(copy)) {
      this.#lookLater(copy);
      return;
    }
    replica.rollBackDisk(copy, withWitness);
    onDone();
  }

  #isDue(copy: AgedDisk): boolean {
    const { replica, withWitness } = this.#options;
    const { log } = replica.host?.replica ?? {};
    if (log === undefined || log.durableSequence <= copy.sequence) return false;
    return !withWitness || this.#isWidelyKnown(copy);
  }

  #isWidelyKnown(copy: AgedDisk): boolean {
    const { plan, replica, replicas, time } = this.#options;
    if (plan.duplication > 0 || plan.quorums?.phase1 === 1) return false;
    const others = replicas.filter((other) => other !== replica && !other.isDamaged);
    for (const other of others) {
      if (this.#keeps(other, copy)) continue;
      this.#heardAtMs = undefined;
      return false;
    }
    this.#heardAtMs ??= time.nowMs();
    const slowMs = plan.slowness > 0 ? plan.slowMs : 0;
    return time.nowMs() - this.#heardAtMs > 1 + plan.networkMs + slowMs;
  }

  /**
   * Whether this replica has learnt of the later write in its current life, and has stored that.
   */
  #keeps(other: SimulatedReplica, copy: AgedDisk): boolean {
    const { host } = other;
    const log = host?.replica?.log;
    if (host === undefined || log === undefined) return false;
    const known = this.#knowing.get(other);
    if (known?.host === host) return log.durableSequence >= known.sequence + WRITES_TO_KEEP;
    const { directory, id } = this.#options.replica;
    if (log.knownOf(id, directory.incarnation) > copy.sequence) {
      this.#knowing.set(other, { host, sequence: log.durableSequence });
    }
    return false;
  }
}
