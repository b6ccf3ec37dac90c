/** The options that select and unlock a backup: `--from`, `--to` and `--identity`. */
import type { Source, SourceOptions } from '../../backup/backup-source.ts';
import { identityIn } from '../../backup/encryption.ts';
import { metered } from '../../backup/reporter.ts';
import { UsageError } from '../../process/exit-status.ts';
import type { ByteStream } from '../../recovery/backup-streams.ts';
import { readNamed } from '../input.ts';
import { parseMoment } from '../moment-argument.ts';
import type { Output } from '../output.ts';
import { Progress, reporterOf } from '../progress.ts';
import { backupFailure } from './failures.ts';

export interface SourceFlags {
  readonly to?: string | undefined;
  readonly identity?: string | undefined;
}

export interface RestoreFlags extends SourceFlags {
  readonly shortRevisions?: boolean | undefined;
  readonly oldRights?: boolean | undefined;
}

export async function sourceOptions(
  location: string,
  { identity, to }: SourceFlags,
  out: Output,
): Promise<SourceOptions> {
  const { agoMs, ...target } = to === undefined ? {} : parseMoment(to);
  if (identity?.startsWith('AGE-SECRET-KEY-') === true)
    throw new UsageError('--identity needs the name of a file, not the key itself');
  const timeMs = Date.now() - (agoMs ?? 0);
  if (agoMs !== undefined)
    out.note(`By this machine's clock, ${to} ago was ${new Date(timeMs).toISOString()}.`);
  return {
    location,
    target: agoMs === undefined ? target : { timeMs },
    identity:
      identity === undefined
        ? undefined
        : await identityIn(readNamed('--identity', identity)).catch((error: unknown) => {
            throw backupFailure(error);
          }),
    reporter: reporterOf(out),
  };
}

export function withProgress(bytes: ByteStream, out: Output): ByteStream {
  return metered(bytes, new Progress(out, { unit: 'bytes' }), ({ length }) => length);
}

export function revisionText(revision: number, { wallMs }: Source): string {
  return `revision ${revision}${wallMs === undefined ? '' : ` (${new Date(wallMs).toISOString()})`}`;
}
