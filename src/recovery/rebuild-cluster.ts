/**
 * Makes the new cluster in three steps. It applies the recovered slots to the copy of the best
 * state, then fences every surviving directory, and then fills the new directory, on which no
 * replica can start until it is complete. A crash in between leaves fenced directories and no new
 * cluster. Run the same command again with an empty directory: fenced directories can still be
 * read.
 */
import { accessSync, constants } from 'node:fs';
import { messageOf } from '../config/unknown-values.ts';
import { levelOf } from '../paxos/cluster-level.ts';
import type { Entry } from '../storage/database/database.ts';
import { makeDurableDirectory } from '../storage/directory/durable-file.ts';
import { writeFence } from '../storage/directory/fence.ts';
import { openLevelDatabase } from '../storage/database/level-database.ts';
import {
  makeNewCluster,
  type NewCluster,
  type NewClusterOptions,
} from '../storage/directory/new-cluster.ts';
import type { StateMeta } from '../storage/state/state-meta.ts';
import type { StatePart, StateView } from '../storage/state/state-view.ts';
import { openStateView } from '../storage/old-state/snapshot-view.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { commandOf, type Plan } from './plan.ts';
import type { Closers } from './surviving-directory.ts';
import type { SurvivorsRead } from './survivors.ts';
import { openReplay, type ReplayOptions } from './replay.ts';

export interface RebuildOptions extends Omit<NewClusterOptions, 'epoch' | 'nowMs'> {
  /** In ISO 8601. */
  readonly at: string;
  /** An empty state is created here if none survived. */
  readonly scratch: string;
  readonly closers: Closers;
}

const PART_BYTES = 1024 * 1024;

export async function rebuildCluster(
  read: SurvivorsRead,
  plan: Plan,
  options: RebuildOptions,
): Promise<NewCluster & { readonly appliedUpTo: number }> {
  const target = await targetOf(read, options);
  const meta = await takeOver(read, plan, target);
  if (meta.appliedUpTo === 0) {
    throw new StorageError(
      'there is nothing to recover: no state, and no log that starts with slot 1',
    );
  }
  const { at, clusterId, dataDir } = options;
  // Fails before anything is fenced if the new directory cannot be written.
  prepare(dataDir);
  for (const { directory } of read.survivors) writeFence(directory.root, { clusterId, at });
  try {
    const source = { meta, records: recordsOf(target) };
    const epoch = plan.highestEpoch + 1;
    const made = await makeNewCluster(source, { ...options, epoch, nowMs: Date.parse(at) });
    return { ...made, appliedUpTo: meta.appliedUpTo };
  } catch (cause) {
    const detail = messageOf(cause);
    throw new StorageError(`${detail}. Delete ${dataDir}, which is incomplete`, { cause });
  }
}

function prepare(dataDir: string): void {
  makeDurableDirectory(dataDir);
  accessSync(dataDir, constants.W_OK);
}

type TakenState = Pick<ReplayOptions, 'database' | 'identity'>;

async function targetOf(
  { best, survivors }: SurvivorsRead,
  { closers, scratch }: RebuildOptions,
): Promise<TakenState> {
  if (best !== undefined) return best;
  const [first] = survivors;
  if (first === undefined) throw new StorageError('there is no survivor');
  const database = await openLevelDatabase(`${scratch}/empty-state`);
  closers.push(() => database.close());
  return { database, identity: first.directory.identity };
}

async function takeOver(
  { evidence, leftOut, survivors }: SurvivorsRead,
  { steps }: Plan,
  target: TakenState,
): Promise<StateMeta> {
  const genesis = survivors.find(({ directory }) => directory.genesis?.epoch === 1);
  const firstLevel = levelOf(genesis?.directory.genesis ?? {});
  const replay = await openReplay({ ...target, firstLevel });
  // Without the damaged records a command may have a different effect, as after a lost slot.
  if (leftOut !== undefined) await replay.pass(evidence.appliedUpTo, true);
  let reached = evidence.epoch;
  for (const { epoch, taken, upTo, verdict } of steps) {
    if (verdict !== 'certain') replay.doubt();
    if (epoch > reached) await replay.passStop();
    reached = taken?.vote.membership?.epoch ?? epoch;
    if (taken === undefined) await replay.pass(upTo, verdict === 'lost');
    else await replay.apply(upTo, commandOf(taken, survivors));
  }
  return replay.finish();
}

async function* recordsOf({
  database,
  identity,
}: TakenState): AsyncGenerator<readonly Entry[], undefined> {
  const view = openStateView(database, identity);
  if (view === undefined) return;
  try {
    let after: Uint8Array | undefined;
    for (let more = true; more;) {
      const part = await readPart(view, after);
      if (part.entries.length > 0) yield part.entries;
      after = part.entries.at(-1)?.[0];
      more = part.more && after !== undefined;
    }
  } finally {
    view.close();
  }
}

function readPart(view: StateView, after: Uint8Array | undefined): Promise<StatePart> {
  return new Promise((resolve, reject) => {
    view.read(after, PART_BYTES, (error, part) => {
      if (error === undefined) resolve(part);
      else reject(error);
    });
  });
}
