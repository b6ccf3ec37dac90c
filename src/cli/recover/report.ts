/** Formats the recovery report that is printed for the operator. */
import { formatBallot } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Held } from '../../recovery/evidence.ts';
import type { Plan } from '../../recovery/plan.ts';
import type { SurvivingDirectory } from '../../recovery/surviving-directory.ts';
import type { ReadSurvivor, SurvivorsRead } from '../../recovery/survivors.ts';
import type { Reason, SlotVerdict, Verdict } from '../../recovery/verdicts.ts';

const VERDICTS: Readonly<Record<Verdict, string>> = {
  certain: 'certain',
  possiblyChosen: 'possibly chosen',
  lost: 'lost',
};

const REASONS: Readonly<Record<Reason, string>> = {
  known: 'a survivor knows that this command was chosen',
  quorum: 'the survivors that accepted this command are a quorum',
  nothingChosen: 'too few replicas are missing for any command to have been chosen',
  mayBe:
    'a survivor accepted this command; the missing replicas may have chosen it, or another one',
  chosenElsewhere:
    'a command was chosen, but no survivor can tell which; using the surviving vote with the highest ballot',
  contradiction: 'the survivors contradict each other, so the highest ballot is used',
  chosenAndGone: 'a command was chosen, and no survivor has it',
  mayBeGone: 'the missing replicas may have chosen a command, and no survivor has any',
};

/** How many damaged records are listed one by one. */
const MAX_LISTED = 100;

export function survivorLines(survivor: ReadSurvivor, read: SurvivorsRead): readonly string[] {
  const { directory, epoch, id, incarnation, problems, promised, votes } = survivor;
  const { decommission, log, root, copiedBytes } = directory;
  const { floor = 0, sequence = 0 } = log?.whole?.recovered ?? {};
  const intact = `intact up to write ${sequence}, trimmed up to slot ${floor}`;
  const logLine = log === undefined ? 'none' : log.whole === undefined ? 'damaged' : intact;
  const chosen = `knows the chosen slots up to ${survivor.knowsChosenUpTo}`;
  const ballot = `promised ballot ${formatBallot(promised)} in epoch ${epoch}`;
  const above = `has ${votes.length} commands above slot ${read.evidence.appliedUpTo}`;
  const successor =
    decommission === undefined || decommission === 'damaged'
      ? ''
      : ` for cluster ${decommission.clusterId}`;
  return [
    `replica ${id} in ${root}`,
    `  cluster ${directory.identity.clusterId}, incarnation ${incarnation}`,
    `  state: ${describeState(directory, read)}`,
    `  log: ${logLine}; ${chosen}; ${ballot}; ${above}`,
    ...[...new Set(problems)].map((problem) => `  note: ${problem}`),
    ...(survivor.mayHaveForgotten
      ? [
          '  note: it may have forgotten votes, so it counts as missing for slots that it does not have',
        ]
      : []),
    ...(decommission === undefined
      ? []
      : [`  note: it is already fenced${successor}, but can be read`]),
    `  copied and read ${copiedBytes} bytes; nothing in the directory was changed`,
  ];
}

function describeState(directory: SurvivingDirectory, { salvage }: SurvivorsRead): string {
  const { state, summary } = directory;
  if (salvage?.directory === directory) {
    const reached = salvage.state.meta.appliedUpTo;
    return `damaged; it had reached slot ${reached}, and its intact records are used`;
  }
  if (state !== undefined)
    return `intact, applied up to slot ${state.meta.appliedUpTo}, revision ${state.meta.revision}`;
  return summary === undefined
    ? 'missing or unreadable'
    : `damaged; it had reached slot ${summary.appliedUpTo}, and is not used`;
}

/** Joins slots with the same verdict. One with competing commands is always listed on its own. */
export function slotLines(plan: Plan, listsSlots: boolean): readonly string[] {
  const isListed = ({ others }: SlotVerdict): boolean => listsSlots || others.length > 0;
  const runs: SlotVerdict[] = [];
  for (const verdict of plan.verdicts) {
    const before = runs.at(-1);
    if (before && !isListed(before) && !isListed(verdict) && isAlike(before, verdict)) {
      runs[runs.length - 1] = { ...before, upTo: verdict.upTo };
    } else {
      runs.push(verdict);
    }
  }
  return runs.flatMap((run) => (isListed(run) ? describeSlot(run) : [describeRun(run)]));
}

function isAlike(a: SlotVerdict, b: SlotVerdict): boolean {
  const sameTaking = (a.taken === undefined) === (b.taken === undefined);
  return a.reason === b.reason && a.epoch === b.epoch && sameTaking;
}

function describeRun({ epoch, from, reason, taken, upTo, verdict }: SlotVerdict): string {
  const nothing = taken === undefined ? '; nothing is recovered' : '';
  return `${slots(from, upTo)}, epoch ${epoch}: ${VERDICTS[verdict]}: ${REASONS[reason]}${nothing}`;
}

