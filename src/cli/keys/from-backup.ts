/** Implements `--from`, which reads keys from a backup. The backup code is loaded lazily. */
import { UsageError } from '../../process/exit-status.ts';
import type { SavedKeys } from '../backup/saved-keys.ts';
import type { SourceFlags } from '../backup/source-options.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { refuseBeside } from '../option-pairs.ts';

export interface FromOptions extends SourceFlags {
  readonly from?: string;
  readonly revision?: string;
  readonly consistency?: string | undefined;
}

/** Wraps a command so that it receives the backup's keys as `saved` when `--from` is given. */
export function orFromBackup<Options extends FromOptions>(
  run: (call: Call<Options>, saved?: SavedKeys) => Promise<void>,
): (call: Call<Options>) => Promise<void> {
  return async (call) => {
    const { options, session }: Call<FromOptions> = call;
    const { from, identity, revision, to } = options;
    if (from === undefined) {
      if ((to ?? identity) !== undefined)
        throw new UsageError('--to and --identity require --from');
      return run(call);
    }
    refuseBeside(options, 'consistency', ['from']);
    refuseBeside(options, 'revision', ['to']);
    if (revision !== undefined) parseWhole('--revision', revision);
    const { withSavedKeys } = await import('../backup/saved-keys.ts');
    return withSavedKeys(session, from, { identity, to: to ?? revision }, (saved) => {
      if (to !== undefined) session.out.note(`As of ${saved.moment}:`);
      return run(call, saved);
    });
  };
}
