/**
 * Lists log entries for inspection: each slot's command, and whether it is accepted, chosen or
 * applied.
 */
import type { Ballot, ReplicaId } from '../../paxos/ballot.ts';
import type { Command, EpochProposal, Slot } from '../../paxos/command.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import type { Replica } from '../replica.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { SlotResults } from './command-results.ts';

export interface LogEntry {
  readonly slot: Slot;
  readonly epoch: Epoch;
  readonly ballot: Ballot;
  readonly state: 'accepted' | 'chosen' | 'applied';
  readonly command: Command;
  /** The replicas that are known to have accepted this entry. */
  readonly acceptedBy: readonly ReplicaId[];
  /** What became of its commands, if this replica has applied them and still remembers. */
  readonly results?: SlotResults | undefined;
}

export type LogResult =
  /** Consecutive log entries in the requested range. The size limit or a gap may cut them short. */
  | { readonly type: 'entries'; readonly entries: readonly LogEntry[] }
  | { readonly type: 'compacted'; readonly oldestSlot: Slot }
  | { readonly type: 'failed'; readonly error: Error };

export interface LogRange {
  readonly from: Slot;
  /** The last slot of the range, inclusive. */
  readonly to: Slot;
  readonly maxBytes: number;
}

/** Maximum log entries in one response. */
const LOG_SLOTS = 1_000;

export function logEntries(
  replica: Replica,
  range: LogRange,
  done: (result: LogResult) => void,
): void {
  const { core, log } = replica;
  const { floor } = core.acceptor;
  if (range.from <= floor) {
    done({ type: 'compacted', oldestSlot: floor + 1 });
    return;
  }
  const applied = replica.settledUpTo();
  const to = Math.min(range.to, range.from + LOG_SLOTS - 1);
  const fromDisk = Math.min(to, applied) - range.from + 1;
  if (fromDisk <= 0) {
    done({ type: 'entries', entries: fromMemory(replica, range.from, to) });
    return;
  }
  const { from, maxBytes } = range;
  log.read({ from, maxSlots: fromDisk, maxBytes }, (error, proposals) => {
    if (error !== undefined) {
      done({ type: 'failed', error });
      return;
    }
    const entries = proposals.map((proposal) => entryOf(replica, proposal));
    const isWhole = proposals.length === fromDisk;
    const above = isWhole ? fromMemory(replica, from + fromDisk, to) : [];
    done({ type: 'entries', entries: [...entries, ...above] });
  });
}

function fromMemory(replica: Replica, from: Slot, to: Slot): LogEntry[] {
  const entries: LogEntry[] = [];
  for (let slot = from; slot <= to; slot += 1) {
    const accepted = replica.core.acceptor.accepted.get(slot);
    if (accepted === undefined) break;
    entries.push(entryOf(replica, { slot, ...accepted }));
  }
  return entries;
}

function entryOf(replica: Replica, { epoch, slot, ballot, command }: EpochProposal): LogEntry {
  const { core } = replica;
  const { appliedUpTo, chosenUpTo } = core.learner;
  const state = slot <= appliedUpTo ? 'applied' : slot <= chosenUpTo ? 'chosen' : 'accepted';
  const results = replica.results.of(slot);
  return { slot, epoch, ballot, state, command, acceptedBy: acceptedBy(core, slot), results };
}

/** The leader knows the votes for recent slots. Any other replica knows only its own. */
function acceptedBy(core: CoreState, slot: Slot): readonly ReplicaId[] {
  const votes = core.role.name === 'leader' ? core.role.recentVotes.get(slot) : undefined;
  return votes === undefined ? [core.self] : [...votes].toSorted((a, b) => a - b);
}
