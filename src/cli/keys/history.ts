/** `synod history`: prints a key's earlier values, newest first. */
import type { HistoryJson } from '../../client/routes/kv.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import type { Output } from '../output.ts';
import { shownValue } from './get.ts';
import { type KeyOptions, keyArgument } from './key-argument.ts';
import { explained } from './explained-refusal.ts';

export interface HistoryOptions extends KeyOptions {
  readonly limit?: string;
}

/** The time comes last, because scripts select the other columns by position. */
const HEAD = ['REVISION', 'VERSION', 'VALUE', 'TIME'];
const PAGE_ITEMS = 100;

export async function history({ args, options, session }: Call<HistoryOptions>): Promise<void> {
  const [key = ''] = args;
  const { out } = session;
  const target = keyArgument(key, options);
  let left = options.limit === undefined ? Infinity : parseWhole('--limit', options.limit, 1);
  const limit = Math.min(left, PAGE_ITEMS);
  let hasHead = true;
  await explained({ key }, async () => {
    for await (const page of session.pages(({ kv }, call) =>
      kv.history(target, { limit, ...call }),
    )) {
      const entries = page.items
        .slice(0, left)
        .map((item, at) => Object.assign(item, { time: page.times?.[at] ?? undefined }));
      left -= entries.length;
      if (session.isJson) for (const entry of entries) out.json(entry);
      else
        out.table(
          HEAD,
          entries.map((entry) => [...rowOf(entry, out), entry.time ?? '-']),
          { hasHead },
        );
      hasHead = false;
      if (left === 0) return;
    }
  });
}

function rowOf(entry: HistoryJson, out: Output): readonly string[] {
  if ('deleted' in entry) return [String(entry.revision), '-', '(deleted)'];
  return [String(entry.revision), String(entry.version), shownValue(entry, out)];
}
