/**
 * Finds surviving directories with different timelines (repair/forks.ts). A recovery would apply
 * the log of one to the state of the other, and so produce a state that never existed.
 */
import { isAtLeast } from '../paxos/ballot.ts';
import { type EpochProposal, isSameCommand, type Slot } from '../paxos/command.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { compareLineages, type Lineage, lineageAfter } from '../storage/state/lineage.ts';
import type { ReadSurvivor } from './survivors.ts';

/** Throws a `StorageError` that names each pair of directories which contradict each other. */
export function refuseForks(survivors: readonly ReadSurvivor[]): void {
  const lineages = new Map(survivors.map((one) => [one, lineageOf(one)]));
  const forks = survivors.flatMap((one, at) =>
    survivors.slice(at + 1).flatMap((other) => {
      const comparison = compareLineages(lineages.get(one), lineages.get(other));
      const slot =
        comparison.type === 'forked'
          ? comparison.slot
          : (contradictedSlot(one, other) ?? contradictedSlot(other, one));
      if (slot === undefined) return [];
      return `${one.directory.root} and ${other.directory.root} differ at slot ${slot}`;
    }),
  );
  if (forks.length === 0) return;
  throw new StorageError(
    `the directories hold different timelines: ${forks.join('; ')}. Each timeline may have ` +
      'acknowledged writes that the other lacks. Name the directories of one timeline only. ' +
      'To compare them, save each with --backup FILE, and read it with "synod export --from FILE".',
  );
}

/** The lineage of the state, continued with the chosen commands of the log. */
function lineageOf(survivor: ReadSurvivor): Lineage | undefined {
  let lineage = survivor.directory.summary?.lineage;
  while (lineage !== undefined) {
    const next = chosenIn(survivor, lineage.slot + 1);
    if (next === undefined) break;
    lineage = lineageAfter(lineage, next.slot, next.command);
  }
  return lineage;
}

/**
 * Compares the logs, which needs no state and works at every cluster level. Timelines never meet
 * again, so it starts at the last slot that both know to be chosen. By P2 (PMS 2.2), even a mere
 * vote has the chosen command, unless its ballot is lower.
 */
function contradictedSlot(one: ReadSurvivor, other: ReadSurvivor): Slot | undefined {
  const common = Math.min(one.holdsChosenUpTo, other.knowsChosenUpTo);
  for (let slot = common; slot <= one.holdsChosenUpTo; slot += 1) {
    const [chosen, vote] = [chosenIn(one, slot), voteIn(other, slot)];
    if (vote === undefined && slot > common) break;
    if (chosen === undefined || vote === undefined) continue;
    const mustAgree =
      chosenIn(other, slot) !== undefined ||
      (vote.epoch === chosen.epoch && isAtLeast(vote.ballot, chosen.ballot));
    if (mustAgree && !isSameCommand(chosen.command, vote.command)) return slot;
  }
  return undefined;
}

function chosenIn(survivor: ReadSurvivor, slot: Slot): EpochProposal | undefined {
  const isChosen = slot > survivor.holdsChosenAbove && slot <= survivor.holdsChosenUpTo;
  return isChosen ? voteIn(survivor, slot) : undefined;
}

function voteIn({ directory }: ReadSurvivor, slot: Slot): EpochProposal | undefined {
  const log = directory.log?.whole?.log;
  return log === undefined || slot <= log.floor ? undefined : log.get(slot);
}
