/**
 * A lineage identifies the timeline of a replica: a hash that chains all its chosen commands. It is
 * stored in the state's meta record, so it survives restarts and trimming, and is in snapshots.
 *
 * Two replicas are rarely at the same slot, and neither can keep a hash for every slot. But a
 * leader proposes one command per slot, so timelines can only part where a *run* begins: a stretch
 * of commands of one type and ballot. A lineage therefore keeps the hash at the start of each run.
 * A leader's `NOOP` and its batches are separate runs, because a replica that was reset to an old
 * copy can reuse a ballot and repeat the `NOOP` exactly. Its batches have new command ids.
 */
import { ballotOfBatch } from '../../kv/batch-codec.ts';
import { formatBallot, ZERO_BALLOT } from '../../paxos/ballot.ts';
import type { Command, Slot } from '../../paxos/command.ts';
import { contentOf } from '../log/log-records.ts';
import { xxh64 } from '../xxh64.ts';

/** The chained hash of the commands up to a slot. It has 52 bits, to fit into a JSON number. */
export interface ChainedHash {
  readonly slot: Slot;
  readonly hash: number;
}

export interface Lineage extends ChainedHash {
  /** The first slots of the latest runs, oldest first and with none left out in between. */
  readonly runs: readonly ChainedHash[];
}

export interface StoredLineage extends Lineage {
  /** The type and ballot of the last run. */
  readonly origin: string;
}

/** How many runs a lineage keeps. An election begins two, unless no write follows. */
export const MAX_RUNS = 64;

export type Comparison =
  | { readonly type: 'same' | 'unknown' }
  /** The timelines differ at this slot, and perhaps earlier. */
  | { readonly type: 'forked'; readonly slot: Slot };

const SAME: Comparison = { type: 'same' };
const UNKNOWN: Comparison = { type: 'unknown' };

/** Stands for the old slots that have no hash, so that a hash of any of them is a contradiction. */
const UNHASHED: ChainedHash = { slot: 1, hash: 0 };

const WORDS = new Int32Array(2);
const LINK = Buffer.alloc(25);

/** Adds the next chosen slot to a lineage, or begins one with it. */
export function lineageAfter(
  before: StoredLineage | undefined,
  slot: Slot,
  command: Command,
): StoredLineage {
  const { bytes, kind } = contentOf(command);
  LINK.writeDoubleBE(before?.hash ?? 0, 0);
  LINK.writeDoubleBE(hashOf(bytes), 8);
  LINK.writeDoubleBE(command.timeMs, 16);
  LINK.writeUInt8(kind, 24);
  const hash = hashOf(LINK);
  const origin = originOf(command);
  if (before?.origin === origin) return { slot, hash, runs: before.runs, origin };
  const runs = [...(before?.runs ?? []), { slot, hash }].slice(-MAX_RUNS);
  return { slot, hash, runs, origin };
}

function hashOf(bytes: Uint8Array): number {
  xxh64(bytes, 0, bytes.length, WORDS);
  return ((WORDS[1] ?? 0) >>> 12) * 2 ** 32 + ((WORDS[0] ?? 0) >>> 0);
}

function originOf(command: Command): string {
  if (command.type === 'stop') return `stop ${command.membership.epoch}`;
  const ballot = command.type === 'noop' ? command.ballot : ballotOfBatch(command.bytes);
  return `${command.type} ${formatBallot(ballot ?? ZERO_BALLOT)}`;
}

/** The part of a lineage that a peer needs for a comparison, if it has chosen at least `upTo`. */
export function lineageFor({ hash, runs, slot }: Lineage, upTo: Slot): Lineage {
  const first = runs.findLastIndex((run) => run.slot <= upTo);
  return { slot, hash, runs: first < 0 ? sinceFirstSlot(runs) : runs.slice(first) };
}

/** Extends the runs of a whole lineage back to slot 1, unless it may have forgotten some. */
function sinceFirstSlot(runs: Lineage['runs']): Lineage['runs'] {
  const beginsLater = runs.length < MAX_RUNS && (runs[0]?.slot ?? 0) > UNHASHED.slot;
  return beginsLater ? [UNHASHED, ...runs] : runs;
}

/** Only a stored lineage is known to be whole. One from a message may be cut. */
function runWith(lineage: Lineage, slot: Slot): ChainedHash | undefined {
  const { runs } = lineage;
  const run = runs.findLast((one) => one.slot <= slot);
  if (run !== undefined || !('origin' in lineage)) return run;
  return sinceFirstSlot(runs).findLast((one) => one.slot <= slot);
}

/** Whether `lineageFor` has left out the run of this slot, which the whole lineage may still have. */
export function isCutAbove({ runs }: Lineage, slot: Slot): boolean {
  return runs.length < MAX_RUNS && (runs[0]?.slot ?? 0) > slot;
}

/** The hash of the run that has this slot. Timelines that agree on it agree up to the slot. */
export function runAt(runs: Lineage['runs'] | undefined, slot: Slot): number | undefined {
  return runs?.findLast((run) => run.slot <= slot)?.hash;
}

/** Whether two results of `runAt` for one slot prove that their timelines differ. */
export function areOtherRuns(one: number | undefined, other: number | undefined): boolean {
  return one !== undefined && other !== undefined && one !== other;
}

/** Compares two timelines at the lower of their slots. Unknown if one does not reach back there. */
export function compareLineages(a: Lineage | undefined, b: Lineage | undefined): Comparison {
  if (a === undefined || b === undefined) return UNKNOWN;
  const slot = Math.min(a.slot, b.slot);
  const one = runWith(a, slot);
  const other = runWith(b, slot);
  if (one === undefined || other === undefined) return UNKNOWN;
  if (one.hash !== other.hash) return { type: 'forked', slot: Math.max(one.slot, other.slot) };
  return a.slot === b.slot && a.hash !== b.hash ? { type: 'forked', slot } : SAME;
}
