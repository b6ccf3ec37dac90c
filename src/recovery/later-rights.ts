/**
 * Keeps a restore from widening a right: the restored state keeps only what later states of the
 * cluster still allow. Nothing is taken over from them that allows more.
 */
import {
  ACCESS_KEY,
  decodeToken,
  encodeToken,
  switched,
  switchIn,
} from '../kv/access/access-records.ts';
import {
  decodeRole,
  decodeUser,
  encodePermission,
  encodeRole,
  encodeUser,
  roleKey,
} from '../kv/access/user-records.ts';
import { ROOT } from '../kv/access/users.ts';
import { decodeBatch } from '../kv/batch-codec.ts';
import { compareBytes } from '../kv/bytes.ts';
import { decodeCommand } from '../kv/command-codec.ts';
import type { Item } from '../kv/item.ts';
import { isInRange } from '../kv/key-range.ts';
import type { Key } from '../kv/key.ts';
import { QUOTA_LIST, QUOTAS_HEAD, namesIn } from '../kv/name-lists.ts';
import { decodeQuota, encodeQuota, quotaKey, readQuotas } from '../kv/quotas/quota-records.ts';
import { relist } from '../kv/soundness/list-check.ts';
import { kindOf } from '../kv/soundness/record-kinds.ts';
import { type Flaw, quoted, RepairDraft } from '../kv/soundness/repair-draft.ts';
import { checkState } from '../kv/soundness/state-check.ts';
import { systemItem } from '../kv/system-records.ts';
import type { Command } from '../paxos/command.ts';
import { replaceItems } from '../storage/directory/new-state.ts';
import { recordsOf, repairState } from '../storage/directory/state-repair.ts';
import type { Engine } from '../storage/engine/engine.ts';
import type { OpenedBackup } from './backup-streams.ts';
import { grantsIn, lastSignOfAccess } from './doubtful-rights.ts';
import {
  type Loss,
  type Narrowed,
  narrowedQuota,
  narrowedRole,
  narrowedToken,
  narrowedUser,
} from './narrowed-grants.ts';
import { agedToken, ageOf, type StateClock } from './token-ageing.ts';

/** The records of access control and of quotas in a state. */
export interface Rights {
  readonly records: ReadonlyMap<Key, Item>;
  readonly timeMs: number;
  readonly clock: StateClock;
}

export interface LaterRights {
  /** The last state that could be read. */
  readonly rights?: Rights | undefined;
  /** Why the changes after it are not known. Every right is then in doubt. */
  readonly doubt?: string | undefined;
  /** Whether one of those changes is known to turn access control on. */
  readonly turnsOn?: boolean;
  /**
   * For a cluster that was restored from this one, maybe from an earlier moment. It began with what
   * was made up to the revision `inherited`, and wrote the records above `foreign` itself.
   */
  readonly fork?: { readonly inherited: number; readonly foreign: number };
}

const LOSSES: Readonly<Record<Loss, readonly [problem: string, remedy: string]>> = {
  secret: ['got a new secret later', 'the old one stays revoked. Run "synod access renew"'],
  password: ['got a new password later', 'it has none that works. Run "etcdctl user passwd"'],
  rights: ['lost rights later', 'left them out'],
  limits: ['got lower limits later', 'kept those'],
};

export async function readRights(
  { content, head }: OpenedBackup,
  clock: StateClock,
): Promise<Rights> {
  const records = new Map<Key, Item>();
  for await (const entries of content.items) {
    for (const { item, key } of entries) {
      const feature = kindOf(key)?.feature;
      if (feature === 'access' || feature === 'quotas')
        records.set(key, systemItem(item, Uint8Array.from(item.value), item.revision));
    }
  }
  const { timeMs } = content.meta;
  const { changes } = checkState({
    revision: head.revision,
    timeMs,
    item: (key) => records.get(key),
    keys: (range) => [...records.keys()].filter((key) => isInRange(key, range)),
  });
  for (const [key, item] of changes) {
    if (item === undefined) records.delete(key);
    else records.set(key, item);
  }
  return { records, timeMs, clock };
}

/** Whether the command turns access control on. */
export function hasSwitch(command: Command): boolean {
  return (command.type === 'batch' ? decodeBatch(command.bytes) : []).some((bytes) => {
    const { operation } = decodeCommand(bytes);
    if (operation.type === 'usersChange') return operation.change.type === 'enable';
    return (
      operation.type === 'accessBegin' || (operation.type === 'accessSwitch' && operation.isOn)
    );
  });
}

