/** `synod get`: prints the value or metadata of one or more keys. */
import { isUtf8 } from 'node:buffer';
import { isObject } from '../../client/json.ts';
import type { ReadOptions } from '../../client/options.ts';
import { type ItemJson, KV } from '../../client/routes/kv.ts';
import type { SavedKeys } from '../backup/saved-keys.ts';
import { orFromBackup } from './from-backup.ts';
import { keyHints, noteWildcard } from './meant-prefix.ts';
import { visible } from './partial-lists.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { refuseBeside } from '../option-pairs.ts';
import type { Output } from '../output.ts';
import type { Session } from '../session.ts';
import { type KeyOptions, keyArgument, keyWords, shownKey } from './key-argument.ts';
import { explained } from './explained-refusal.ts';

export interface GetOptions extends KeyOptions {
  readonly meta?: boolean;
  readonly prefix?: boolean;
  readonly revision?: string;
  readonly consistency?: ReadOptions['consistency'];
}

const NEWLINE = 10;
const MAX_SHOWN = 120;

export const get = orFromBackup(printKey);

async function printKey(
  { args, options, session }: Call<GetOptions>,
  saved?: SavedKeys,
): Promise<void> {
  const { consistency, meta = false } = options;
  const { out } = session;
  const revision =
    options.revision === undefined ? undefined : parseWhole('--revision', options.revision);
  const wanted = { revision, consistency };
  const [key = ''] = args;
  if (options.prefix === true) {
    refuseBeside(options, 'prefix', ['meta']);
    const prefix = key === '' ? '' : keyArgument(key, options);
    const pages =
      saved?.pages({ prefix }) ??
      session.pages((client, call) =>
        client.send(visible(KV.range({ prefix }, { ...wanted, ...call }), out)),
      );
    let isEmpty = true;
    for await (const { items } of pages) {
      isEmpty &&= items.length === 0;
      await printItems(items, session);
    }
    if (isEmpty) noteWildcard({ session }, 'get', key);
    return;
  }
  const target = keyArgument(args[0], options);
  const hints = keyHints({ session }, 'get', key);
  const found = await saved?.get(target);
  if (saved && !found)
    throw new CommandError(EXIT.noKey, `"${key}" does not exist at ${saved.moment}`, hints);
  if (meta || session.isJson) {
    const item =
      found ??
      (await explained({ key, hints }, () =>
        session.read(({ kv }, call) => kv.get(target, { ...wanted, ...call })),
      ));
    return session.isJson ? out.json(item) : out.pairs(describeItem(item, out));
  }
  const { body } = found
    ? { body: Buffer.from(found.value, found.encoding) }
    : await explained({ key, hints }, () =>
        session.read(({ kv }, call) => kv.value(target, { ...wanted, ...call })),
      );
  const value = Buffer.from(body);
  if (out.isTerminal && !isText(value)) {
    throw new CommandError(
      EXIT.failed,
      `the value is not text, and would confuse the terminal (${value.length} bytes)`,
      [
        `write it to a file:  ${out.command(...(saved ? process.argv.slice(2) : ['get', ...keyWords(key, options)]))} > FILE`,
      ],
    );
  }
  await out.bytes(value);
  // Add a newline, so the shell prompt does not follow the value on the same line.
  if (out.isTerminal && value.length > 0 && value.at(-1) !== NEWLINE) out.note('');
}

/** Prints one line per key, escaping the value as needed. Use `--json` for the exact bytes. */
function printItems(items: readonly ItemJson[], { isJson, out }: Session): Promise<void> {
  const lineOf = (item: ItemJson): string =>
    isJson
      ? JSON.stringify(item)
      : `${out.cell(shownKey(item))}\t${out.cell(shownValue(item, out))}`;
  return out.bytes(items.map((item) => `${lineOf(item)}\n`).join(''));
}

function isText(value: Buffer): boolean {
  return isUtf8(value) && !value.includes(0);
}

function describeItem(item: ItemJson, out: Output): readonly (readonly [string, string])[] {
  const { contentType, createRevision, lease, revision, ttl, version } = item;
  return [
    ['key', shownKey(item)],
    ['revision', String(revision)],
    ['created', `in revision ${createRevision}`],
    ['version', String(version)],
    ['type', contentType],
    ...(ttl === undefined ? [] : [['ends in', out.duration(ttl)] as const]),
    ...(lease === undefined ? [] : [['lease', lease] as const]),
    ['value', shownValue(item, out)],
  ];
}

/** Formats an item's value for display, truncating it on a terminal. */
export function shownValue(item: unknown, { isTerminal }: Output): string {
  if (!isObject(item)) return '';
  const { encoding, value } = item;
  if (typeof value !== 'string') return '';
  if (encoding === 'base64') return `(${Buffer.from(value, 'base64').length} bytes)`;
  return isTerminal && value.length > MAX_SHOWN ? `${value.slice(0, MAX_SHOWN)}...` : value;
}
