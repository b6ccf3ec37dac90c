/** The destinations that the cluster watches: `--name` of a schedule, and `synod backup retire`. */
import { claimName, destinationName } from '../../backup/destination-name.ts';
import { whileWatched } from '../../backup/destination-watch.ts';
import { THIS_MACHINE } from '../../backup/machine.ts';
import { shellCommand } from '../../client/shell-words.ts';
import { destinationProblem } from '../../kv/last-backup.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { reporterOf } from '../progress.ts';

const NO_ARCHIVE = 'name a folder or s3://BUCKET/PATH: synod backup --follow DEST';
const NO_FOLDER = 'name the folder: synod backup --every 1h DIR';

export interface Schedule {
  /** How often it reports a good backup. */
  readonly everyMs: number;
  run(destination: string): Promise<void>;
}

/**
 * Runs a schedule or an archive's writer. If `plan` refuses the options, the cluster watches the
 * destination all the same, because a service that exits may go unnoticed.
 */
export async function watched(
  { args, options, session }: Call<{ readonly name?: string; readonly follow?: boolean }>,
  plan: () => Promise<Schedule>,
): Promise<void> {
  const [place = '', isArchive] = [args[0], options.follow === true];
  if (place === '' || place === '-') throw new UsageError(isArchive ? NO_ARCHIVE : NO_FOLDER);
  if (session.isCurl) return (await plan()).run(place);
  const { name, formerName } =
    options.name === undefined
      ? await claimName(place, isArchive ? 'archive' : 'backups')
      : { name: options.name };
  const problem = destinationProblem(name);
  if (problem !== undefined) throw new UsageError(`--name ${problem}`);
  const schedule = await plan().catch((error: unknown) => ({
    everyMs: undefined,
    run: () => Promise.reject(error),
  }));
  const [client, reporter] = [session.client, reporterOf(session.out)];
  const watch = { client, name, formerName, isArchive, reporter, machine: THIS_MACHINE };
  return whileWatched({ everyMs: schedule.everyMs, ...watch }, () => schedule.run(name));
}

export async function retire({ args: [given = ''], session }: Call<object>): Promise<void> {
  // An unset shell variable must not come to mean the current folder.
  if (given === '') throw new UsageError('name the destination: synod backup retire DEST');
  const { backupDestinations = [] } = session.isCurl
    ? { backupDestinations: [{ name: given }] }
    : await session.read(({ cluster }, call) => cluster.status({ linearizable: true, ...call }));
  const names = backupDestinations.map(({ name }) => name);
  const meant = names.includes(given)
    ? [given]
    : [destinationName(given, 'archive'), destinationName(given, 'backups')];
  const [name, other] = meant.filter((one) => names.includes(one));
  if (name === undefined || other !== undefined) {
    const count = name === undefined ? 'no destination' : 'two destinations at';
    throw new CommandError(
      EXIT.failed,
      `not retired: the cluster watches ${count} ${given}`,
      names.map((one) => `did you mean:  ${shellCommand(['synod', 'backup', 'retire', one])}`),
    );
  }
  const result = await session.write(
    { undone: 'not retired', check: ['health'] },
    ({ maintenance }, { note, signal }) => maintenance.retireDestination(name, { note, signal }),
  );
  if (session.isJson) session.out.json({ name, ...result });
  else
    session.out.line(
      `retired ${name}. Its files stay, and a schedule that still runs adds it again`,
    );
}
