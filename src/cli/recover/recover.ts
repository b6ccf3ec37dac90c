/**
 * `synod recover`: for a cluster that has lost a majority of its
 * replicas for good. Shows what the remaining data directories have for each slot, and changes
 * nothing in them. With `--write --config FILE` it makes a new cluster of one replica from the best
 * of that data, in the data directory named by the configuration. It also decommissions the
 * remaining directories, so that no replica can start on them. With `--backup FILE` it writes that
 * data as a backup instead, and decommissions nothing.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { unknownFlag } from '../../config/config.ts';
import type { ConfigSources } from '../../config/setting-sources.ts';
import type { OwnMember } from '../../config/sole-member.ts';
import { messageOf } from '../../runtime/errors.ts';
import { MAX_MEMBERS } from '../../paxos/membership.ts';
import { UsageError } from '../../process/exit-status.ts';
import { interruptibly } from '../../process/interruption.ts';
import { NoRoomError } from '../../recovery/database-copy.ts';
import { loadNewMember, NEXT_STEP, repairWarnings, warningsOn } from '../backup/new-member.ts';
import { refuseSecondCluster } from '../backup/second-cluster.ts';
import { rebuildCluster, saveAsBackup } from '../../recovery/rebuild-cluster.ts';
import { planRecovery } from '../../recovery/plan.ts';
import { slotLines, summaryLines, survivorLines } from './report.ts';
import { openScratch, refuseWithin, type Scratch } from '../../recovery/scratch-directory.ts';
import {
  type Closers,
  openSurvivor,
  rootOf,
  type SurvivingDirectory,
} from '../../recovery/surviving-directory.ts';
import { readSurvivors, refuseMixedDirectories } from '../../recovery/survivors.ts';
import { refuseNonEmpty } from '../../storage/directory/new-cluster.ts';

export interface RecoveryOptions {
  readonly dir?: readonly string[];
  /** Directory for the temporary database copies. Defaults to the system's temporary directory. */
  readonly scratch?: string;
  readonly slots?: boolean;
  readonly write?: boolean;
  readonly pastLost?: boolean;
  readonly oldRights?: boolean;
  readonly shortRevisions?: boolean;
  readonly config?: string;
  /** A file to which the recovered state is written as a backup, instead of a data directory. */
  readonly backup?: string;
}

const CLUSTER_ID_BYTES = 16;

