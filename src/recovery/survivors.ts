/**
 * Reads all surviving directories together. They must belong to distinct replicas of one cluster.
 */
import type { Epoch, Membership } from '../paxos/membership.ts';
import { type Ballot, ZERO_BALLOT } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { type SalvagedState, salvageState } from './salvaged-state.ts';
import type { Evidence, Survivor } from './evidence.ts';
import type { SurvivingDirectory } from './surviving-directory.ts';
import { readSurvivingVotes } from './surviving-log.ts';
import type { WholeState } from './surviving-state.ts';
import { judge } from './verdicts.ts';

/** Maximum unapplied votes to read from a log: ten times what a log keeps by default. */
const MAX_VOTES = 1_000_000;

/** A surviving replica, with its data directory and the findings from its log. */
export interface ReadSurvivor extends Survivor {
  readonly directory: SurvivingDirectory;
  /** The latest epoch and promised ballot in this replica's log, for the recovery report. */
  readonly epoch: Epoch;
  readonly promised: Ballot;
  /** Problems with this replica's directory and log, including those that its peers' data shows. */
  readonly problems: readonly string[];
}

interface Salvage {
  readonly state: SalvagedState;
  readonly directory: SurvivingDirectory;
}

export interface SurvivorsRead {
  /** The most advanced usable state. If there is none, recovery starts at the logs' first slot. */
  readonly best: WholeState | undefined;
  /** Descriptions of the damaged records omitted from `best`; `undefined` if it is intact. */
  readonly leftOut: readonly string[] | undefined;
  /** If `best` is damaged: what is left of it, and where it is from. */
  readonly salvage?: Salvage;
  readonly evidence: Evidence;
  readonly survivors: readonly ReadSurvivor[];
}

/** Throws a `StorageError` if the directories do not belong together. */
export function refuseMixedDirectories(directories: readonly SurvivingDirectory[]): void {
  const [first, ...others] = directories;
  for (const { identity, root } of others) {
    if (identity.clusterId === first?.identity.clusterId) continue;
    throw new StorageError(
      `${first?.root} belongs to cluster ${first?.identity.clusterId}, but ${root} to cluster ` +
        `${identity.clusterId}. Name directories of one cluster only.`,
    );
  }
  const seen = new Map<string, string>();
  for (const { identity, root } of directories) {
    const replica = `replica ${identity.replicaId}, incarnation ${identity.incarnation}`;
    const before = seen.get(replica);
    if (before !== undefined) {
      throw new StorageError(`${before} and ${root} both belong to ${replica}. Name only one.`);
    }
    seen.set(replica, root);
  }
}

export async function readSurvivors(
  directories: readonly SurvivingDirectory[],
): Promise<SurvivorsRead> {
  const read = await readAbove(directories, bestOf(directories));
  const salvage = await restOf(directories, read);
  if (salvage === undefined) return read;
  return { ...(await readAbove(directories, salvage.state, salvage.state.leftOut)), salvage };
}

async function readAbove(
  directories: readonly SurvivingDirectory[],
  best: WholeState | undefined,
  leftOut?: readonly string[],
): Promise<SurvivorsRead> {
  const appliedUpTo = best?.meta.appliedUpTo ?? 0;
  const survivors: ReadSurvivor[] = [];
  for (const directory of directories) {
    survivors.push(await readVotesOf(directory, appliedUpTo, directories));
  }
  const memberships = membershipsOf(directories);
  const founding = memberships.size === 0 ? 1 : Math.min(...memberships.keys());
  const isBegun = best !== undefined && appliedUpTo > 0;
  const epoch = isBegun ? (best.meta.membership?.epoch ?? 1) : founding;
  return { best, leftOut, survivors, evidence: { appliedUpTo, epoch, memberships, survivors } };
}

