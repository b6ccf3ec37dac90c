/**
 * Keeps a salvage from widening a right. If the record that revoked or narrowed a token, user or
 * role is unreadable, the salvage finds its earlier record, and the state looks sound. Only the log
 * can tell. Where it does not reach back to the damage, every earlier right is in doubt.
 */
import { isAccessOperation } from '../kv/access/access-codec.ts';
import {
  ACCESS_KEY,
  decodeToken,
  NO_ACCESS_CONTROL,
  switchIn,
  tokenKey,
} from '../kv/access/access-records.ts';
import { accessSteps } from '../kv/access/apply-access.ts';
import { decodeRole, decodeUser, roleKey, userKey } from '../kv/access/user-records.ts';
import { ROOT } from '../kv/access/users.ts';
import { decodeBatch } from '../kv/batch-codec.ts';
import { decodeCommand } from '../kv/command-codec.ts';
import type { Item } from '../kv/item.ts';
import type { Key } from '../kv/key.ts';
import { runToEnd } from '../kv/pausable.ts';
import { isSwitchLost, turnAccessOn } from '../kv/soundness/access-check.ts';
import { type Flaw, quoted, type Records, RepairDraft } from '../kv/soundness/repair-draft.ts';
import { rulesAt } from '../levels/applying-table.ts';
import { NEWEST_LEVEL } from '../paxos/cluster-level.ts';
import type { Command, Slot } from '../paxos/command.ts';
import { guardedMarkOf } from '../storage/directory/directory-marks.ts';
import { replaceItems } from '../storage/directory/new-state.ts';
import { recordsOf } from '../storage/directory/state-repair.ts';
import type { Engine } from '../storage/engine/engine.ts';
import { narrowedRole, narrowedToken, narrowedUser } from './narrowed-grants.ts';
import type { SalvagedState } from './salvaged-state.ts';
import type { SurvivingDirectory } from './surviving-directory.ts';

export interface DoubtfulRights {
  /** The records to drop, each with its name for the operator. */
  readonly records: ReadonlyMap<Key, string>;
  /** Whether access control may have been on, although the state does not say so. */
  readonly mayBeOn: boolean;
}

interface Grant {
  readonly what: keyof typeof PREFIXES;
  readonly key: Key;
  readonly item: Item;
  /** For the operator. */
  readonly name: string;
}

const PREFIXES = { token: tokenKey(''), user: userKey(''), role: roleKey('') } as const;

/** The tokens, then the users, then the roles. */
export function* grantsIn(draft: RepairDraft): Iterable<Grant> {
  for (const what of ['token', 'user', 'role'] as const) {
    for (const [key, item] of draft.under(PREFIXES[what]))
      yield { what, key, item, name: `the ${what} ${quoted(key.slice(PREFIXES[what].length))}` };
  }
}

/** Without such a record, nothing suggests that the cluster has ever used access control. */
export function lastSignOfAccess(records: Pick<Records, 'item'>): Item | undefined {
  return records.item(ACCESS_KEY) ?? records.item(userKey(ROOT));
}

/** `engine` holds the items of `salvaged`, which is from `directory`. */
export function doubtfulRights(
  engine: Engine,
  salvaged: SalvagedState,
  directory: SurvivingDirectory,
): DoubtfulRights {
  if (engine.contentSum === salvaged.meta.contentSum) return { records: new Map(), mayBeOn: false };
  const found = new RepairDraft(recordsOf(engine));
  const logged = afterAccessChanges(found.stored, appliedCommands(directory, salvaged));
  const blindUpTo = reachesDamage(directory, salvaged) ? 0 : salvaged.loss.blindUpTo;
  const records = new Map<Key, string>();
  for (const grant of grantsIn(found)) {
    const expected = logged.item(grant.key)?.value;
    if (grant.item.revision < blindUpTo || !expected || isOutdated(grant, expected))
      records.set(grant.key, grant.name);
  }
  const lastSign = lastSignOfAccess(found);
  const mayBeOn =
    salvaged.loss.keys.has(ACCESS_KEY) ||
    isSwitchLost(found) ||
    switchIn(logged) === true ||
    guardedMarkOf(directory.root) === true ||
    (lastSign !== undefined && lastSign.revision < blindUpTo);
  return { records, mayBeOn: mayBeOn && switchIn(found) !== true };
}

