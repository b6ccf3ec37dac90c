/** Reads the directories of a killed cluster without changing them. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { levelOf } from '../../../src/paxos/cluster-level.ts';
import type { Command, Slot } from '../../../src/paxos/command.ts';
import { commandOf, planRecovery } from '../../../src/recovery/plan.ts';
import { type Closers, openSurvivor } from '../../../src/recovery/surviving-directory.ts';
import { readSurvivors, type SurvivorsRead } from '../../../src/recovery/survivors.ts';
import { assert } from '../../../src/runtime/assert.ts';

export interface KilledCluster {
  readonly read: SurvivorsRead;
  readonly firstLevel: number;
  /** The slots after the most advanced state that a majority holds. */
  readonly chosen: readonly { readonly slot: Slot; readonly command: Command }[];
  close(): Promise<void>;
}

export async function readKilled(folder: string): Promise<KilledCluster> {
  const scratch = mkdtempSync(join(tmpdir(), 'synod-unapplied-'));
  const closers: Closers = [];
  const directories = [];
  for (const name of ['replica-1', 'replica-2', 'replica-3']) {
    mkdirSync(join(scratch, name));
    directories.push(await openSurvivor(join(folder, name), join(scratch, name), closers));
  }
  const read = await readSurvivors(directories);
  assert(
    read.survivors.every(({ problems }) => problems.length === 0),
    'no directory is damaged',
  );
  const chosen = planRecovery(read, { pastLost: false }).steps.flatMap(({ reason, taken, upTo }) =>
    (reason === 'known' || reason === 'quorum') && taken
      ? [{ slot: upTo, command: commandOf(taken, read.survivors) }]
      : [],
  );
  const close = async (): Promise<void> => {
    for (const closer of closers.toReversed()) await closer();
    rmSync(scratch, { recursive: true });
  };
  return { read, firstLevel: levelOf(directories[0]?.genesis ?? {}), chosen, close };
}
