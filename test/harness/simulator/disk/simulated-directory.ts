/**
 * The part of a simulated replica's data directory that says who the replica is, and whether its
 * log may have forgotten votes. The real one keeps this in small files, each durable when the call
 * returns.
 */
import type { Notice } from '../../../../src/notices/notice.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { FIRST_LEVEL, type Level, levelOf } from '../../../../src/paxos/cluster-level.ts';
import type { Incarnation, Membership } from '../../../../src/paxos/membership.ts';
import type { GenesisStore } from '../../../../src/host/bootstrap.ts';
import type {
  DivergenceStore,
  MembershipStore,
  ReadmissionStore,
  SuspicionStore,
} from '../../../../src/repair/ports.ts';
import {
  type GenesisStored,
  judgeGenesis,
} from '../../../../src/storage/directory/genesis-choice.ts';
import type { LogIdentity } from '../../../../src/storage/log/log-records.ts';

export class SimulatedDirectory
  implements GenesisStore, SuspicionStore, ReadmissionStore, MembershipStore
{
  readonly replicaId: ReplicaId;
  readonly diverged: DivergenceStore & { marked: DivergenceStore['marked'] };
  /** The incarnations whose data is kept for an operator. */
  readonly outdated = new Set<Incarnation>();
  readonly #drawIncarnation: () => Incarnation;
  readonly #onSuspicion: (reason: string) => void;
  #incarnation: Incarnation;
  #genesis: Membership | undefined;
  #latest: Membership | undefined;
  #suspicion: Notice | undefined;
  #next: Incarnation | undefined;
  #checkReturning: Membership | undefined;
  #level: Level = FIRST_LEVEL;

  constructor(options: {
    readonly replicaId: ReplicaId;
    readonly drawIncarnation: () => Incarnation;
    readonly onSuspicion: (reason: string) => void;
    readonly setStateAside: DivergenceStore['setAside'];
  }) {
    this.diverged = {
      marked: undefined,
      keptIn: undefined,
      mark: (mark) => {
        this.diverged.marked = mark;
      },
      unmark: () => {
        this.diverged.marked = undefined;
      },
      setAside: options.setStateAside,
    };
    this.replicaId = options.replicaId;
    this.#drawIncarnation = options.drawIncarnation;
    this.#onSuspicion = options.onSuspicion;
    this.#incarnation = this.#drawIncarnation();
  }

  get incarnation(): Incarnation {
    return this.#incarnation;
  }

  get genesis(): Membership | undefined {
    return this.#genesis;
  }

  get latest(): Membership | undefined {
    return this.#latest ?? this.#genesis;
  }

  noteMembership(membership: Membership): void {
    if (membership.epoch <= (this.#latest?.epoch ?? 0)) return;
    this.noteLevel(levelOf(membership));
    this.#latest = membership;
  }

  /** Versions that do not know this level refuse the directory. */
  get level(): Level {
    return this.#level;
  }

  noteLevel(level: Level): void {
    this.#level = Math.max(this.#level, level);
  }

  get suspicion(): Notice | undefined {
    return this.#suspicion;
  }

  storeGenesis(membership: Membership): GenesisStored {
    const result = judgeGenesis(membership, this.#genesis, this);
    if (result.type === 'stored') {
      this.noteLevel(levelOf(result.genesis));
      this.#genesis = result.genesis;
    }
    return result;
  }

  storeSuspicion(reason: Notice): void {
    if (this.#suspicion !== undefined) return;
    this.#suspicion = reason;
    this.#onSuspicion(reason.text);
  }

  nextIncarnation(): Incarnation {
    this.#next ??= this.#drawIncarnation();
    return this.#next;
  }

  markOutdated(): string {
    this.outdated.add(this.#incarnation);
    return 'a folder of its own';
  }

  /** Returns a function that brings back the present identity, which must not be suspect. */
  save(): () => void {
    const { genesis, incarnation, latest, level } = this;
    return () => {
      this.renew();
      this.#incarnation = incarnation;
      this.#genesis = genesis;
      this.#latest = latest;
      this.#level = level;
    };
  }

  storeReadmission(membership: Membership): void {
    this.noteLevel(levelOf(membership));
    this.#checkReturning = membership;
  }

  /** Called at a start. Returns whether it is the first one in a new incarnation. */
  beginRejoined(): boolean {
    if (this.#checkReturning === undefined) return false;
    this.#incarnation = this.nextIncarnation();
    this.#genesis = this.#checkReturning;
    this.#level = levelOf(this.#checkReturning);
    this.#latest = undefined;
    this.#suspicion = undefined;
    this.#next = undefined;
    this.#checkReturning = undefined;
    return true;
  }

  /** The identity of this replica's log and state in this cluster. */
  identityIn({ clusterId, epoch }: Membership): LogIdentity {
    return { clusterId, replicaId: this.replicaId, incarnation: this.#incarnation, epoch };
  }

  /** Returns to the initial state, with a new incarnation. */
  renew(): void {
    this.diverged.unmark();
    this.#incarnation = this.#drawIncarnation();
    this.#level = FIRST_LEVEL;
    this.#genesis = undefined;
    this.#latest = undefined;
    this.#suspicion = undefined;
    this.#next = undefined;
    this.#checkReturning = undefined;
  }
}