/** Salvages the most advanced damaged state, if slots it applied would otherwise be lost. */
async function restOf(
  directories: readonly SurvivingDirectory[],
  { evidence }: SurvivorsRead,
): Promise<Salvage | undefined> {
  const [furthest] = directories
    .flatMap((directory) => directory.damaged.map((state) => ({ directory, ...state })))
    .toSorted((a, b) => b.meta.appliedUpTo - a.meta.appliedUpTo);
  if (furthest === undefined) return undefined;
  for (const { from, verdict } of judge(evidence)) {
    if (from > furthest.meta.appliedUpTo) return undefined;
    if (verdict === 'lost')
      return { state: await salvageState(furthest), directory: furthest.directory };
  }
  return undefined;
}

/** Picks the most advanced intact state. Ties go to the directory with fewer problems. */
function bestOf(directories: readonly SurvivingDirectory[]): WholeState | undefined {
  return directories
    .toSorted((a, b) => a.problems.length - b.problems.length)
    .flatMap(({ state }) => state ?? [])
    .toSorted((a, b) => b.meta.appliedUpTo - a.meta.appliedUpTo)[0];
}

/** Collects the memberships that took effect: the initial one, and those in the applied states. */
function membershipsOf(directories: readonly SurvivingDirectory[]): ReadonlyMap<Epoch, Membership> {
  const found = directories.flatMap(({ genesis, summary }) => [genesis, summary?.membership]);
  return new Map(found.flatMap((one) => (one === undefined ? [] : [[one.epoch, one] as const])));
}

async function readVotesOf(
  directory: SurvivingDirectory,
  above: Slot,
  all: readonly SurvivingDirectory[],
): Promise<ReadSurvivor> {
  const { identity, isSuspect, log, summary } = directory;
  const { replicaId: id, incarnation } = identity;
  const problems = [...directory.problems, ...shortfalls(directory, all)];
  const nothing = { id, incarnation, directory, votes: [], epoch: 0, promised: ZERO_BALLOT };
  const appliedUpTo = summary?.appliedUpTo ?? 0;
  if (log === undefined) {
    const knows = { holdsChosenAbove: 0, holdsChosenUpTo: 0, knowsChosenUpTo: appliedUpTo };
    return { ...nothing, ...knows, mayHaveForgotten: true, problems };
  }
  const found = await readSurvivingVotes(log, { above, maxVotes: MAX_VOTES });
  if (found.problem !== undefined) problems.push(`its log: ${found.problem}`);
  // The log is written before the state, so a state ahead of the log means lost log entries.
  if (appliedUpTo > Math.max(found.highestSlot, summary?.base ?? 0)) {
    problems.push(
      `its log ends at slot ${found.highestSlot}, but its state has reached slot ${appliedUpTo}`,
    );
  }
  const recovered = log.whole?.recovered;
  const { chosenUpTo, epoch, promised } = recovered ?? found;
  const isBehind = recovered !== undefined && recovered.sequence < recovered.witnessed;
  const isShort = problems.length > directory.problems.length;
  return {
    ...nothing,
    votes: found.votes,
    epoch,
    promised,
    mayHaveForgotten: isSuspect || recovered === undefined || isBehind || isShort,
    holdsChosenAbove: directory.installedUpTo,
    holdsChosenUpTo: isSuspect ? 0 : (recovered?.chosenUpTo ?? 0),
    knowsChosenUpTo: Math.max(chosenUpTo, recovered?.floor ?? 0, appliedUpTo),
    problems,
  };
}

/** Detects lost votes: reports each peer that knows of a write beyond the end of this log. */
function shortfalls(
  { identity, log }: SurvivingDirectory,
  all: readonly SurvivingDirectory[],
): readonly string[] {
  const sequence = log?.whole?.recovered.sequence;
  if (sequence === undefined) return [];
  return all.flatMap((other) => {
    const known = other.log?.whole?.log.knownOf(identity.replicaId, identity.incarnation) ?? 0;
    if (known <= sequence) return [];
    const knows = `but replica ${other.identity.replicaId} knows of write ${known}`;
    return [`its log ends at write ${sequence}, ${knows}, so it may have forgotten votes`];
  });
}
