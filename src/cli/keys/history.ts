/** `synod history`: prints a key's earlier values, or a prefix's revisions, newest first. */
import type { Authorship } from '../../client/authorship.ts';
import type { Key } from '../../client/names.ts';
import { historyItemsIn, type HistoryJson, type RevisionSummary } from '../../client/routes/kv.ts';
import { keyHints, noteWildcard } from './meant-prefix.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import type { Output } from '../output.ts';
import type { Session } from '../session.ts';
import { authorText, noteText } from './authorship-text.ts';
import { shownValue } from './get.ts';
import { type KeyOptions, keyArgument, shownKey } from './key-argument.ts';
import { explained } from './explained-refusal.ts';

export interface HistoryOptions extends KeyOptions {
  readonly limit?: string;
  readonly prefix?: boolean;
}

/** New columns come last, because scripts select columns by position. */
const HEAD = ['REVISION', 'VERSION', 'VALUE', 'TIME', 'AUTHOR', 'NOTE'];
const PREFIX_HEAD = ['REVISION', 'TIME', 'WRITTEN', 'DELETED', 'EXPIRED', 'KEYS', 'AUTHOR', 'NOTE'];
const PAGE_ITEMS = 100;

export async function history({ args, options, session }: Call<HistoryOptions>): Promise<void> {
  const [key = ''] = args;
  const { out } = session;
  const target = options.prefix === true && key === '' ? '' : keyArgument(key, options);
  let left = options.limit === undefined ? Infinity : parseWhole('--limit', options.limit, 1);
  if (options.prefix === true) return prefixHistory(session, target, left);
  const limit = Math.min(left, PAGE_ITEMS);
  let hasHead = true;
  await explained({ key, hints: keyHints({ session }, 'history', key) }, async () => {
    for await (const page of session.pages(({ kv }, call) =>
      kv.history(target, { limit, ...call }),
    )) {
      const entries = historyItemsIn(page).slice(0, left);
      left -= entries.length;
      if (session.isJson) for (const entry of entries) out.json(entry);
      else
        out.table(
          HEAD,
          entries.map((entry) => [
            ...rowOf(entry, out),
            entry.time ?? '-',
            ...authorCells(entry, out),
          ]),
          { hasHead },
        );
      hasHead = false;
      if (left === 0) return;
    }
  });
}

async function prefixHistory(session: Session, prefix: Key, maxItems: number): Promise<void> {
  const { out } = session;
  const limit = Math.min(maxItems, PAGE_ITEMS);
  let [shown, oldest] = [0, 0];
  for await (const page of session.pages(({ kv }, call) =>
    kv.changes({ prefix }, { limit, ...call }),
  )) {
    const items = page.items.slice(0, maxItems - shown);
    if (session.isJson) for (const item of items) out.json(item);
    else if (items.length > 0)
      out.table(
        PREFIX_HEAD,
        items.map((item) => summaryRowOf(item, out)),
        { hasHead: shown === 0 },
      );
    shown += items.length;
    oldest = page.oldestRevision;
    if (shown === maxItems) return;
  }
  if (shown === 0) out.note('The history has no change of this prefix.');
  if (shown === 0 && typeof prefix === 'string') noteWildcard({ session }, 'history', prefix);
  if (oldest > 0) out.note(`Changes up to revision ${oldest} are no longer kept.`);
}

function summaryRowOf(summary: RevisionSummary, out: Output): readonly string[] {
  const { deleted, expired, keys, revision, time = '-', truncated, written } = summary;
  const counts = [written, deleted, expired].map(
    (count) => `${count}${truncated && count > 0 ? '+' : ''}`,
  );
  const more = written + deleted + expired > keys.length ? ['...'] : [];
  const names = [...keys.map(shownKey), ...more].join(', ');
  return [String(revision), time, ...counts, names, ...authorCells(summary, out)];
}

function authorCells({ author, note }: Authorship, { isTerminal }: Output): readonly string[] {
  return [author ? authorText(author) : '-', note ? noteText(note, isTerminal) : '-'];
}

function rowOf(entry: HistoryJson, out: Output): readonly string[] {
  if ('deleted' in entry) return [String(entry.revision), '-', '(deleted)'];
  return [String(entry.revision), String(entry.version), shownValue(entry, out)];
}