function describeSlot(verdict: SlotVerdict): readonly string[] {
  const taken = verdict.taken === undefined ? [] : [`  recovered: ${describeHeld(verdict.taken)}`];
  const others = verdict.others.map((held) => `  not recovered: ${describeHeld(held)}`);
  return [describeRun(verdict), ...taken, ...others];
}

function describeHeld({ by, vote: { ballot, bytes, type } }: Held): string {
  return `a ${type} of ${bytes} bytes with ballot ${formatBallot(ballot)} from replica ${by.id}`;
}

export function summaryLines(plan: Plan, read: SurvivorsRead): readonly string[] {
  const { best, evidence, leftOut } = read;
  const { highestSlot } = plan;
  const state =
    best === undefined
      ? 'no state can be used, so recovery starts with the first slot of the logs'
      : `the best state is that of replica ${best.identity.replicaId}: slot ${evidence.appliedUpTo}, ` +
        `revision ${best.meta.revision}. ${certaintyOf(leftOut)}`;
  const counts = (['certain', 'possiblyChosen', 'lost'] as const)
    .map((verdict) => `${countSlots(plan, verdict)} ${VERDICTS[verdict]}`)
    .join(', ');
  const above = evidence.appliedUpTo + 1;
  const judged =
    highestSlot < above
      ? 'no survivor has any later slot'
      : `${slots(above, highestSlot)}: ${counts}`;
  const damage = damageLines(leftOut ?? []);
  return [
    '',
    state,
    ...damage,
    judged,
    takenLine(plan),
    ...rightsLines(plan),
    ...missingLines(plan, read),
  ];
}

function certaintyOf(leftOut: SurvivorsRead['leftOut']): string {
  if (leftOut === undefined) return 'Everything up to there is certain';
  const damaged = 'It is damaged, but no intact state or log goes as far.';
  if (leftOut.length === 0) return `${damaged} Records may be missing or outdated`;
  const records =
    leftOut.length === 1 ? '1 damaged record is' : `${leftOut.length} damaged records are`;
  return `${damaged} At least ${records} left out; others may be missing or outdated`;
}

function damageLines(leftOut: readonly string[]): readonly string[] {
  // Several revisions of one key have the same description.
  const distinct = [...new Set(leftOut)];
  const named = distinct.slice(0, MAX_LISTED).map((text) => `  left out: ${printable(text)}`);
  const more = distinct.length - named.length;
  return more > 0 ? [...named, `  and ${more} more`] : named;
}

function rightsLines({ firstLost, oldRights }: Plan): readonly string[] {
  if (firstLost === undefined || oldRights) return [];
  return ['a lost slot may have revoked any token, user or role, so none is recovered'];
}

function takenLine({ firstLost, steps }: Plan): string {
  const [first, last] = [steps[0], steps.at(-1)];
  const recovered =
    first === undefined || last === undefined
      ? 'no slot is recovered from the logs'
      : `recovered from the logs: ${slots(first.from, last.upTo)}`;
  if (firstLost === undefined) return recovered;
  const isLostWithin = last !== undefined && firstLost < last.upTo;
  return isLostWithin
    ? `${recovered}. Slot ${firstLost} is lost, so later commands may have a different effect than when ` +
        'they were acknowledged'
    : `${recovered}. Slot ${firstLost} is lost. --past-lost also recovers the slots after it, but ` +
        'their commands may have a different effect than when they were acknowledged: a condition on a ' +
        'revision may now fail, or hold, where it did not';
}

function missingLines(plan: Plan, { best, leftOut }: SurvivorsRead): readonly string[] {
  const { certainUpTo, commands, highestSlot, mayBeMore } = plan;
  const revision = best?.meta.revision ?? 0;
  const atMost = revision + commands;
  const lost = countSlots(plan, 'lost') > 0 ? ', and so is any in a lost slot' : '';
  const damage = leftOut === undefined ? '' : ', except for that damage';
  return [
    `all writes up to slot ${certainUpTo} are certain${damage}`,
    mayBeMore
      ? `the missing replicas may have chosen commands above slot ${highestSlot} that no survivor ` +
        'has seen; there is no way to find out'
      : `nothing was chosen above slot ${highestSlot}: too few replicas are missing for that`,
    `revisions: ${revision} in the state, at most ${atMost} with the recovered slots. Any ` +
      `acknowledged write with a higher revision is missing${lost}. New revisions start above all of these`,
  ];
}

function countSlots({ verdicts }: Plan, wanted: Verdict): number {
  let count = 0;
  for (const { from, upTo, verdict } of verdicts) if (verdict === wanted) count += upTo - from + 1;
  return count;
}

function slots(from: Slot, upTo: Slot): string {
  return from === upTo ? `slot ${from}` : `slots ${from} to ${upTo}`;
}
