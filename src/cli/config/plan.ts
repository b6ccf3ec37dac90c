/** Compares a source with its prefix. `synod diff` shows the result, and `synod apply` writes it. */
import { isUtf8 } from 'node:buffer';
import type { AtomicLimits } from '../../client/atomic-limits.ts';
import type { Item } from '../../client/item.ts';
import { MAX_KEY_BYTES } from '../../kv/key.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { shownKey } from '../keys/key-argument.ts';
import { refuseBeside } from '../option-pairs.ts';
import { amount } from '../progress.ts';
import { limitsOf } from '../revision-limits.ts';
import type { Session } from '../session.ts';
import { clashesWith } from './names.ts';
import { readPrefixes } from './prefixes.ts';
import { readSource, type SourceOptions } from './source.ts';
import { withStoredNames } from './stored-names.ts';
import { isEmptyObject, unescapedName } from './tree-names.ts';
import { MISFIT } from '../../api/type-refusal.ts';
import { typeAfter } from '../../kv/literal-types.ts';
import { withType } from './typed-value.ts';
import { placeOf, treePlaceOf, type Wanted } from './wanted.ts';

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
  readonly limits: AtomicLimits;
  readonly changes: readonly Change[];
  /** What the source wants, but must not write, because the stored key expires. */
  readonly conflicts: readonly Change[];
  readonly counts: Readonly<
    Record<'added' | 'changed' | 'removed' | 'unchanged' | 'leased', number>
  >;
}

export const SHOWN_KEYS = 20;
export const WAYS_OUT = [
  'to end its lease or TTL, write the key once without it:  synod put KEY VALUE',
  'or wait until it has expired, or take it out of the source',
];

export async function makePlan({
  args: [name = ''],
  options: given,
  session,
}: Call<PlanOptions>): Promise<Plan> {
  refuseBeside(given, 'all', ['prefix']);
  refuseBeside(given, 'upper', ['expand']);
  const options = given.all === true ? { ...given, prefix: '' } : given;
  const { prune = false } = options;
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
  const excluded: Uint8Array[] = [];
  const conflicts: Change[] = [];
  let unchanged = 0;
  // A key that was right at that revision may have been given a TTL since.
  const latest = at === undefined ? undefined : await expiringItems(session, source.prefix);
  const limits = await limitsOf(session);
  for (const wanted of withStoredNames(source.keys, items, options)) {
    const { key } = wanted;
    if (key.length === 0 || key.length > MAX_KEY_BYTES)
      throw new CommandError(
        EXIT.failed,
        `${placeOf(wanted)}: the key "${printable(key.toString('utf8', 0, 100))}" must have 1 to ${MAX_KEY_BYTES} bytes`,
      );
    const before = others.get(idOf(key));
    others.delete(idOf(key));
    const after = withType(wanted, before);
    const { contentType, value } = after;
    const isSame =
      before !== undefined &&
      value.equals(before.bytes) &&
      (contentType ?? before.contentType) === before.contentType;
    const expiring = before?.ttlMs === undefined ? latest?.get(idOf(key)) : before;
    if (after.expires === true || isKeptAlive(expiring, value)) leased.push(key);
    else if (expiring) conflicts.push({ action: 'change', key, before: expiring, after });
    else if (isSame) unchanged += 1;
    else changes.push({ action: before ? 'change' : 'add', key, before, after });
  }
  const isEnvFile = source.keys.every(({ envPrefix }) => envPrefix !== undefined);
  for (const before of prune ? others.values() : []) {
    // A `.env` file cannot hold an empty object, so it says nothing by lacking one.
    if (isEnvFile && isEmptyObject(before)) continue;
    const key = Buffer.from(before.keyBytes);
    if (before.ttlMs !== undefined) leased.push(key);
    else {
      const reason = source.spares?.(before.key.slice(source.prefix.length));
      if (reason === undefined) changes.push({ action: 'remove', key, before });
      else if (reason === 'excluded') excluded.push(key);
    }
  }
  for (const change of changes) checkValue(change, limits.valueBytes);
  for (const { action, key } of changes) if (action === 'remove') others.delete(idOf(key));
  refuseClashes(source.keys, changes, [...others.values()], prune);
  for (const key of firstFew(excluded.map(shownName)))
    session.out.note(`not pruned, because of --exclude: ${key}`);
  for (const key of firstFew(leased.map(shownName)))
    session.out.note(`left alone, because it has a lease or a TTL: ${key}`);
  const count = (action: Change['action']): number =>
    changes.filter((one) => one.action === action).length;
  return {
    revision,
    limits,
    changes: changes.toSorted((a, b) => a.key.compare(b.key)),
    conflicts,
    counts: {
      added: count('add'),
      changed: count('change'),
      removed: count('remove'),
      unchanged,
      leased: leased.length,
    },
  };
}

