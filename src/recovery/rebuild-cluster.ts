/**
 * Builds the recovered cluster in three steps: copy the best surviving state into the new
 * directory, apply the recovered slots to it and repair it, and decommission every surviving
 * directory. Only then can a replica start in the new directory. After a crash midway, rerun the
 * command with an empty directory: decommissioned directories can still be read.
 */
import { accessSync, constants, rmSync } from 'node:fs';
import { streamDurableFile } from '../runtime/durable-file.ts';
import type { CommandAnswer } from '../kv/answer.ts';
import type { Flaw } from '../kv/soundness/repair-draft.ts';
import { ZERO_BALLOT } from '../paxos/ballot.ts';
import { type Level, levelOf } from '../paxos/cluster-level.ts';
import type { Slot } from '../paxos/command.ts';
import type { Database } from '../storage/database/database.ts';
import { openLevelDatabase } from '../storage/database/level-database.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { makeDurableDirectory } from '../runtime/durable-directory.ts';
import { writeDecommission } from '../storage/directory/decommission.ts';
import {
  makeNewCluster,
  type NewCluster,
  type NewClusterOptions,
} from '../storage/directory/new-cluster.ts';
import { continueWith, fillState, flushState } from '../storage/directory/new-state.ts';
import { repairState } from '../storage/directory/state-repair.ts';
import {
  checkShortRevisions,
  REVISION_GAP,
  skipNumbers,
} from '../storage/directory/unused-numbers.ts';
import type { Engine } from '../storage/engine/engine.ts';
import { backupOf, type CheckedBackup, checkWhileStoring } from './backup-streams.ts';
import { EMPTY_META, type StateIdentity } from '../storage/state/state-meta.ts';
import { doubtfulRights, firstLogged, withdrawRights } from './doubtful-rights.ts';
import { withdrawLostRights } from './lost-rights.ts';
import { commandOf, type Plan } from './plan.ts';
import { clockOf, Replay } from './replay.ts';
import type { SurvivorsRead } from './survivors.ts';
import { ageOf, ageTokens, type StateClock } from './token-ageing.ts';

export interface RebuildOptions extends Omit<NewClusterOptions, 'epoch' | 'nowMs' | 'sourceLevel'> {
  /** Time of the recovery, in ISO 8601. */
  readonly at: string;
}

interface BackupOptions extends Pick<NewClusterOptions, 'ifInterrupted'> {
  readonly file: string;
  readonly scratch: string;
}

/** The refusals that a lost or outdated internal record can cause. */
const REFUSALS: ReadonlySet<CommandAnswer['type']> = new Set([
  'forbidden',
  'leaseGone',
  'quotaExceeded',
  'staleFence',
]);

export async function rebuildCluster(
  read: SurvivorsRead,
  plan: Plan,
  options: RebuildOptions,
): Promise<NewCluster> {
  const { survivors } = read;
  refuseNothing(read, plan);
  const { at, clusterId, dataDir } = options;
  prepare(dataDir);
  const place = {
    ...options,
    epoch: plan.highestEpoch + 1,
    nowMs: Date.parse(at),
    sourceLevel: firstLevelOf(read),
  };
  let repairs: readonly Flaw[] = [];
  const made = await makeNewCluster(place, async (database, identity) => {
    const recovered = await recoverState(read, plan, database, identity);
    ({ repairs } = recovered);
    // A refusal must come before the old directories are fenced.
    checkShortRevisions({ ...options, revision: recovered.engine.revision });
    for (const { directory } of survivors) writeDecommission(directory.root, { clusterId, at });
    return recovered.engine;
  });
  return { ...made, repairs: [...repairs, ...made.repairs] };
}

/** Builds the recovered state in the directory `scratch`, and writes it to `file` as a backup. */
export async function saveAsBackup(
  read: SurvivorsRead,
  plan: Plan,
  { file, ifInterrupted, scratch }: BackupOptions,
): Promise<CheckedBackup & Pick<NewCluster, 'repairs'>> {
  refuseNothing(read, plan);
  const [clusterId = ''] = read.survivors.flatMap(
    ({ directory }) => directory.genesis?.clusterId ?? [],
  );
  const database = await openLevelDatabase(scratch);
  const draft = `${file}.partial`;
  ifInterrupted?.(() => rmSync(draft, { force: true }));
  try {
    const { engine, repairs } = await recoverState(read, plan, database, {
      clusterId,
      replicaId: 0,
      incarnation: '',
    });
    await flushState(engine);
    const clock = { wallMs: Date.now(), clusterMs: engine.timeMs };
    const saved = await checkWhileStoring(
      backupOf(engine, { clusterId, epoch: plan.highestEpoch, clock }, firstLevelOf(read)),
      (bytes) =>
        streamDurableFile(file, bytes, {
          draft,
          beforeMove: () => ifInterrupted?.(() => rmSync(file, { force: true })),
        }),
    );
    return { ...saved, repairs };
  } finally {
    await database.close();
  }
}

