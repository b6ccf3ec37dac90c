/** `synod export`: one line of JSON for each key, which `synod import` reads. */
import { needWholeOutput } from '../../process/lost-output.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { amount, Progress } from '../progress.ts';

export interface ExportOptions {
  readonly revision?: string;
}

export async function exportKeys({ args, options, session }: Call<ExportOptions>): Promise<void> {
  const [prefix = ''] = args;
  const { out } = session;
  const revision =
    options.revision === undefined ? undefined : parseWhole('--revision', options.revision);
  needWholeOutput('the export is incomplete: do not import what was written');
  const progress = new Progress(out, { unit: 'keys' });
  let keys = 0;
  let at = 0;
  for await (const page of session.pages(({ kv }, call) =>
    kv.range({ prefix }, { revision, ...call }),
  )) {
    const { items } = page;
    await out.bytes(items.map((item) => `${JSON.stringify(item)}\n`).join(''));
    keys += items.length;
    at = page.revision;
    // Skip the progress line on a terminal, where the printed keys already show progress.
    if (!out.isTerminal) progress.at(keys);
  }
  if (!out.isTerminal) progress.end();
  out.note(`${amount(keys, keys === 1 ? 'key' : 'keys')}, as of revision ${at}`);
}
