/**
 * Checks what each flush of an engine leaves on the disk. Its manifest has the sum of the items of its
 * slot (I12), and names only files that are there (I13). Once its maintenance is done, it has no other
 * files, and their size depends on the items and the history, not on how much was ever written (I25).
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { MemoryDatabase } from '../../memory-storage/memory-database.ts';
import { checkpointName } from '../../../../src/storage/engine/checkpoint.ts';
import type { Manifest } from '../../../../src/storage/engine/manifest.ts';
import { segmentName } from '../../../../src/storage/engine/segments.ts';
import type { State } from '../../../../src/storage/state/state.ts';
import { engineIn, manifestIn } from '../disk/stored-state.ts';
import type { Plan } from '../plan/plan.ts';
import type { Probes } from '../probes/probes.ts';
import { check } from './invariant.ts';
import { type RecordSum, RecordSums } from './model/record-sums.ts';

/** More than the header and the links of any record in a simulated world. */
const HEADER_BYTES = 48;

export class EngineFiles {
  readonly sums = new RecordSums();
  historyCutAt = 0;
  readonly #reclaimers = new WeakSet<object>();
  readonly #limits: Plan['engine'];
  readonly #probes: Probes;
  /** Replicas whose flush in progress has nothing but moved records. */
  readonly #cleaning = new Set<ReplicaId>();

  constructor(limits: Plan['engine'], probes: Probes) {
    this.#limits = limits;
    this.#probes = probes;
  }

  /** Call when a state was opened. Nothing is checked once `isDamaged` says so. */
  watch(id: ReplicaId, store: State, database: MemoryDatabase, isDamaged: () => boolean): void {
    let before = manifestIn(database);
    if (this.#cleaning.delete(id)) this.#probes.reached('crashMidCleaning');
    if (before?.checkpoint.bytes) this.#probes.reached('checkpointLoaded');
    this.#watchCuts(store);
    let isInSlot = false;
    const applySteps = store.applySteps.bind(store);
    store.applySteps = function* (change) {
      isInSlot = true;
      yield* applySteps(change);
      isInSlot = false;
    };
    const flush = store.flush.bind(store);
    store.flush = (done) => {
      const mayWriteAhead = isInSlot && store.appliedUpTo === store.durablyApplied;
      const isOnlyMoved = store.pendingBytes > 0 && store.revision === before?.meta.revision;
      if (isOnlyMoved) this.#cleaning.add(id);
      flush((error) => {
        this.#cleaning.delete(id);
        this.#watchCuts(store);
        const manifest = error === undefined && !isDamaged() ? engineIn(database) : undefined;
        if (manifest !== undefined)
          this.#check(`replica ${id}`, store, manifest, database.files.sizes, mayWriteAhead);
        if (manifest !== undefined && isOnlyMoved) this.#probes.reached('recordMoved');
        before = manifestIn(database);
        done(error);
      });
    };
  }

  /** The replica's events would not do: they report one cut a minute. */
  #watchCuts({ reclaimer }: State): void {
    if (reclaimer === undefined || this.#reclaimers.has(reclaimer)) return;
    this.#reclaimers.add(reclaimer);
    const tick = reclaimer.tick.bind(reclaimer);
    reclaimer.tick = (nowMs, shortage) => {
      const cut = tick(nowMs, shortage);
      this.historyCutAt = Math.max(this.historyCutAt, cut?.oldestRevision ?? 0);
      return cut;
    };
  }

  #check(
    where: string,
    store: State,
    manifest: Manifest,
    files: ReadonlyMap<string, number>,
    mayWriteAhead: boolean,
  ): void {
    const { checkpoint, meta, segments } = manifest;
    const sum = this.sums.after(meta.appliedUpTo);
    const text = `slot ${meta.appliedUpTo} at ${where}`;
    check(sum?.digests === meta.contentSum, "I12: the engine's sum is that of its items", text);
    const named = new Map(segments.map((segment) => [segmentName(segment), segment.length]));
    if (checkpoint.bytes > 0) named.set(checkpointName(checkpoint), checkpoint.bytes);
    const last = segments.at(-1);
    const growing = mayWriteAhead && last !== undefined ? segmentName(last) : undefined;
    for (const [name, bytes] of named) {
      check(
        name === growing ? (files.get(name) ?? 0) >= bytes : files.get(name) === bytes,
        "I13: the engine's files are as its manifest says",
        `${name}, ${text}`,
      );
    }
    if (sum === undefined || store.hasPendingWork || store.appliedUpTo > meta.appliedUpTo) return;
    const left = [...files.keys()].filter((name) => !named.has(name));
    check(left.length === 0, 'I25: the engine removes its old files', `${left.join()}, ${text}`);
    const bytes = segments.reduce((total, { length }) => total + length, 0);
    const most = this.#maxBytes(manifest, sum, store.memoryBytes);
    check(bytes <= most, "I25: the engine's disk is bounded", `${bytes} of ${most} bytes, ${text}`);
  }

  /**
   * A segment is at least half alive, or is needed for a change of the history or for what that
   * replaced, or takes new records, or would be replayed at a start.
   */
  #maxBytes({ meta, segments, source }: Manifest, sum: RecordSum, indexBytes: number): number {
    const { checkpointBytes, segmentBytes } = this.#limits;
    const changes = this.sums.writesBetween(meta.oldestRevision, meta.revision);
    const segment = segmentBytes + sum.longestBytes + HEADER_BYTES;
    const alive = sum.bytes + sum.items * HEADER_BYTES;
    // A snapshot is written with the real limits, so here it is one segment, however long.
    const [first] = segments;
    const isImportKept =
      source !== undefined &&
      first?.offset === 0 &&
      Math.max(first.lastRevision, first.lastSuperseded) > meta.oldestRevision;
    const forHistory = (2 * changes + 2) * segment + (isImportKept ? first.length : 0);
    return 2 * alive + forHistory + Math.max(checkpointBytes, indexBytes);
  }
}