function print(lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${line}\n`);
}

export async function recover(options: RecoveryOptions, settings: ConfigSources): Promise<void> {
  checkOptions(options, settings);
  const own = options.write === true ? loadNewMember(options.config, settings) : undefined;
  if (own !== undefined) await refuseSecondCluster(own);
  try {
    await withCopies(options, own);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const advice =
      error instanceof NoRoomError ? '. Name a directory on a larger disk with --scratch.' : '';
    throw new Error(`not recovered: ${messageOf(error)}${advice}`, { cause: error });
  }
}

function checkOptions(options: RecoveryOptions, settings: ConfigSources): void {
  const { backup, config, dir = [], oldRights, pastLost, write } = options;
  const flags = settings.flags.map(({ name }) => name);
  const { otherFlags = [] } = settings;
  const unknown = flags.map((flag) => unknownFlag(flag, [...otherFlags, '--help'])).find(Boolean);
  if (unknown !== undefined) throw new UsageError(unknown);
  if (dir.length === 0) throw new UsageError('--dir: name at least one data directory');
  if (dir.length > MAX_MEMBERS) throw new UsageError(`--dir: at most ${MAX_MEMBERS} directories`);
  if (config !== undefined) flags.unshift('--config');
  if (backup !== undefined && write === true)
    throw new UsageError('give --write or --backup, not both');
  if (backup !== undefined && existsSync(backup))
    throw new UsageError(`${backup} exists: choose another name`);
  if (backup !== undefined && !existsSync(dirname(backup)))
    throw new UsageError('--backup: name a local file, in a folder that exists');
  if ((pastLost ?? oldRights) === true && write !== true && backup === undefined) {
    const flag = pastLost === true ? '--past-lost' : '--old-rights';
    throw new UsageError(`${flag}: can only be used with --write or --backup`);
  }
  if (write !== true && flags.length > 0) {
    throw new UsageError(`${flags[0]}: can only be used with --write`);
  }
}

/** Runs the recovery on scratch copies. Builds a new cluster only if given its replica (`own`). */
async function withCopies(options: RecoveryOptions, own: OwnMember | undefined): Promise<void> {
  const roots = (options.dir ?? []).map(rootOf);
  const twice = roots.find((root, at) => roots.indexOf(root) !== at);
  if (twice !== undefined) throw new UsageError(`--dir: ${twice} is given twice`);
  if (own !== undefined) {
    refuseNonEmpty(own.dataDir, 'a recovery needs an empty directory');
    refuseWithin(resolve(own.dataDir), roots);
  }
  if (options.backup !== undefined) refuseWithin(resolve(options.backup), roots);
  const scratch = await openScratch(options.scratch, roots);
  const closers: Closers = [];
  try {
    await reportAndRebuild({ roots, options, own, scratch, closers });
  } finally {
    for (let close = closers.pop(); close !== undefined; close = closers.pop()) await close();
    await scratch.remove();
  }
}

interface Recovery {
  readonly roots: readonly string[];
  readonly options: RecoveryOptions;
  readonly own: OwnMember | undefined;
  readonly scratch: Scratch;
  /** Releases locks and databases when recovery ends. Until then, no replica can start on them. */
  readonly closers: Closers;
}

async function reportAndRebuild(recovery: Recovery): Promise<void> {
  const { closers, options, own, roots, scratch } = recovery;
  print([`making copies in ${scratch.path}, which are deleted afterwards`]);
  const directories: SurvivingDirectory[] = [];
  for (const [at, root] of roots.entries()) {
    const place = join(scratch.path, String(at + 1));
    mkdirSync(place);
    directories.push(await openSurvivor(root, place, closers));
  }
  refuseMixedDirectories(directories);
  const read = await readSurvivors(directories);
  for (const survivor of read.survivors) print(survivorLines(survivor, read));
  const plan = planRecovery(read, { ...options, pastLost: options.pastLost === true });
  print([...slotLines(plan, options.slots === true), ...summaryLines(plan, read)]);
  if (options.backup !== undefined) {
    const paths = { file: options.backup, scratch: join(scratch.path, 'new') };
    const { head, keys, repairs } = await interruptibly((ifInterrupted) =>
      saveAsBackup(read, plan, { ...paths, ifInterrupted }),
    );
    print([
      '',
      `wrote ${options.backup}: ${keys.toLocaleString('en')} keys, as of revision ${head.revision}`,
      'before you restore it, make sure that the old replicas never start again',
    ]);
    for (const warning of repairWarnings(repairs)) process.stderr.write(`warning: ${warning}\n`);
  }
  if (own === undefined) return;
  const { address, dataDir, replicaId } = own;
  const clusterId = randomBytes(CLUSTER_ID_BYTES).toString('hex');
  const at = new Date().toISOString();
  const made = await interruptibly((ifInterrupted) =>
    rebuildCluster(read, plan, {
      dataDir,
      replicaId,
      address,
      clusterId,
      at,
      shortRevisions: options.shortRevisions,
      ifInterrupted,
    }),
  );
  print([
    '',
    `fenced: ${roots.join(', ')}`,
    `new cluster ${clusterId}, epoch ${made.membership.epoch}: only replica ${replicaId}, in ${dataDir}, ` +
      `with everything up to slot ${made.appliedUpTo}; its revisions start above ${made.revision}`,
    NEXT_STEP,
  ]);
  process.stderr.write(warningsOn(made));
}
