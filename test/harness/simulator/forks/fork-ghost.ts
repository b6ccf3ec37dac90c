/**
 * The observer of a world that forks. The usual invariants speak of one chosen log, and the world
 * has broken that on purpose, so this observer checks I31 instead.
 */
import type { Host } from '../../../../src/host/host.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { OpenedStorage } from '../../../../src/storage/opened-storage.ts';
import type { ReplicaEvent, StepWatcher } from '../../../../src/replica/ports.ts';
import { asBuffer } from '../../../../src/storage/database/bytes.ts';
import type { State } from '../../../../src/storage/state/state.ts';
import { BlindGhost } from '../ghost/blind-ghost.ts';
import { check } from '../ghost/invariant.ts';
import { bothOf } from '../ghost/step-checks.ts';
import { StepProbes } from '../probes/core-probes.ts';
import type { Probes } from '../probes/probes.ts';

/** Only the first history writes one of these keys, and only the second writes the other. */
export const FIRST = 'first';
export const SECOND = 'second';

const ignore = (): void => undefined;

export class ForkGhost extends BlindGhost {
  /** The replicas that may give way now, because a majority against them is running. */
  mayLose: readonly ReplicaId[] = [];
  readonly losers = new Set<ReplicaId>();
  readonly #probes: Probes;
  readonly #hostOf: (id: ReplicaId) => Host | undefined;
  readonly #promisedRounds = new Map<ReplicaId, number>();
  /** The hosts that have held the first history, and so may have watches on it. */
  readonly #hostsOfFirst = new Set<Host | undefined>();

  constructor(probes: Probes, hostOf: (id: ReplicaId) => Host | undefined) {
    super();
    this.#probes = probes;
    this.#hostOf = hostOf;
  }

  override startsOver(id: ReplicaId): void {
    this.#promisedRounds.delete(id);
  }

  override event(id: ReplicaId, event: ReplicaEvent): void {
    const text = `replica ${id}: ${JSON.stringify(event)}`;
    this.note(text);
    if (event.type === 'snapshot' && event.fact === 'installed')
      this.#probes.reached('snapshotInstalled');
    if (event.type !== 'diverged') return;
    // That cause means that the core has seen a slot of the other history, and counted nobody.
    const hasCounted = !text.includes('log_differs_from_leader');
    check(
      hasCounted && this.mayLose.includes(id),
      'I31: a replica gives way only to a majority',
      text,
    );
    this.losers.add(id);
  }

  override watcherOf(id: ReplicaId): StepWatcher {
    const after: StepWatcher['after'] = (_core, input) => {
      const host = this.#hostOf(id);
      if (input.type === 'applied' && host?.replica) this.#checkState(host, host.replica.store);
    };
    return bothOf({ started: ignore, before: ignore, after }, new StepProbes(this.#probes));
  }

  override watchStorage(id: ReplicaId, _: unknown, { recovered, store }: OpenedStorage): void {
    const { highestRound, proposals } = recovered;
    const isKept = highestRound >= (this.#promisedRounds.get(id) ?? 0);
    check(isKept, 'I31: the loser of a fork keeps its promise', `replica ${id}`);
    this.#promisedRounds.set(id, highestRound);
    const hasOldVote = proposals.some(
      ({ command }) => command.type === 'batch' && asBuffer(command.bytes).includes(FIRST),
    );
    const isMixed = hasOldVote && store.hasKeyInIndex(SECOND);
    check(!isMixed, 'I31: the loser of a fork drops its votes', `replica ${id}`);
  }

  #checkState(host: Host, store: State): void {
    const who = `replica ${host.replicaId}`;
    const [hasFirst, hasSecond] = [store.hasKeyInIndex(FIRST), store.hasKeyInIndex(SECOND)];
    check(!hasFirst || !hasSecond, 'I31: no state has writes of two histories', who);
    if (hasFirst) this.#hostsOfFirst.add(host);
    const hasSwitched = hasSecond && this.#hostsOfFirst.has(host);
    check(!hasSwitched, 'I31: no host, and so no watch, outlives its history', who);
  }
}