/** Call it after the log is replayed, whose writes need these rights. Repair the state afterwards. */
export function withdrawRights(
  engine: Engine,
  { mayBeOn, records }: DoubtfulRights,
): readonly Flaw[] {
  const draft = new RepairDraft(recordsOf(engine));
  if (mayBeOn) turnAccessOn(draft);
  for (const [key, name] of records) {
    if (draft.item(key) !== undefined)
      draft.drop(key, `a damaged record may have revoked or narrowed ${name}`);
  }
  replaceItems(engine, engine.meta, draft.changes);
  return draft.flaws;
}

function isOutdated({ item: { revision, value }, what }: Grant, expected: Uint8Array): boolean {
  if (what === 'role') return narrowedRole(decodeRole(value), decodeRole(expected)).lost.length > 0;
  if (what === 'token')
    return narrowedToken(decodeToken(value), decodeToken(expected), revision).lost.length > 0;
  const [own, logged] = [decodeUser(value), decodeUser(expected)];
  // A user who has lost the first password could not sign in, and nobody would be told why.
  return own.password?.hash !== logged.password?.hash || narrowedUser(own, logged).lost.length > 0;
}

/** Applies the changes of access control again. That alters only records which had missed one. */
function afterAccessChanges(records: Records, commands: Iterable<Command>): RepairDraft {
  const draft = new RepairDraft(records);
  const view = { item: (key: Key) => draft.item(key), scan: () => [] };
  // These two rules need the tokens and users in memory, and here there are only records.
  const rules = { ...rulesAt(NEWEST_LEVEL), pagedLists: false, tokenEviction: false };
  const { tokens, users } = NO_ACCESS_CONTROL;
  const context = { rules, tokens, users, revision: records.revision, timeMs: records.timeMs };
  for (const command of commands) {
    for (const bytes of command.type === 'batch' ? decodeBatch(command.bytes) : []) {
      const { operation } = decodeCommand(bytes);
      if (!isAccessOperation(operation)) continue;
      const { writes } = runToEnd(accessSteps(view, operation, context));
      for (const { item, key } of writes) draft.changes.set(key, item);
    }
  }
  return draft;
}

/** The commands that the damaged state had applied, as far as its log still has them. */
function* appliedCommands(
  directory: SurvivingDirectory,
  { meta }: SalvagedState,
): Iterable<Command> {
  const log = directory.log?.whole?.log;
  if (log === undefined) return;
  for (let slot = firstLogged(directory); slot <= meta.appliedUpTo; slot += 1) {
    const proposal = log.get(slot);
    if (proposal !== undefined) yield proposal.command;
  }
}

export function firstLogged({ installedUpTo, log }: SurvivingDirectory): Slot {
  return Math.max(installedUpTo, log?.whole?.log.floor ?? Infinity) + 1;
}

/** Whether the log has every command whose records may be unreadable. */
function reachesDamage(directory: SurvivingDirectory, { loss, meta }: SalvagedState): boolean {
  const first = firstLogged(directory);
  const isRestored = !loss.mayBeImported && (directory.genesis?.epoch ?? 1) > 1;
  if (isRestored && meta.appliedUpTo === meta.base) return true;
  const log = directory.log?.whole?.log;
  if (first > meta.appliedUpTo || log?.get(meta.appliedUpTo) === undefined) return false;
  if (isRestored && first === meta.base + 1) return true;
  return (log.get(first)?.command.timeMs ?? Infinity) < loss.blindFromMs;
}
