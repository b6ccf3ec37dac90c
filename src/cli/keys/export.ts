/** `synod export`: one line of JSON for each key, which `synod import` reads. */
import { KV } from '../../client/routes/kv.ts';
import { UsageError } from '../../process/exit-status.ts';
import { needWholeOutput } from '../../process/lost-output.ts';
import type { SavedKeys } from '../backup/saved-keys.ts';
import { orFromBackup } from './from-backup.ts';
import { FAILED_EXPORT } from './import-json.ts';
import { noteWildcard } from './meant-prefix.ts';
import { whole } from './partial-lists.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { keyCount, Progress } from '../progress.ts';

export interface ExportOptions {
  readonly revision?: string;
}

export async function exportKeys(call: Call<ExportOptions>): Promise<void> {
  const { out } = call.session;
  try {
    await orFromBackup(printKeys)(call);
  } catch (error) {
    if (!(error instanceof UsageError) && !out.isTerminal) out.line(FAILED_EXPORT);
    throw error;
  }
}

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
  out.makePrivate();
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
  // The last line stays unfinished until the end, so that a killed export does not look whole.
  let lineEnd = '';
  try {
    for await (const page of pages) {
      const { items } = page;
      const text = lineEnd + items.map((item) => `${JSON.stringify(item)}\n`).join('');
      lineEnd = text.slice(-'}\n'.length);
      await out.bytes(text.slice(0, -'}\n'.length));
      keys += items.length;
      at = page.revision;
      // Skip the progress line on a terminal, where the printed keys already show progress.
      if (!out.isTerminal) progress.at(keys);
    }
  } finally {
    await out.bytes(lineEnd);
  }
  if (!out.isTerminal) progress.end();
  out.note(`${keyCount(keys)}, as of revision ${at}`);
  if (keys === 0) noteWildcard({ session }, 'export', prefix);
}