function firstLevelOf({ survivors }: SurvivorsRead): Level {
  const founder = survivors.find(({ directory }) => directory.genesis?.epoch === 1);
  return levelOf(founder?.directory.genesis ?? {});
}

function refuseNothing({ evidence }: SurvivorsRead, { steps }: Plan): void {
  if (evidence.appliedUpTo > 0 || steps.length > 0) return;
  throw new StorageError(
    'there is nothing to recover: no state, and no log that starts with slot 1',
  );
}

async function recoverState(
  read: SurvivorsRead,
  plan: Plan,
  database: Database,
  identity: StateIdentity,
): Promise<{ readonly engine: Engine; readonly repairs: readonly Flaw[] }> {
  const source = { items: read.best?.items() ?? [], meta: read.best?.meta ?? EMPTY_META };
  const engine = await fillState(database, identity, source);
  const { evidence, salvage } = read;
  const replay = new Replay(engine, firstLevelOf(read));
  const repairs: (readonly Flaw[])[] = [];
  const doubts = salvage && doubtfulRights(engine, salvage.state, salvage.directory);
  if (salvage !== undefined) {
    const relists = salvage.state.loss.hasCheckpoint;
    repairs.push(repairState(engine, { isBeforeReplay: true, relists }));
    // A salvaged state may lack records, so leave a gap in revisions and lease ids to avoid reuse.
    pass(engine, evidence.appliedUpTo, true);
  }
  // An intact state is repaired as late as possible, so that each command does what it did before.
  replay.repair = () => void repairs.push(repairState(engine));
  let refused = 0;
  replay.onAnswer = ({ type }) => void (refused += Number(REFUSALS.has(type)));
  await takeOver(read, plan, engine, replay);
  if (doubts !== undefined) repairs.push(withdrawRights(engine, doubts), refusalFlaws(refused));
  repairs.push(repairState(engine), withdrawLostRights(engine, read, plan));
  const clock = replay.clock ?? loggedClock(read);
  if (clock !== undefined) repairs.push(ageTokens(engine, ageOf(engine.timeMs, clock, Date.now())));
  return { engine, repairs: repairs.flat() };
}

/** The leader's clocks at the last batch that the best state has applied, if a log still has it. */
function loggedClock({ evidence, survivors }: SurvivorsRead): StateClock | undefined {
  for (let slot = evidence.appliedUpTo; ; slot -= 1) {
    const votes = survivors
      .filter(({ directory }) => slot >= firstLogged(directory))
      .flatMap(({ directory }) => directory.log?.whole?.log.get(slot) ?? []);
    const clock = votes.map(({ command }) => clockOf(command)).find((one) => one !== undefined);
    if (clock !== undefined || votes.length === 0) return clock;
  }
}

function refusalFlaws(count: number): readonly Flaw[] {
  const problem = `the damaged state refused ${count} of the log's writes for their token, lease, lock or quota`;
  return count === 0
    ? []
    : [{ problem, remedy: 'left them out, though they may have been acknowledged' }];
}

function prepare(dataDir: string): void {
  makeDurableDirectory(dataDir);
  accessSync(dataDir, constants.W_OK);
}

async function takeOver(
  { evidence, survivors }: SurvivorsRead,
  { steps }: Plan,
  engine: Engine,
  replay: Replay,
): Promise<void> {
  let reached = evidence.epoch;
  for (const { epoch, taken, upTo, verdict } of steps) {
    if (verdict !== 'certain') replay.doubt();
    // Reset the state's ballot at each new epoch, even if the reconfiguration command was lost.
    if (epoch > reached) continueWith(engine, { ...engine.meta, ballot: ZERO_BALLOT });
    if (taken === undefined) pass(engine, upTo, verdict === 'lost');
    if (epoch > reached || taken === undefined) replay.resume();
    reached = taken?.vote.membership?.epoch ?? epoch;
    if (taken !== undefined) await replay.apply(upTo, commandOf(taken, survivors));
  }
}

/**
 * Skips slots that have no recovered command. If commands were lost, also advances revisions and
 * lease ids by a gap, so that none that the old cluster issued is reused.
 */
function pass(engine: Engine, upTo: Slot, isLost: boolean): void {
  continueWith(engine, { ...engine.meta, appliedUpTo: upTo });
  if (isLost) skipNumbers(engine, engine.revision + REVISION_GAP);
}