function refused(wanted: Wanted, problem: string, ...hints: readonly string[]): CommandError {
  const text = `nothing was changed: ${placeOf(wanted)}: "${shownName(wanted.key)}" ${problem}`;
  return new CommandError(EXIT.failed, text, hints);
}

function checkValue({ after, before }: Change, maxBytes: number): void {
  if (after === undefined) return;
  const { contentType = 'text/plain', value } = after;
  if (value.length > maxBytes)
    throw refused(
      after,
      `has ${value.length} bytes; at most ${maxBytes} are allowed`,
      'leave it out, or raise limits.valueBytes',
    );
  const old = before && { contentType: before.contentType, value: before.bytes };
  // A source with types says what it means. One without is checked as a plain put is.
  const isExact = after.contentType !== undefined || after.isLiteral !== undefined;
  const rules = { keptTypes: true, checkedTypes: true };
  if (typeAfter(old, { contentType, value }, rules, isExact) === undefined)
    throw refused(
      after,
      MISFIT,
      'correct the value, or first make it a string:  synod put KEY VALUE --type text/plain',
    );
}

/**
 * A new `db/host` beside an old `db` is no tree. An export or a `.env` file need not be one. And a
 * name with a slash beside the same path of nested names would leave readers with the old value.
 */
function refuseClashes(
  wanted: readonly Wanted[],
  changes: readonly Change[],
  staying: readonly Item[],
  prunes: boolean,
): void {
  const clashes = clashesWith(new Map(staying.map((item) => [item.key, item])));
  const paths = new Map(staying.map((item) => [unescapedName(item.key), item]));
  const added = new Set(
    changes.filter(({ action }) => action === 'add').map(({ key }) => idOf(key)),
  );
  for (const after of wanted) {
    if (after.file === undefined || after.envPrefix !== undefined) continue;
    const twin = paths.get(unescapedName(after.key.toString()));
    const other = twin ?? (added.has(idOf(after.key)) ? clashes(treePlaceOf(after)) : undefined);
    const problem = twin
      ? 'are one setting, once with "/" inside a name and once with nested names'
      : 'would make one name both a value and an object';
    if (other !== undefined)
      throw refused(
        after,
        `and the stored key "${printable(other.key)}" ${problem}`,
        ...(prunes ? [] : ['to delete all keys that the source lacks:  --prune']),
        'to delete the stored key first:  synod del KEY',
      );
  }
}

async function expiringItems(session: Session, prefix: string): Promise<Map<string, Item>> {
  const { prefixes } = await readPrefixes(session, [prefix]);
  const items = prefixes.flatMap((one) => one.items).filter(({ ttlMs }) => ttlMs !== undefined);
  return new Map(items.map((item) => [idOf(item.keyBytes), item]));
}

/** The holder of a lease renews it. A key with only a TTL vanishes, even if its value is right. */
function isKeptAlive(item: Item | undefined, value: Buffer): boolean {
  return item?.lease !== undefined && value.equals(item.bytes);
}

export function firstFew(lines: readonly string[]): readonly string[] {
  const more = lines.length - SHOWN_KEYS;
  return more > 0 ? [...lines.slice(0, SHOWN_KEYS), `... and ${amount(more, 'more')}`] : lines;
}

export function shownName(key: Uint8Array): string {
  return printable(shownKey(keyJson(key)));
}

function idOf(key: Uint8Array): string {
  return Buffer.from(key).toString('latin1');
}

export function keyJson(bytes: Uint8Array): { readonly key: string } | { readonly key64: string } {
  const key = Buffer.from(bytes);
  return isUtf8(key) ? { key: key.toString() } : { key64: key.toString('base64url') };
}
