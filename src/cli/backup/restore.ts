/**
 * `synod restore`: restores a backup or an archive into the data directory named by the
 * configuration. A replica started on it is a new cluster of its own.
 */
import { randomBytes } from 'node:crypto';
import {
  type Source,
  type SourceOptions,
  withDatabase,
  withSource,
} from '../../backup/backup-source.ts';
import { historiesAround, surroundingsOf } from '../../backup/surroundings.ts';
import type { ConfigSources } from '../../config/setting-sources.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { Restore } from '../../dev/local-cluster/restored-cluster.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { interruptibly } from '../../process/interruption.ts';
import {
  type NewCluster,
  type NewReplica,
  refuseNonEmpty,
} from '../../storage/directory/new-cluster.ts';
import { restoreBackup, type RestoreOptions as Restoring } from '../../recovery/restore-backup.ts';
import { checkChecksum, type CheckedBackup, withBackup } from '../../recovery/backup-streams.ts';
import { Output } from '../output.ts';
import { amount } from '../progress.ts';
import { backupFailure } from './failures.ts';
import { dataWarnings, loadNewMember, NEXT_STEP, warningsOn } from './new-member.ts';
import { refuseSecondCluster } from './second-cluster.ts';
import { revisionText, type RestoreFlags, sourceOptions, withProgress } from './source-options.ts';

export interface RestoreOptions extends RestoreFlags {
  readonly file?: string | undefined;
  readonly config?: string | undefined;
}

interface Restored extends NewCluster, CheckedBackup {
  /** The restored revision and, if it is known, its time. */
  readonly moment: string;
  readonly wallMs: number | undefined;
  readonly oldRights: boolean | undefined;
}

const CLUSTER_ID_BYTES = 16;

export async function restore(options: RestoreOptions, settings: ConfigSources): Promise<void> {
  const { config, file } = options;
  const own = loadNewMember(config, settings);
  if (file === undefined || file === '')
    throw new UsageError('--file: name the backup (--help explains)');
  await refuseSecondCluster(own);
  const made = await restoreReplicas(file, options, own);
  const { head, keys, membership, moment, revision } = made;
  process.stdout.write(
    `restored ${amount(keys, 'keys')} as of slot ${head.slot} of cluster ${head.clusterId}, epoch ${head.epoch}, ` +
      `into ${own.dataDir}\nnew cluster ${membership.clusterId}, epoch ${membership.epoch}: only replica ${own.replicaId}; ` +
      `its revisions start above ${revision}\nits data is that of ${moment}\n${NEXT_STEP}\n`,
  );
  process.stderr.write(warningsOn(made));
}

/** The restore of `synod dev`. */
export function rehearsal(location: string, flags: RestoreFlags): Restore {
  return async (...replicas) => {
    const made = await restoreReplicas(location, flags, ...replicas);
    for (const warning of dataWarnings(made)) process.stderr.write(`Warning: ${warning}\n`);
    return made;
  };
}

/** Restores a backup as a new cluster of the given replicas. A local file's checksum comes first. */
export async function restoreReplicas(
  location: string,
  flags: RestoreFlags,
  first: NewReplica,
  ...others: readonly NewReplica[]
): Promise<Restored> {
  const out = new Output(process.stdout, process.stderr, process.env);
  const options = { ...(await sourceOptions(location, flags, out)), rereads: others.length > 0 };
  const clusterId = randomBytes(CLUSTER_ID_BYTES).toString('hex');
  try {
    refuseNonEmpty(first.dataDir, 'a backup can only be restored into an empty directory');
    return await interruptibly((ifInterrupted) =>
      withSource(options, async (source) => {
        const open = () => withProgress(source.open(), out);
        if (source.isFile === true) await checkChecksum(open());
        const made = await restoreBackup({
          ...first,
          others,
          clusterId,
          shortRevisions: flags.shortRevisions,
          oldRights: flags.oldRights,
          clock: source.clock,
          ...(await lookAround(source, options, flags)),
          open,
          ifInterrupted,
        });
        const repairs = [...(source.repairs ?? []), ...made.repairs];
        return {
          ...made,
          repairs,
          oldRights: flags.oldRights,
          wallMs: source.wallMs,
          moment: revisionText(made.head.revision, source),
        };
      }),
    );
  } catch (thrown) {
    const error = backupFailure(thrown);
    const status = error instanceof UsageError ? EXIT.usage : EXIT.failed;
    throw new CommandError(
      status,
      `not restored: ${messageOf(error)}`,
      error instanceof CommandError ? error.hints : [],
      error,
    );
  }
}

async function lookAround(
  { file, folder, open }: Source,
  { identity, reporter }: SourceOptions,
  { oldRights = false }: RestoreFlags,
): Promise<Pick<Restoring, 'highestRevision' | 'later' | 'oldestLevel'>> {
  if (folder === undefined) return {};
  const head = await withBackup(open(), async (backup) => backup.head);
  const histories = await historiesAround(folder, head, { identity, reporter, withDatabase }, file);
  const { readLaterRights, ...numbers } = await surroundingsOf(head, histories);
  const later = oldRights ? [] : await readLaterRights();
  for (const { doubt } of later) {
    if (doubt !== undefined) reporter.note(`Warning: not all later changes can be read: ${doubt}`);
  }
  return { later, ...numbers };
}
