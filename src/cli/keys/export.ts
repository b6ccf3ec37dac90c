/** `synod export`: one line of JSON for each key, which `synod import` reads. */
import { KV } from '../../client/routes/kv.ts';
import { UsageError } from '../../process/exit-status.ts';
import { needWholeOutput } from '../../process/lost-output.ts';
import type { SavedKeys } from '../backup/saved-keys.ts';
import { orFromBackup } from './from-backup.ts';
import { noteWildcard } from './meant-prefix.ts';
import { whole } from './partial-lists.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { keyCount, Progress } from '../progress.ts';

export interface ExportOptions {
  readonly revision?: string;
}

export const exportKeys = orFromBackup(printKeys);

async function printKeys(
  { args, options, session }: Call<ExportOptions>,
  saved?: SavedKeys,
): Promise<void> {
  if (args[0] === '') throw new UsageError('PREFIX is empty: to export every key, leave it out');
  const [prefix = ''] = args;
  const { out } = session;
  const revision =
    options.revision === undefined ? undefined : parseWhole('--revision', options.revision);
  needWholeOutput('the export is incomplete: do not import what was written');
  if (!session.isCurl) out.makePrivate();
  const progress = new Progress(out, { unit: 'keys' });
  let keys = 0;
  let at = 0;
  const pages =
    saved?.pages({ prefix }) ??
    session.pages((client, call) =>
      client.send(
        whole(KV.range({ prefix }, { revision, consistency: 'linearizable', ...call }), prefix),
      ),
    );
  for await (const page of pages) {
    const { items } = page;
    await out.bytes(items.map((item) => `${JSON.stringify(item)}\n`).join(''));
    keys += items.length;
    at = page.revision;
    // Skip the progress line on a terminal, where the printed keys already show progress.
    if (!out.isTerminal) progress.at(keys);
  }
  if (!out.isTerminal) progress.end();
  out.note(`${keyCount(keys)}, as of revision ${at}`);
  if (keys === 0) noteWildcard({ session }, 'export', prefix);
}