/** Changes a sound state, whose tokens have been aged until `nowMs`. Returns what it left out. */
export function withdrawLaterRights(
  engine: Engine,
  later: LaterRights,
  nowMs: number,
): readonly Flaw[] {
  const draft = new RepairDraft(recordsOf(engine));
  const { doubt, fork, rights, turnsOn = false } = later;
  const last = rights === undefined ? draft : { item: (key: Key) => rights.records.get(key) };
  const mayBeOn = doubt !== undefined && (turnsOn || lastSignOfAccess(last) !== undefined);
  if (switchIn(draft) !== true && (switchIn(last) === true || mayBeOn)) {
    const problem = `access control ${switchIn(last) === true ? 'was' : 'may have been'} turned on later`;
    draft.set(ACCESS_KEY, switched(draft, true), problem, 'turned it on');
  }
  if (rights !== undefined) {
    const ageMs = ageOf(rights.timeMs, rights.clock, nowMs) + rights.timeMs - engine.timeMs;
    narrowGrants(draft, rights, fork, ageMs);
    narrowQuotas(draft, rights, fork);
  }
  if (doubt !== undefined) {
    for (const { key, name } of grantsIn(draft))
      draft.drop(key, `a part that cannot be read may have revoked or narrowed ${name}`);
  }
  replaceItems(engine, engine.meta, draft.changes);
  // This brings the lists, the users' roles and the usage of quotas in line.
  if (draft.changes.size > 0) repairState(engine);
  return draft.flaws;
}

function narrowGrants(
  draft: RepairDraft,
  { records }: Rights,
  fork: LaterRights['fork'],
  ageMs: number,
): void {
  const { revision } = draft.stored;
  const { foreign = -1, inherited = Infinity } = fork ?? {};
  // Roles come before users, who lose the dropped ones.
  for (const { item, key, name, what } of [...grantsIn(draft)].toReversed()) {
    const later = records.get(key);
    if (later === undefined ? item.createRevision > inherited : later.revision <= foreign) continue;
    if (later?.createRevision !== item.createRevision) {
      draft.drop(key, `${name} was removed later`, 'left it out');
      continue;
    }
    const keep = <Grant>({ kept, lost }: Narrowed<Grant>, encode: (one: Grant) => Uint8Array) => {
      const value = encode(kept);
      if (compareBytes(value, item.value) !== 0)
        draft.changes.set(key, systemItem(item, value, lost.length > 0 ? revision : item.revision));
      noteLosses(draft, name, lost);
    };
    if (what === 'token') {
      const token = agedToken(decodeToken(later.value), ageMs);
      keep(narrowedToken(decodeToken(item.value), token, revision + 1), encodeToken);
    } else if (what === 'role') {
      const role = narrowedRole(decodeRole(item.value), decodeRole(later.value));
      keep(role, (permissions) => encodeRole(permissions.map(encodePermission)));
    } else {
      const user = decodeUser(later.value);
      const roles = user.roles.filter((role) => role === ROOT || draft.item(roleKey(role)));
      keep(narrowedUser(decodeUser(item.value), { ...user, roles }), encodeUser);
    }
  }
}

function narrowQuotas(draft: RepairDraft, { records }: Rights, fork: LaterRights['fork']): void {
  const own = readQuotas(draft);
  const prefixes = new Set(own.keys());
  for (const prefix of namesIn({ item: (key) => records.get(key) }, QUOTA_LIST)) {
    const key = quotaKey(prefix);
    const later = records.get(key);
    if (later === undefined || later.revision <= (fork?.foreign ?? -1)) continue;
    const quota = own.get(prefix) ?? { prefix, keys: 0, bytes: 0 };
    const { kept, lost } = narrowedQuota(quota, decodeQuota(prefix, later));
    if (lost.length === 0) continue;
    const value = encodeQuota(kept, quota);
    draft.changes.set(key, systemItem(draft.item(key), value, draft.stored.revision));
    prefixes.add(prefix);
    noteLosses(draft, `the prefix ${quoted(prefix)}`, lost);
  }
  if (prefixes.size === own.size) return;
  const lists = new RepairDraft(draft.stored);
  relist(lists, QUOTAS_HEAD, [[...prefixes].toSorted()]);
  for (const [key, item] of lists.changes) draft.changes.set(key, item);
}

function noteLosses(draft: RepairDraft, name: string, lost: readonly Loss[]): void {
  for (const [problem, remedy] of lost.map((loss) => LOSSES[loss]))
    draft.note(`${name} ${problem}`, remedy);
}
