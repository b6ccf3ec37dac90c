/**
 * Makes this replica a suspect (paxos/lost-votes/suspect.ts) if its log is shorter than its peers
 * remember. The directory records that durably before anything else happens.
 */
import { because, notice } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { type Incarnation, memberOf } from '../paxos/membership.ts';
import { DiskFullError } from '../storage/database/storage-error.ts';
import type { AcceptorLog, RecoveredLog } from '../storage/log/acceptor-log.ts';
import type { PeerMessage } from '../transport/messages/messages.ts';
import type { KnownWrites } from '../transport/network.ts';
import type { Forks } from './forks.ts';
import type { RepairEvent, SuspicionStore } from './ports.ts';
import type { CoreState } from '../paxos/core-state.ts';
import { hasLostWrites } from './rejoin-rules.ts';

/** Marks the replica as suspect if its log is shorter than the separately stored durable length. */
export function suspectIfLogIsShort(directory: SuspicionStore, recovered: RecoveredLog): void {
  const { sequence, witnessed } = recovered;
  if (!hasLostWrites(sequence, witnessed)) return;
  directory.storeSuspicion(notice('log_behind_witness', { sequence, witnessed }));
}

export interface Sender {
  readonly id: ReplicaId;
  /** The id of the sender's data directory; `undefined` if the sender is not a member. */
  readonly incarnation: Incarnation | undefined;
}

export interface LostWriteDetectorOptions {
  readonly self: ReplicaId;
  readonly log: AcceptorLog;
  readonly directory: SuspicionStore & { readonly incarnation: Incarnation };
  readonly core: () => CoreState;
  /** Stops the core from voting. */
  readonly suspect: () => void;
  readonly forks: Pick<Forks, 'reportFor'>;
  readonly observe: (event: RepairEvent) => void;
}

export class LostWriteDetector {
  readonly #options: LostWriteDetectorOptions;

  constructor(options: LostWriteDetectorOptions) {
    this.#options = options;
    this.#report();
  }

  /** The known lengths of our log and the peer's, sent with every message to detect lost writes. */
  knownWritesFor(peer: ReplicaId): KnownWrites {
    const { forks, log } = this.#options;
    const incarnation = this.#incarnationOf(peer);
    const witnessed = incarnation === undefined ? 0 : log.knownOf(peer, incarnation);
    return { sequence: log.durableSequence, witnessed, history: forks.reportFor(peer) };
  }

  /** Identifies a sender. Call it on arrival: the membership may change before the handler runs. */
  senderOf(id: ReplicaId): Sender {
    return { id, incarnation: this.#incarnationOf(id) };
  }

  /** Checks a message for signs of lost writes. Call it first: it may make this replica suspect. */
  hear({ id, incarnation }: Sender, knownWrites: KnownWrites, message: PeerMessage): void {
    const { log, self } = this.#options;
    if (incarnation !== undefined)
      log.noteKnown({ id, incarnation, sequence: knownWrites.sequence });
    this.#compare(id, knownWrites.witnessed);
    if (message.type !== 'status') return;
    for (const known of message.known) {
      // Ignore log lengths that refer to a data directory other than the member's current one.
      if (known.incarnation !== this.#incarnationOf(known.id)) continue;
      if (known.id === self) this.#compare(id, known.sequence);
      else log.noteKnown(known);
    }
  }

  #incarnationOf(id: ReplicaId): Incarnation | undefined {
    const { core, directory, self } = this.#options;
    if (id === self) return directory.incarnation;
    return memberOf(core().membership, id)?.incarnation;
  }

  /**
   * Marks the replica as suspect after a failed log write, which may or may not have reached the
   * disk (see storage/database/database.ts). A disk-full error is exempt, because that write
   * certainly did not.
   */
  writeFailed(error: Error): void {
    if (error instanceof DiskFullError) return;
    try {
      this.#options.directory.storeSuspicion(notice('log_write_failed', { detail: error.message }));
    } catch {
      // Safe to ignore: peers and the `witness` file track the log's length to detect any loss.
    }
  }

  #compare(from: ReplicaId, witnessed: number): void {
    const { directory, log, suspect } = this.#options;
    const { durableSequence } = log;
    if (!hasLostWrites(durableSequence, witnessed) || directory.suspicion !== undefined) return;
    directory.storeSuspicion(
      notice('log_behind_peer', { sequence: durableSequence, replica: from, witnessed }),
    );
    suspect();
    this.#report();
  }

  #report(): void {
    const { directory, observe } = this.#options;
    const { suspicion } = directory;
    if (suspicion !== undefined) observe({ type: 'suspect', ...because(suspicion) });
  }
}
