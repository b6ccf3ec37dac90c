/** Compares a source with its prefix. `synod diff` shows the result, and `synod apply` writes it. */
import { isUtf8 } from 'node:buffer';
import type { Item } from '../../client/item.ts';
import { MAX_KEY_BYTES } from '../../kv/key.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { shownKey } from '../keys/key-argument.ts';
import { refuseBeside } from '../option-pairs.ts';
import { isLeftover } from './names.ts';
import { readPrefixes } from './prefixes.ts';
import { readSource, type SourceOptions, type Wanted } from './source.ts';
import { withStoredNames } from './stored-names.ts';

export interface PlanOptions extends SourceOptions {
  readonly all?: boolean;
  readonly prune?: boolean;
  readonly revision?: string;
  readonly upper?: boolean;
}

export interface Change {
  readonly action: 'add' | 'change' | 'remove';
  readonly key: Buffer;
  readonly before?: Item | undefined;
  readonly after?: Wanted;
}

export interface Plan {
  readonly revision: number;
  readonly changes: readonly Change[];
  /** How many keys differ from the source, and cannot be written because they expire. */
  readonly skipped: number;
  readonly counts: Readonly<
    Record<'added' | 'changed' | 'removed' | 'unchanged' | 'leased', number>
  >;
}

export async function makePlan({
  args: [name = ''],
  options: given,
  session,
}: Call<PlanOptions>): Promise<Plan> {
  refuseBeside(given, 'all', ['prefix']);
  const options = given.all === true ? { ...given, prefix: '' } : given;
  const { prune = false } = options;
  if (session.isCurl) throw new UsageError('--curl shows one request, and this needs several');
  if (prune && options.prefix === undefined)
    throw new UsageError('--prune needs --prefix, to know what it may delete');
  const source = await readSource(name, options, session.out);
  if (prune && source.keys.length === 0) {
    throw new CommandError(
      EXIT.failed,
      `${name} has no keys, so --prune would delete all: nothing was changed`,
      ['if that is meant:  synod del --prefix PREFIX'],
    );
  }
  if (source.keys.length === 0) session.out.note(`Warning: ${name} has no keys.`);
  const at =
    options.revision === undefined ? undefined : parseWhole('--revision', options.revision);
  const { prefixes, revision } = await readPrefixes(session, [source.prefix], at);
  const items = prefixes.flatMap((one) => one.items);
  const others = new Map(items.map((item) => [idOf(item.keyBytes), item]));
  const changes: Change[] = [];
  const leased: Uint8Array[] = [];
  let [unchanged, skipped] = [0, 0];
  for (const after of withStoredNames(source.keys, items, options.upper === true, session.out)) {
    const { contentType, key, value } = after;
    if (key.length === 0 || key.length > MAX_KEY_BYTES)
      throw new CommandError(
        EXIT.failed,
        `the key "${printable(key.toString('utf8', 0, 100))}" must have 1 to ${MAX_KEY_BYTES} bytes`,
      );
    const before = others.get(idOf(key));
    others.delete(idOf(key));
    const isSame =
      before !== undefined &&
      value.equals(before.bytes) &&
      (contentType ?? before.contentType) === before.contentType;
    if (after.expires === true || before?.ttlMs !== undefined) {
      leased.push(key);
      if (after.expires !== true && !isSame) skipped += 1;
    } else if (isSame) unchanged += 1;
    else changes.push({ action: before ? 'change' : 'add', key, before, after });
  }
  for (const before of prune ? others.values() : []) {
    const key = Buffer.from(before.keyBytes);
    if (before.ttlMs !== undefined) leased.push(key);
    // A folder cannot say whether it wants a key with a name that it skips.
    else if (source.format !== 'folder' || !isLeftover(before.key.slice(source.prefix.length)))
      changes.push({ action: 'remove', key, before });
  }
  for (const key of leased)
    session.out.note(
      `left alone, because it has a lease or a TTL: ${printable(shownKey(keyJson(key)))}`,
    );
  const count = (action: Change['action']): number =>
    changes.filter((one) => one.action === action).length;
  return {
    revision,
    changes: changes.toSorted((a, b) => a.key.compare(b.key)),
    skipped,
    counts: {
      added: count('add'),
      changed: count('change'),
      removed: count('remove'),
      unchanged,
      leased: leased.length,
    },
  };
}

function idOf(key: Uint8Array): string {
  return Buffer.from(key).toString('latin1');
}

export function keyJson(bytes: Uint8Array): { readonly key: string } | { readonly key64: string } {
  const key = Buffer.from(bytes);
  return isUtf8(key) ? { key: key.toString() } : { key64: key.toString('base64url') };
}
