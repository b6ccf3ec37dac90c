/**
 * Damages each of three replicas in another place. The first loses its log, and so its votes.
 * The second loses its state, including what is already trimmed from its log. The third loses its
 * witness. Everything that was chosen is still intact somewhere, so the cluster must recover by
 * itself.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Slot } from '../../../../src/paxos/command.ts';
import { type Closers, openSurvivor } from '../../../../src/recovery/surviving-directory.ts';
import type { DamageOptions } from '../../../../src/dev/damage/damage.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { damageFilesOfStopped } from './damaged-files.ts';
import { whileAllStopped } from './disk-episode.ts';
import { becomeVoters, stakingVotes } from './votes.ts';
import { drawPeriodMs } from './recovery.ts';

export const THREE_DAMAGED: Fault = {
  name: 'three-damaged',
  id: 'N19',
  title: 'Three replicas are damaged, each in another place',
  episode: stakingVotes(damageEach),
};

export interface StoredSlots {
  /** The state is durable up to this slot. */
  readonly appliedUpTo: Slot;
  /** The log knows that all slots up to this one are chosen. */
  readonly chosenUpTo: Slot;
  /** The log is trimmed up to this slot. */
  readonly trimmedUpTo: Slot;
}

/** What each replica has on its disk before it is damaged. */
export interface StoredByEach {
  readonly withoutLog: StoredSlots;
  readonly withoutState: StoredSlots;
  readonly withoutWitness: StoredSlots;
}

/**
 * Whether everything that the second replica will lose is also stored by another one. The replica
 * without its log cannot apply any more slots. The replica without its witness still applies the
 * slots that its log knows to be chosen.
 */
export function isStoredTwice({ withoutLog, withoutState, withoutWitness }: StoredByEach): boolean {
  const { appliedUpTo, chosenUpTo } = withoutWitness;
  return Math.max(withoutLog.appliedUpTo, appliedUpTo, chosenUpTo) >= withoutState.trimmedUpTo;
}

type Damaging = Omit<DamageOptions, 'random'>;

async function damageEach(context: FaultContext): Promise<void> {
  // Let the cluster work for a while first, because all three replicas will be stopped.
  await context.lasts(drawPeriodMs(context.random));
  const [one, two, three] = context.random.shuffle(context.cluster.members());
  if (one === undefined || two === undefined || three === undefined) return;
  const places: readonly (readonly [TortureReplica, Damaging])[] = [
    [one, { what: 'flip', database: 'log', files: ['journal', 'table'] }],
    [two, { what: 'flip', database: 'state' }],
    [three, { what: 'zero', files: ['witness'] }],
  ];
  const affected = [one, two, three];
  await whileAllStopped(affected, async () => {
    const stored = await Promise.all(affected.map(({ plan }) => readStoredSlots(plan.directory)));
    const [withoutLog, withoutState, withoutWitness] = stored;
    if (withoutLog === undefined || withoutState === undefined || withoutWitness === undefined) {
      return;
    }
    // Skip the damage if the slots that would be lost are not stored twice.
    const mayDamage = isStoredTwice({ withoutLog, withoutState, withoutWitness });
    if (!mayDamage || affected.some((replica) => replica.isRunning())) return;
    for (const [replica, damaging] of places) damageFilesOfStopped(context, replica, damaging);
  });
  await becomeVoters(context, affected);
}

/**
 * Reads what a stopped replica has on its disk, from a copy of its data directory. `undefined` if
 * the directory is damaged, or if another process has started to use it meanwhile.
 */
export async function readStoredSlots(directory: string): Promise<StoredSlots | undefined> {
  const scratch = mkdtempSync(join(tmpdir(), 'synod-slots-'));
  const [copy, place] = [join(scratch, 'copy'), join(scratch, 'place')];
  const closers: Closers = [];
  try {
    cpSync(directory, copy, { recursive: true });
    mkdirSync(place);
    const { log, state } = await openSurvivor(copy, place, closers);
    const { recovered } = log?.whole ?? {};
    if (recovered === undefined || state === undefined) return undefined;
    const { base, chosenUpTo, floor } = recovered;
    const { appliedUpTo } = state.meta;
    return { appliedUpTo, chosenUpTo, trimmedUpTo: Math.max(base, floor) };
  } catch {
    return undefined;
  } finally {
    for (let close = closers.pop(); close !== undefined; close = closers.pop()) await close();
    rmSync(scratch, { recursive: true, force: true });
  }
}
